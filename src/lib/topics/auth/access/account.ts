import {hasPermissions} from '../account/user-limits.ts'
import type {Callout, UserLimits} from '../jwt/claims.ts'
import {listSigningKeys} from '../store/select.ts'
import {type Account, ignoreBroken, isTrusted, listAccounts, listUsers} from '../store/store.ts'
import {applyToRole, withRoleLimits} from './applied.ts'
import {dropped, type Effect, implied, named, ownedBy, without} from './effect.ts'
import {compareAccountLimits, compareUserLimits, compareValidity} from './limits.ts'
import {comparePermissions} from './permissions.ts'
import {compareSharing, listUndone} from './sharing.ts'

export function compareAccounts(before: Account, after: Account): Effect[] {
  const old = before.claims.nats
  const {nats, sub} = after.claims
  const isReadmitted = !isTrusted(before) && isTrusted(after)
  const defaults = ({claims}: Account) => {
    const own = claims.nats.default_permissions ?? {}
    return {own, limits: own, usesDefaults: false}
  }

  return [
    ...(isReadmitted ? [implied('the operator had not signed it; now its users can log in')] : []),
    ...listUndone(old.revocations, nats.revocations).map((key) =>
      named(`the revocation of ${key === '*' ? 'all users' : nameOf(after, key)} is undone`),
    ),
    ...compareValidity(before.claims, after.claims),
    ...compareAccountLimits(old.limits, nats.limits),
    ...ownedBy('default permissions', comparePermissions(defaults(before), defaults(after), sub)),
    ...compareKeys(before, after),
    ...compareCallouts(old.authorization, nats.authorization, after),
    ...compareSharing(old, nats),
  ]
}

/** The name of a user or account in the store, or else its public key. */
function nameOf(account: Account, key: string): string {
  const known = [
    ...listUsers(account, ignoreBroken),
    ...listAccounts(account.operator, ignoreBroken),
  ]
  const {name, claims} = known.find(({claims}) => claims.sub === key) ?? {}
  return claims ? `${claims.nats.type} ${name}` : key
}

function compareKeys(before: Account, after: Account): Effect[] {
  const keys = listSigningKeys(before)
  return listSigningKeys(after).flatMap(({key, role, template}) => {
    const old = keys.find((one) => one.key === key)
    const compare = (earlier: UserLimits, current: UserLimits) =>
      // A role that keeps using the defaults changes with them, which is reported once.
      hasPermissions(earlier) || hasPermissions(current)
        ? comparePermissions(
            applyToRole(earlier, before.claims),
            applyToRole(current, after.claims),
            key,
          )
        : []

    if (!template) {
      if (old?.template) return implied(`role ${old.role} no longer restricts its users`)
      return old ? [] : named(`the key ${key} can now sign users`)
    }

    return ownedBy(
      `role ${role}`,
      old?.template
        ? [
            ...compare(old.template, template),
            ...compareUserLimits(withRoleLimits(old.template), withRoleLimits(template)),
          ]
        : [named('it is new, and its users can log in'), ...compare({}, template)],
    )
  })
}

function compareCallouts(before: Callout = {}, after: Callout = {}, account: Account): Effect[] {
  const name = (key: string) => (key === '*' ? 'all accounts' : nameOf(account, key))
  const wasOn = Boolean(before.auth_users?.length)
  if (!after.auth_users?.length) return wasOn ? [named('users log in without the callout')] : []

  const added = (field: 'auth_users' | 'allowed_accounts') =>
    before[field]?.includes('*') ? [] : without(after[field], before[field]).map(name)
  const removed = (field: 'auth_users' | 'allowed_accounts') =>
    after[field]?.includes('*') ? [] : without(before[field], after[field]).map(name)
  const isUnencrypted = before.xkey && !after.xkey

  return [
    ...added('auth_users').map((user) => named(`${user} now bypasses the callout, and can answer`)),
    ...removed('auth_users').map((user) =>
      implied(`${user} is no longer a callout user: the callout now decides about its logins`),
    ),
    ...added('allowed_accounts').map((to) => named(`the callout may now place clients in ${to}`)),
    ...dropped('the accounts of the callout', removed('allowed_accounts')),
    ...(isUnencrypted ? [named('requests to the callout are no longer encrypted')] : []),
  ]
}
