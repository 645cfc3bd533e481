import {expect, test} from 'vitest'
import {LineCounter} from 'yaml'
import {UsageError} from '#core/base/errors.ts'
import {parseYaml, YamlDocument} from '#core/documents/yaml.ts'
import {catchFieldErrors} from '#core/documents/yaml-flags.ts'

function parse(text: string) {
  const lineCounter = new LineCounter()
  const document = parseYaml(text, {lineCounter, prettyErrors: false})
  const errors = document.errors.map(
    ({pos, message}) => `${lineCounter.linePos(pos[0]).line}: ${message}`,
  )
  return errors.length > 0 ? errors : document.toJS()
}

test('parses YAML up to the maximum depth', () => {
  expect(parse('a: [1, {b: c}] # d\n')).toEqual({a: [1, {b: 'c'}]})
  expect(parse('')).toBeNull()
  const nested = (levels: number) => '['.repeat(levels) + ']'.repeat(levels)
  expect(parse(nested(200))).toEqual(JSON.parse(nested(200)))
  expect(parse(nested(201))).toEqual(['1: it is nested more than 200 levels deep'])
})

test.each([
  ['arrays', 'a: 1\nb: '.concat('['.repeat(3_000_000)), 2],
  ['lists', '- '.repeat(100_000), 1],
  ['mappings', Array.from({length: 1000}, (_, depth) => `${' '.repeat(depth)}a:`).join('\n'), 201],
])('reports %s that are nested too deeply', (_, text, line) => {
  expect(parse(text)).toEqual([`${line}: it is nested more than 200 levels deep`])
})

test.each([
  ['', ']', ''],
  ['"', '\\q', '"'],
  ['[', ',', ']'],
  ['', '- @\n', ''],
])('keeps at most 1,000 errors of %j and repeated %j', (start, piece, end) => {
  const text = start + piece.repeat(5000) + end
  expect(parseYaml(text, {prettyErrors: false}).errors).toHaveLength(1000)
})

test('explains code fences and further documents', () => {
  expect(parse('\n```yaml\na: 1\n```\n')).toEqual([
    expect.stringContaining('remove the lines with ``` around the YAML'),
  ])
  expect(parse('a: 1\n---\nb: 2\n---\nc: 3\n')).toEqual(['2: there is more than one YAML document'])
})

test.each([
  [
    'filter: *.paid',
    '1: * begins an alias, but there is no such anchor; if it is a string, put it in quotes',
  ],
  [
    'a: *b\nb: &b 1',
    '1: * begins an alias, but there is no such anchor; if it is a string, put it in quotes',
  ],
  ['a: &a {b: [*a]}', '1: this alias contains itself'],
  ['a: *', '1: Alias cannot be an empty string; put it in quotes'],
  ['a: [b, >]', '1: Plain value cannot start with block scalar indicator >; put it in quotes'],
  ['a: 1\nb: 2\na: 3', '3: Map keys must be unique'],
  ['a: b\nb:\u00a0c\nd: e', '2: replace this no-break space with an ordinary one'],
])('refuses %s', (text, error) => {
  expect(parse(text)).toContain(error)
})

test('replaces aliases by the latest anchor before them', () => {
  expect(parse('a: &x 1\nb: *x\nc: &x [2]\nd: [*x, *x]')).toEqual({
    a: 1,
    b: 1,
    c: [2],
    d: [[2], [2]],
  })
})

test('refuses aliases that repeat billions of values', () => {
  const levels = Array.from({length: 30}, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`)
  expect(parse(['a0: &a0 [x]', ...levels].join('\n'))).toEqual([
    '1: aliases repeat more than 1000000 values',
  ])
})

test('reads line ends of a single CR, and byte order marks of joined files', () => {
  expect(parse('a: 1\rb:\r  - c\r\rd: 2\r')).toEqual({a: 1, b: ['c'], d: 2})
  expect(parse('a: 1\rb: *c\r')).toEqual([expect.stringMatching(/^2: /)])
  expect(parse('\uFEFFa: 1\n\uFEFFb: 2\n')).toEqual({a: 1, b: 2})
})

test('finds the places of joined JSON objects', () => {
  const document = YamlDocument.ofMany('{"a": 1}\n{"b": 2}\n', 'f.json', '')
  expect(document.roots.map(({at}) => document.place(at))).toEqual(['f.json:1:1', 'f.json:2:1'])
})

test('an error about a field is not placed at another one that its name begins with', () => {
  const document = new YamlDocument('max-msgs: 1\nmax-msgs-per-subject: 2\n', 'f.yaml', '')
  catchFieldErrors(document, document.entries(document.root, 'the file'), 0, () => {
    throw new UsageError('--max-msgs-per-subject is too high')
  })
  expect(document.faults).toEqual(['f.yaml:2:23: max-msgs-per-subject is too high'])
})
