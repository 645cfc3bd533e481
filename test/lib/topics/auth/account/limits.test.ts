import {expect, test} from 'vitest'
import {checkImportExportLimits} from '#topics/auth/account/limits.ts'
import type {AccountClaims, Claims} from '#topics/auth/jwt/claims.ts'

test('an account without wildcard exports may keep one, but not add one', () => {
  const limits = {exports: 5, wildcards: false}
  const nats: AccountClaims = {limits, exports: [{type: 'stream', subject: 'a.*'}]}
  const saved = (before: AccountClaims) => ({
    name: 'A',
    claims: {nats: before} as Claims<AccountClaims>,
  })

  expect(() => checkImportExportLimits(nats, saved({limits}))).toThrow(
    'may not export subjects with wild',
  )
  expect(() => checkImportExportLimits(nats, saved(nats))).not.toThrow()
})
