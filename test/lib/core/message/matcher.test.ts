import {describe, expect, test} from 'vitest'
import {covers, matcher, overlap} from '#core/message/subject.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'

describe('matcher', () => {
  test.each([
    ['a', 'a', true],
    ['a', 'b', false],
    ['a', 'a.b', false],
    ['a.b', 'a', false],
    ['*', 'a', true],
    ['*', 'a.b', false],
    ['a.*', 'a.b', true],
    ['a.*.c', 'a.b.c', true],
    ['a.*.c', 'a.b.d', false],
    ['>', 'a', true],
    ['>', 'a.b.c', true],
    ['a.>', 'a', false],
    ['a.>', 'a.b', true],
    ['a.>', 'a.b.c', true],
    ['a.>', 'b.c', false],
    ['*.>', 'a.b.c', true],
    ['a>', 'a>', true],
    ['a>', 'ab', false],
    ['a*', 'ab', false],
  ])('%s against %s: %s', (pattern, subject, expected) => {
    expect(matcher(['never', pattern])(subject)).toBe(expected)
  })
})

test.each([
  ['>', 'a', true],
  ['>', 'a.b', true],
  ['a.>', 'a', false],
  ['a.>', 'a.b.c', true],
  ['a.*', 'a.b', true],
  ['a.*', 'a.b.c', false],
  ['a.*', 'a.>', false],
  ['a.>', 'a.>', true],
  ['a.>', 'a.*', true],
  ['*', '>', false],
  ['a.b', 'a.*', false],
  ['a.b', 'a.b', true],
  ['a.b', 'a', false],
])('%s covers %s: %s', (outer, inner, expected) => {
  expect(covers(outer, inner)).toBe(expected)
})

test.each([
  ['a.*', '*.b', true],
  ['a.>', '*.b.c', true],
  ['a.>', 'a', false],
  ['a.*', 'b.*', false],
  ['a.b', 'a.b.c', false],
  ['>', 'a.b.c', true],
  ['a.*.c', 'a.b.*', true],
  ['a.*.c', 'a.b.d', false],
])('%s and %s overlap: %s', (one, other, expected) => {
  expect(overlap(one, other)).toBe(expected)
  expect(overlap(other, one)).toBe(expected)
})

test('an index finds the same overlaps, for all patterns of up to three tokens', () => {
  const tokens = ['a', 'b', '*']
  const inner = [
    '',
    ...tokens.map((one) => `${one}.`),
    ...tokens.flatMap((one) => tokens.map((two) => `${one}.${two}.`)),
  ]

  const patterns = inner.flatMap((start) => [...tokens, '>'].map((end) => start + end))
  const index = new SubjectIndex<string>()
  for (const pattern of patterns) index.add(pattern, pattern)

  for (const pattern of patterns) {
    const expected = patterns.filter((other) => overlap(pattern, other))
    expect([...index.overlapping(pattern)].sort()).toEqual(expected.sort())
  }
})
