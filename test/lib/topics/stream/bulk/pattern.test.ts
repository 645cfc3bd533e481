import {expect, test} from 'vitest'
import {seeded} from '#support/random/manifests.ts'
import {matches} from '#topics/stream/bulk/pattern.ts'

test.each([
  ['TEST_*', ['TEST_', 'TEST_1'], ['TEST', 'MY_TEST_1', 'test_1']],
  ['TEST_?', ['TEST_1'], ['TEST_', 'TEST_12']],
  ['*', ['', 'A'], []],
  ['*A*B', ['AB', 'xAyABB'], ['ABx', 'BA']],
  ['A.C', ['A.C'], ['ABC']],
])('%s', (pattern, matching, others) => {
  expect(matching.filter((name) => !matches(pattern, name))).toEqual([])
  expect(others.filter((name) => matches(pattern, name))).toEqual([])
})

test('patterns match the same names as regular expressions', () => {
  const random = seeded(1)
  const text = (letters: string, length: number) =>
    Array.from(
      {length: Math.floor(random() * length)},
      () => letters[Math.floor(random() * letters.length)],
    ).join('')

  for (let i = 0; i < 20_000; i++) {
    const pattern = text('AB*?', 6)
    const name = text('AB', 8)
    const expected = new RegExp(`^${pattern.replaceAll('*', '.*').replaceAll('?', '.')}$`).test(
      name,
    )
    expect(matches(pattern, name), `${pattern} ${name}`).toBe(expected)
  }
})

test('a pattern with many wildcards is matched quickly', () => {
  expect(matches(`${'*A'.repeat(100)}B`, 'A'.repeat(255))).toBe(false)
})
