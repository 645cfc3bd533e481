import {expect, test, vi} from 'vitest'
import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'

test('returns the result, or the replacement after an expected failure', async () => {
  expect(await ifSuccessful(Promise.resolve(1), 0)).toBe(1)
  expect(await ifSuccessful(Promise.reject(new CliError('timed out')), 0)).toBe(0)
  expect(await ifSuccessful(Promise.reject(new Error('ENOENT')))).toBeUndefined()
})

test.each([TypeError, RangeError, ReferenceError])('%o is thrown only in tests', async (Bug) => {
  await expect(ifSuccessful(Promise.reject(new Bug()))).rejects.toThrow(Bug)
  vi.stubEnv('THROW_IGNORED_BUGS', undefined)
  expect(await ifSuccessful(Promise.reject(new Bug()))).toBeUndefined()
})
