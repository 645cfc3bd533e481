import {overlap} from '#core/message/subject.ts'
import type {AccountClaims} from '../jwt/claims.ts'
import type {Account} from '../store/store.ts'
import {nameOf} from './account.ts'
import {listUndone} from './sharing.ts'

/** The lists of revocations in two versions of an account: of its users, and of each export. */
function pairRevokers(before: AccountClaims, after: AccountClaims) {
  const exports = (before.exports ?? []).flatMap((old) => {
    const ofType = (after.exports ?? []).filter(({type}) => type === old.type)
    const same = ofType.find(({subject}) => subject === old.subject)
    const successors = same ? [same] : ofType.filter(({subject}) => overlap(subject, old.subject))
    return successors.map((current) => ({old, current}))
  })
  return [{old: before, current: after}, ...exports]
}

/** The keys of users and of importing accounts, or `*`, that `before` revokes and `after` does not. */
export const listDroppedRevocations = (before: AccountClaims, after: AccountClaims): string[] =>
  pairRevokers(before, after).flatMap(({old, current}) =>
    listUndone(old.revocations, current.revocations),
  )

/** Adds to `after` what `listDroppedRevocations` lists. */
export function restoreRevocations(before: AccountClaims, after: AccountClaims): void {
  for (const {old, current} of pairRevokers(before, after)) {
    for (const key of listUndone(old.revocations, current.revocations)) {
      current.revocations = {...current.revocations, [key]: old.revocations![key]!}
    }
  }
}

/** `the revocation of user eve`, for keys from `listDroppedRevocations`. */
export const describeRevocations = (account: Account, keys: string[]): string =>
  `the revocation of ${keys.map((key) => (key === '*' ? 'all users' : nameOf(account, key))).join(', ')}`
