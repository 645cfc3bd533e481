import {describe, expect, test, vi} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {compileTemplate} from '#core/message/templates/templates.ts'

const render = (text: string, count = 1) => compileTemplate(text, 'body').render({count})
const request = {subject: 'weather.london.now', data: Buffer.from('b o d y')}
const answer = (text: string) =>
  compileTemplate(text, 'body', {inReply: true}).render({count: 0, request})

describe('templates', () => {
  test('do not change text without actions', () => {
    const template = compileTemplate('{"a":{"b":1}} { {Count} }', 'body')
    expect(template.dynamic).toBe(false)
    expect(template.render({count: 3})).toBe('{"a":{"b":1}} { {Count} }')
  })

  test('count, with spaces and a dot or without', () => {
    expect(render('{{Count}} {{ Count }} {{.Count}} {{\tCount\n}} {{Cnt}} {{.Cnt}}', 7)).toBe(
      '7 7 7 7 7 7',
    )
  })

  test.each([
    ['a {{- Count -}} b', 'a7b'],
    ['a\r\n {{- Count }} b', 'a7 b'],
    ['a {{ Count -}} \t\n b', 'a 7b'],
    ['a\u00a0 {{- "" -}} \u00a0b', 'a\u00a0\u00a0b'],
    ['{{- Count -}}{{- Count -}}', '77'],
    ['{{-3}} {{+3}} {{ 12345678901234567890 }}', '-3 3 12345678901234567890'],
    ['a{{/* }} "unclosed */}}b{{- /* c\nd */ -}} e', 'abe'],
    [
      '{{printf "%03d" 7}}|{{ printf "%03d" Count }}|{{.Count | printf "%4d"}}|{{printf "%-4d" Count}}|',
      '007|007|   7|7   |',
    ],
    ['{{printf "%+d % d %x %X %d%%" 7 7 255 255 -1}}', '+7  7 ff FF -1%'],
    ['{{printf "%04d|%+05d|%.3d|%6.3d|%08x" -7 7 7 7 48879}}', '-007|+0007|007|   007|0000beef'],
    [
      '{{printf "%s|%5s|%-5s|%.2s|%05s|%x|%v|%v" "é" "é" "é" "éèê" "-a" "hi" "s" 7}}',
      'é|    é|é    |éè|000-a|6869|s|7',
    ],
    ['{{printf "%q" "a\\"b\\\\\\n\\u0001\\u0085 é中"}}', '"a\\"b\\\\\\n\\x01\\u0085 é中"'],
    ['{{printf `{"n":%d}` (Count)}}', '{"n":7}'],
    ['{{printf "%s-%d" (printf "%02d" Count) (Count)}}', '07-7'],
    ['{{"a" | printf "%s%s" "b" | printf "<%s>"}}', '<ba>'],
    ['{{printf "%d" UnixNano | printf "%.1s"}}', '1'],
    ['a {{- if eq .Count 7 -}} b {{- else -}} c {{- end -}} d', 'abd'],
    [
      '{{if Count | eq 1 | not}}x{{end}} {{eq Count 1 7}} {{printf "%t %v" true false}}',
      'x true true false',
    ],
    ['{{or "" "b"}} {{and 1 0 "c"}} {{if and Count "a"}}y{{end}}', 'b 0 y'],
    ['{{lt "\uffff" "😀"}} {{lt 9007199254740992 9007199254740993}}', 'true true'],
    ['{{9 | Random 9 | printf "%.0s"}}', ''],
  ])('work like those of Go: %s', (text, expected) => {
    expect(render(text, 7)).toBe(expected)
  })

  test('are dynamic only if messages can differ', () => {
    expect(
      compileTemplate('{{printf "%03d" 7 | printf "<%s>"}}{{/* Count */}}', 'body').dynamic,
    ).toBe(false)
    expect(compileTemplate('{{printf "%03d" Count}}', 'body').dynamic).toBe(true)
  })

  test('create random text between two lengths, in either order', () => {
    const template = compileTemplate('{{Random 3 6}}', 'body')
    expect(template.dynamic).toBe(true)
    const seen = new Set(Array.from({length: 500}, () => template.render({count: 1})))
    expect(new Set([...seen].map((text) => text.length))).toEqual(new Set([3, 4, 5, 6]))
    expect([...seen].every((text) => /^[A-Za-z0-9]+$/.test(text))).toBe(true)
    expect(seen.size).toBeGreaterThan(400)
    expect(render('{{ Random 10 5 }}')).toMatch(/^\w{5,10}$/)
    expect(render('{{Random 0 0}}')).toBe('')
  })

  test('have four formats of the time', () => {
    // Nanoseconds come from the precise clock, which drifts away from the other one.
    const readClocks = () => [Date.now(), performance.timeOrigin + performance.now()]
    const before = Math.min(...readClocks())
    const [unix, nano, stamp, time] = render('{{Unix}}|{{UnixNano}}|{{TimeStamp}}|{{Time}}').split(
      '|',
    )

    const after = Math.max(...readClocks())
    const isBetween = (time: number, step: number) => {
      expect(time).toBeGreaterThan(before - step)
      expect(time).toBeLessThanOrEqual(after)
    }

    isBetween(1000 * Number(unix), 1000)
    isBetween(Number(BigInt(nano!) / 1_000_000n), 2)
    expect(stamp).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)$/)
    isBetween(Date.parse(stamp!), 1000)
    expect(time).toMatch(/^(1[0-2]|[1-9]):[0-5]\d(AM|PM)$/)
  })

  test('contain the offset of the local time zone', () => {
    vi.stubEnv('TZ', 'Asia/Kolkata')
    expect(render('{{TimeStamp}}')).toMatch(/\+05:30$/)
    vi.stubEnv('TZ', 'America/St_Johns')
    expect(render('{{TimeStamp}}')).toMatch(/-0[23]:30$/)
    vi.stubEnv('TZ', 'UTC')
    expect(render('{{TimeStamp}}')).toMatch(/Z$/)
  })

  test('create a new ID for each message', () => {
    const template = compileTemplate('{{ID}}', 'body')
    const ids = new Set(Array.from({length: 100}, () => template.render({count: 1})))
    expect(ids.size).toBe(100)
    expect([...ids].every((id) => /^[A-Za-z0-9]{22}$/.test(id))).toBe(true)
  })

  test('contain quoted strings unchanged, so that braces can be sent', () => {
    expect(render('{{"{{"}}Count{{`}}`}} {{"a\\"b"}}')).toBe('{{Count}} a"b')
  })

  test('quote the request and the tokens of its subject in a reply', () => {
    expect(answer('{{Count}} {{Request}} {{.Request}} {{0}}-{{1}}-{{ 2 }}-{{9}}.')).toBe(
      '0 b o d y b o d y weather-london-now-.',
    )
    expect(answer('{{- 1 }} {{printf "%s %d" .Request 1}} {{Request | printf "%q"}}')).toBe(
      'london b o d y 1 "b o d y"',
    )
  })

  test.each([
    ['{{Nope}}', 'there is no function "Nope"'],
    ['{{ nope }}', 'there is no function "nope"'],
    ['{{Request}}', 'there is no function "Request"'],
    ['{{toString}}', 'there is no function "toString"'],
    ['{{.Foo}}', 'there is no function "Foo"'],
    ['{{Count | len}}', 'there is no function "len"'],
    ['{{range Count}}x{{end}}', 'there is no function "range"'],
    ['{{if Count}}x', '{{if}} without {{end}}'],
    ['x{{end}}', '{{end}} without {{if}}'],
    ['{{else if Count}}', '{{else if}} without {{if}}'],
    ['{{if 1}}{{else}}{{else}}{{end}}', '{{else}} after {{else}}'],
    ['{{if}}{{end}}', 'cannot read {{if}}'],
    ['{{if 1}}{{end 1}}', 'cannot read {{end 1}}'],
    ['{{iffy}}', 'there is no function "iffy"'],
    ['{{eq Count "1"}}', 'eq cannot compare a number with a text'],
    ['{{lt true false}}', 'lt cannot compare a boolean with a boolean'],
    ['{{eq (or 1 "a") 1}}', 'eq cannot compare a value of varying type with a number'],
    ['{{ne 1 2 3}}', 'ne takes two values'],
    ['{{not}}', 'not takes one value'],
    ['{{if 1}}'.repeat(101), '{{if}} is nested more than 100 levels deep'],
    ['{{ $x := 1 }}', 'cannot read {{ $x := 1 }}'],
    ['{{"a" "b"}}', 'cannot read {{"a" "b"}}'],
    ['{{(Count}}', 'cannot read {{(Count}}'],
    ['{{Count)}}', 'cannot read {{Count)}}'],
    ['{{Count |}}', 'cannot read {{Count |}}'],
    ['{{3.5}}', 'cannot read {{3.5}}'],
    ['{{/* x }}', 'cannot read {{/* x }}'],
    ['{{printf}}', 'printf takes a format in quotes'],
    ['{{printf ID}}', 'printf takes a format in quotes'],
    ['{{printf "%d"}}', 'printf has no argument for %d'],
    ['{{printf "%d" 1 2}}', 'printf has 2 arguments, and its format takes 1'],
    ['{{printf "%d" ID}}', 'printf: %d does not suit a text'],
    ['{{printf "%s" Count}}', 'printf: %s does not suit a number'],
    ['{{printf "%f" 1}}', 'printf has no %f'],
    ['{{printf "%*d" 1 2}}', 'printf has no %*'],
    ['{{printf "%99999999d" 1}}', 'printf: %99999999d is too wide'],
    ['{{printf "5%" 1}}', 'printf has no %'],
    ['a {{ .Count', '"{{" without "}}"'],
    ['{{}}', 'cannot read {{}}'],
    ['{{Random}}', 'Random takes two lengths'],
    ['{{ Random 5 }}', 'Random takes two lengths'],
    ['{{ Random a b }}', 'there is no function "a"'],
    ['{{ Random Count 5 }}', 'Random takes two lengths'],
    ['{{ Random 1 1e12 }}', 'Random takes two lengths'],
    ['{{Random -1 5}}', 'Random takes two lengths'],
    ['{{Count 1}}', 'Count takes no arguments'],
    ['{{"\\q"}}', 'cannot read the string'],
  ])('refuse %s', (text, problem) => {
    expect(() => compileTemplate(text, 'body')).toThrow(UsageError)
    expect(() => compileTemplate(text, 'body')).toThrow(`body template: ${problem}`)
  })

  test('list the known functions if they are invalid', () => {
    const hintOf = (inReply: boolean) => {
      try {
        compileTemplate('{{Nope}}', 'header A', {inReply})
      } catch (error) {
        return (error as UsageError).hint
      }
    }

    expect(hintOf(false)).toBe(
      'use --no-templates to send the text unchanged; available functions: Count, Cnt, Time, TimeStamp, Unix, UnixNano, ID, Random MIN MAX, printf FORMAT ARGUMENTS, if, else, end, eq, ne, lt, le, gt, ge, and, or, not',
    )
    expect(hintOf(true)).toMatch(
      /^write {{"{{"}} for literal braces; available functions: .*Request, 0, 1, …$/,
    )
  })
})
