import {expect, test} from 'vitest'
import {poll, retry} from '#core/base/retry.ts'
import {waitAtMost} from '#core/base/timer.ts'

const failUntil = (last: number) => async (attempt: number) => {
  if (attempt < last) throw new Error(`attempt ${attempt}`)
  return attempt
}

test('retry returns the first success', async () => {
  expect(await retry(failUntil(3), {timeout: Infinity, interval: 0})).toBe(3)
})

test('retry throws the last error after the timeout and the minimum of attempts', async () => {
  const options = {timeout: -1, interval: 0}
  await expect(retry(failUntil(9), options)).rejects.toThrow('attempt 1')
  await expect(retry(failUntil(9), {...options, minAttempts: 3})).rejects.toThrow('attempt 3')
})

test('retry throws the first error that is not to be retried', async () => {
  const shouldRetry = (error: unknown) => (error as Error).message !== 'attempt 2'
  const result = retry(failUntil(9), {timeout: Infinity, interval: 0, shouldRetry})
  await expect(result).rejects.toThrow('attempt 2')
})

test('poll returns the value that meets the condition, or the last one', async () => {
  let count = 0
  const read = async () => ++count
  const until = (value: number) => value === 3
  expect(await poll(read, {timeout: Infinity, interval: 0, until})).toBe(3)
  expect(await poll(read, {timeout: -1, interval: 0, until})).toBe(4)
})

test('a signal ends the wait between two attempts', async () => {
  const signal = AbortSignal.abort(new Error('interrupted'))
  const result = retry(failUntil(9), {timeout: Infinity, interval: 1e9, signal})
  await expect(result).rejects.toThrow('interrupted')
})

test('within returns the result, the error, or undefined if the work is late', async () => {
  expect(await waitAtMost(1e9, Promise.resolve(1))).toBe(1)
  await expect(waitAtMost(1e9, Promise.reject(new Error('failed')))).rejects.toThrow('failed')
  expect(await waitAtMost(1, new Promise(() => {}))).toBeUndefined()
})
