import {expect, test} from 'vitest'
import {checkNumbers} from '#topics/auth/account/limits.ts'
import type {AccountClaims, Claims} from '#topics/auth/jwt/claims.ts'

test('an account without wildcard exports may keep one, but not add one', () => {
  const limits = {exports: 5, wildcards: false}
  const nats: AccountClaims = {limits, exports: [{type: 'stream', subject: 'a.*'}]}
  const saved = (before: AccountClaims) => ({
    name: 'A',
    claims: {nats: before} as Claims<AccountClaims>,
  })

  expect(() => checkNumbers(nats, saved({limits}))).toThrow('may not export subjects with wild')
  expect(() => checkNumbers(nats, saved(nats))).not.toThrow()
})
