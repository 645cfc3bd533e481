import {expect, test} from 'vitest'
import {findMinWait} from '#core/message/requester.ts'

test.each([
  ['flag', 500, 500],
  ['flag', 60_000, 2000],
  ['environment', 60_000, 0],
] as const)('with a timeout from the %s of %i ms, replies get %i ms', (from, value, wait) => {
  expect(findMinWait({value, source: {from, name: 'timeout'}})).toBe(wait)
})
