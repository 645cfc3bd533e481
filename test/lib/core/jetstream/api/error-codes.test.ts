import {expect, test} from 'vitest'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import codes from '#topics/errors/codes.json'

test('names and numbers are those of the server', () => {
  const entries = codes.map((one) => [one.constant.replace(/^JS|(Err)?F?$/g, ''), one.error_code])
  expect(Object.fromEntries(entries)).toMatchObject(ErrorCode)
})
