import {expect, test, vi} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {openSecret} from '#core/connection/login/secrets.ts'

const read = async (value: string) =>
  (await openSecret({value, source: {from: 'flag', name: '--creds'}}, 'creds'))()

test('env: without slashes is a path, and does not read another variable', async () => {
  vi.stubEnv('CREDS', 'other')
  await expect(read('env:MYCREDS')).rejects.toThrow('--creds: cannot read env:MYCREDS')
  expect(await read('env://CREDS')).toBe('other')
})

test('an invalid % in a data: URL is a usage error that does not show the secret', async () => {
  const error = await read('data:,100%').catch((thrown) => thrown)
  expect(error).toBeInstanceOf(UsageError)
  expect(error.message).toBe('--creds: the data: URL has an invalid %')
  expect(await read('data:,100%25')).toBe('100%')
})
