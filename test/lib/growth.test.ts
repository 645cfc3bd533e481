import {expect, test} from 'vitest'
import {growth} from '#core/base/integers.ts'

test('growth is the increase of a counter per second', () => {
  const rate = growth()
  expect(rate(10, 1000)).toBeUndefined()
  expect(rate(30, 3000)).toBe(10)
  expect(rate(0, 4000)).toBeUndefined()
  expect(rate(5, 4500)).toBe(10)
  expect(rate(9, 4500)).toBeUndefined()
})

test('growth is exact beyond 2^53', () => {
  const rate = growth()
  rate(9223372036854775805n, 0)
  expect(rate(9223372036854775807n, 1000)).toBe(2)
})
