import {expect, test} from 'vitest'
import {parseJsonDocument} from '#core/documents/json-file.ts'

test.each([
  ['', 'x is empty'],
  [' \n', 'x is empty'],
  [
    '```json\n{}\n```',
    'x is not JSON: line 1, column 1: remove the lines with ``` around the JSON',
  ],
  [
    '{\n  // a\n}',
    'x is not JSON: line 2, column 3: remove the comment; JSON does not allow comments',
  ],
  ['# a\n{}', 'x is not JSON: line 1, column 1: remove the comment; JSON does not allow comments'],
  ['{"a": [1, 2,\n]}', 'x is not JSON: line 2, column 1: remove the comma before the ]'],
  ['{"a": 1,}', 'x is not JSON: line 1, column 9: remove the comma before the }'],
  ["{'a': 1}", 'x is not JSON: line 1, column 2: use double quotes'],
  ['{"a": 1}\n{"a": 2}', 'x is not JSON: line 2, column 1: there is more than one JSON document'],
  ['{"a": "b', 'x is not JSON: line 1, column 9: the text ends unexpectedly'],
  ['{"a": "b\n"}', 'x is not JSON: line 1, column 9: unexpected U+000A'],
  ['{"a" 1}', 'x is not JSON: line 1, column 6: unexpected "1"'],
  ['['.repeat(3_000_000), 'x is not JSON: it is nested more than 200 levels deep'],
])('the error for invalid JSON explains the problem: %#', (text, message) => {
  expect(() => parseJsonDocument('x', text)).toThrow(expect.objectContaining({message}))
})

test('brackets in strings do not count as nesting', () => {
  const text = `["${'['.repeat(1000)}\\"${'{'.repeat(1000)}"]`
  expect(parseJsonDocument('x', text)).toEqual(JSON.parse(text))
})

/** Returns random numbers from 0 to 1 that are the same in each run. */
function seeded(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 48271) % 0x7fffffff
    return state / 0x7fffffff
  }
}

test('text that JSON.parse accepts is read, and errors have a position and a reason', () => {
  const random = seeded(19)
  const parts = [
    '{',
    '}',
    '[',
    ']',
    ',',
    ':',
    '"a"',
    '"\\u00e9\\n"',
    '-1.5e3',
    'true',
    'null',
    ' ',
    '\n',
    '"',
    '\\',
    '/',
  ]

  for (let i = 0; i < 1000; i++) {
    const text = Array.from(
      {length: 1 + random() * 8},
      () => parts[Math.floor(random() * parts.length)],
    ).join('')
    let parsed: unknown

    try {
      parsed = JSON.parse(text)
    } catch {
      expect(() => parseJsonDocument('x', text), text).toThrow(
        /^x is (empty|not JSON: line \d+, column \d+: \S.*)$/,
      )
      continue
    }

    expect(parseJsonDocument('x', text)).toEqual(parsed)
  }
})
