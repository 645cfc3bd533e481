import {describe, expect, test} from 'vitest'
import {clearLine, join, renderBytes, sanitize, styled} from '#core/output/sanitize.ts'
import {nats} from '#support/run/cli.ts'
import {quote, wrapInTerminal} from '#support/run/terminal.ts'

describe("other people's text", () => {
  test.each([
    ['\u001b]0;title\u0007\u001b[2J', '␛]0;title␇␛[2J'],
    ['a\0b\bc\rd\u000be\u007f', 'a␀b␈c␍d␋e\\u007f'],
    ['\u0080\u009b31m\u009f', '\\u0080\\u009b31m\\u009f'],
    [
      '\u202eabc\u202c \u2066x\u2069 \u200e\u200f\u061c',
      '\\u202eabc\\u202c \\u2066x\\u2069 \\u200e\\u200f\\u061c',
    ],
    ['a\u2028b\u2029c', 'a\\u2028b\\u2029c'],
    ['\ud800 \udc00 🚀', '\\ud800 \\udc00 🚀'],
    [
      'tabs\tand\nlines, ä, 日本, \u200d and a\u0301 stay',
      'tabs\tand\nlines, ä, 日本, \u200d and a\u0301 stay',
    ],
  ])('%j is shown as %j', (text, expected) => expect(sanitize(text)).toBe(expected))

  test('remains the same JSON', () => {
    const value = {'\u202ekey\u0085': ['\\\u009b', '"\u2028"', '\u007f', '\u001b', '\ud800']}
    const text = sanitize(JSON.stringify(value, null, 2))
    expect(text).toMatch(/^[ -~\n]*$/)
    expect(JSON.parse(text)).toEqual(value)
  })

  const through = (chunk: Parameters<typeof renderBytes>[0], terminal: boolean) =>
    Buffer.concat([...renderBytes(chunk, {terminal, colors: terminal, columns: 80})])

  test('is unchanged in a pipe, as text and bytes', () => {
    const bytes = Buffer.from([0x1b, 0xff, 0x00])
    expect(through(bytes, false)).toEqual(bytes)
    expect(through('\u001b\u202e', false).toString()).toBe('\u001b\u202e')
    expect(through(bytes, true).toString()).toBe('␛\ufffd␀')
  })

  test('is sanitized within styled text', () => {
    const text = styled`${clearLine}one ${2} ${join(['\u001b[1m', styled`${'\u009b'}`], ', ')}\n`
    expect(through(text, true).toString()).toBe('\r\u001b[Kone 2 ␛[1m, \\u009b\n')
    expect(through(text, false).toString()).toBe('one 2 \u001b[1m, \u009b\n')
    // Converting styled text to a string loses the styles, but lets no control character through.
    expect(through(`${text}`, true).toString()).toBe('one 2 ␛[1m, \\u009b\n')
  })
})

describe('colours', () => {
  const HELP = 'nats pub --help'
  const ERROR = 'nats nonsense'
  type Env = Record<string, string>

  /** Returns whether a command prints colours to this stream. Discards the other stream. */
  async function colours(
    command: string,
    stream: 'stdout' | 'stderr',
    terminal: boolean,
    env: Env,
  ): Promise<boolean> {
    const quiet = `${command} ${stream === 'stdout' ? '2' : '1'}> /dev/null`
    const script = terminal ? wrapInTerminal(quiet, {}).flat().map(quote).join(' ') : quiet
    const {stdout, stderr} = await nats.shell(script, {env: {TERM: 'xterm', ...env}})
    const text = stdout + stderr
    expect(text).toMatch(/Usage|error:/)
    return text.includes('\u001b[')
  }

  test.each<[Env, terminal: boolean, pipe: boolean]>([
    [{}, true, false],
    [{NO_COLOR: '1'}, false, false],
    [{NO_COLOR: ''}, true, false],
    [{TERM: 'dumb'}, false, false],
    [{FORCE_COLOR: '1'}, true, true],
    [{FORCE_COLOR: '1', TERM: 'dumb'}, true, true],
    [{FORCE_COLOR: '0'}, false, false],
    [{FORCE_COLOR: 'false'}, false, false],
    [{FORCE_COLOR: ''}, true, false],
    [{FORCE_COLOR: '1', NO_COLOR: '1'}, false, false],
  ])('with %j: %j on a terminal, %j in a pipe', async (env, terminal, pipe) => {
    const seen = [
      await colours(HELP, 'stdout', true, env),
      await colours(HELP, 'stdout', false, env),
    ]
    expect(seen).toEqual([terminal, pipe])
  })

  test('are decided for stderr separately', async () => {
    expect(await colours(ERROR, 'stderr', true, {})).toBe(true)
    expect(await colours(ERROR, 'stderr', false, {})).toBe(false)
  })

  test('are used in help and errors', async () => {
    const env = {TERM: 'xterm'}
    const help = await nats.shownInTerminal(['pub', '--help'], {env})
    expect(help.stdout).toContain('\u001b[1mUsage\u001b[22m\r\n')
    const error = await nats.shownInTerminal(['nonsense'], {env})
    expect(error.stdout).toContain('nats: \u001b[31merror:\u001b[39m unknown command')
    expect(error.stdout).toContain('nats: \u001b[36mhint:\u001b[39m ')
  })
})
