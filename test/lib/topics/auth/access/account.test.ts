import {expect, test} from 'vitest'
import {compareAccounts} from '#topics/auth/access/account.ts'
import type {AccountClaims, Role, UserLimits} from '#topics/auth/jwt/claims.ts'
import type {Account} from '#topics/auth/store/store.ts'

const operator = {claims: {sub: 'OKEY', nats: {}}}
const account = (nats: AccountClaims) =>
  ({claims: {iss: 'OKEY', sub: 'AKEY', nats}, operator}) as Account

const listEffects = (before: AccountClaims, after: AccountClaims) =>
  compareAccounts(account(before), account(after)).map(({kind, text}) => `${kind}: ${text}`)

const role = (template: UserLimits): Role => ({
  kind: 'user_scope',
  key: 'KEY',
  role: 'team',
  template,
})

test.each<[string, (string | Role)[], (string | Role)[], string[]]>([
  ['a new plain key', [], ['KEY'], ['named: the key KEY can now sign users']],
  ['a plain key that stays', ['KEY'], ['KEY'], []],
  ['a new role', [], [role({})], ['named: role team: it is new, and its users can log in']],
  [
    'a role that becomes a plain key',
    [role({})],
    ['KEY'],
    ['implied: role team no longer restricts its users'],
  ],
  [
    'a role that loses a limit',
    [role({subs: 5})],
    [role({})],
    ['named: role team: the limit subs rises from 5 to unlimited'],
  ],
  [
    'a role that may send more replies',
    [role({resp: {max: 0, ttl: 0}})],
    [role({resp: {max: -1, ttl: 0}})],
    ['named: role team: more replies to requests are allowed'],
  ],
  [
    'a role that states the defaults for replies',
    [role({resp: {max: 0, ttl: 0}})],
    [role({resp: {max: 1, ttl: 120e9}})],
    [],
  ],
])('the effects of %s', (_, before, after, effects) => {
  expect(listEffects({signing_keys: before}, {signing_keys: after})).toEqual(effects)
})

test('a change of the defaults is not repeated for a role that uses them', () => {
  const signing_keys = [role({})]
  expect(
    listEffects({signing_keys, default_permissions: {pub: {deny: ['a']}}}, {signing_keys}),
  ).toEqual(['implied: default permissions: publishing to "a" is no longer denied'])
})
