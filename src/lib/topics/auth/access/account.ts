import {hasPermissions} from '../account/user-limits.ts'
import type {Callout, UserLimits} from '../jwt/claims.ts'
import {listSigningKeys} from '../store/select.ts'
import {type Account, ignoreBroken, isTrusted, listAccounts, listUsers} from '../store/store.ts'
import {type Applied, applyToRole, withRoleLimits} from './applied.ts'
import {
  droppedEffects,
  type Effect,
  impliedEffect,
  namedEffect,
  prefixWithOwner,
  without,
} from './effect.ts'
import {compareAccountLimits, compareUserLimits, compareValidity} from './limits.ts'
import {comparePermissions} from './permissions.ts'
import {compareSharing, listUndone} from './sharing.ts'

/** Lists what `after` allows beyond `before`, and the entries that were dropped from lists. */
export function compareAccounts(before: Account, after: Account): Effect[] {
  const old = before.claims.nats
  const {nats, sub} = after.claims
  const isReadmitted = !isTrusted(before) && isTrusted(after)
  const applyDefaults = ({claims}: Account): Applied => {
    const defaults = claims.nats.default_permissions ?? {}
    return {stored: defaults, effective: defaults, usesDefaults: false}
  }

  return [
    ...(isReadmitted
      ? [impliedEffect('the operator had not signed it; now its users can log in')]
      : []),
    ...listUndone(old.revocations, nats.revocations).map((key) =>
      namedEffect(`the revocation of ${key === '*' ? 'all users' : nameOf(after, key)} is undone`),
    ),
    ...compareValidity(before.claims, after.claims),
    ...compareAccountLimits(old.limits, nats.limits),
    ...prefixWithOwner(
      'default permissions',
      comparePermissions(applyDefaults(before), applyDefaults(after), sub),
    ),
    ...compareSigningKeys(before, after),
    ...compareCallouts(old.authorization, nats.authorization, after),
    ...compareSharing(old, nats),
  ]
}

/** The name of a user or account in the store, or else its public key. */
export function nameOf(account: Account, key: string): string {
  const entities = [
    ...listUsers(account, ignoreBroken),
    ...listAccounts(account.operator, ignoreBroken),
  ]
  const {name, claims} = entities.find(({claims}) => claims.sub === key) ?? {}
  return claims ? `${claims.nats.type} ${name}` : key
}

/** A signing key with a template is a role. Any other is a plain key, and restricts no user. */
function compareSigningKeys(before: Account, after: Account): Effect[] {
  const oldKeys = listSigningKeys(before)
  return listSigningKeys(after).flatMap(({key, role, template}) => {
    const old = oldKeys.find((one) => one.key === key)
    if (template) {
      const effects = compareRole(key, old?.template, template, {before, after})
      return prefixWithOwner(`role ${role}`, effects)
    }

    if (old?.template) return impliedEffect(`role ${old.role} no longer restricts its users`)
    return old ? [] : namedEffect(`the key ${key} can now sign users`)
  })
}

/** @param oldTemplate undefined if the key was not a role before */
function compareRole(
  key: string,
  oldTemplate: UserLimits | undefined,
  template: UserLimits,
  account: {before: Account; after: Account},
): Effect[] {
  // A new role is compared with an empty one, which has the account's defaults.
  const before = applyToRole(oldTemplate ?? {}, account.before.claims)
  const after = applyToRole(template, account.after.claims)
  // A role that keeps using the defaults changes with them, which is reported for the account.
  const hasOwnPermissions = hasPermissions(oldTemplate) || hasPermissions(template)
  const effects = hasOwnPermissions ? comparePermissions(before, after, key) : []

  if (!oldTemplate) return [namedEffect('it is new, and its users can log in'), ...effects]
  return [...effects, ...compareUserLimits(withRoleLimits(oldTemplate), withRoleLimits(template))]
}

/** A callout is on if it has `auth_users`: the users of its service, which bypass it. */
function compareCallouts(before: Callout = {}, after: Callout = {}, account: Account): Effect[] {
  const name = (key: string) => (key === '*' ? 'all accounts' : nameOf(account, key))
  const wasOn = Boolean(before.auth_users?.length)
  if (!after.auth_users?.length) {
    return wasOn ? [namedEffect('users log in without the callout')] : []
  }

  const added = (field: 'auth_users' | 'allowed_accounts') =>
    before[field]?.includes('*') ? [] : without(after[field], before[field]).map(name)
  const removed = (field: 'auth_users' | 'allowed_accounts') =>
    after[field]?.includes('*') ? [] : without(before[field], after[field]).map(name)
  const isUnencrypted = before.xkey && !after.xkey

  return [
    ...added('auth_users').map((user) =>
      namedEffect(`${user} now bypasses the callout, and can answer`),
    ),
    ...removed('auth_users').map((user) =>
      impliedEffect(
        `${user} is no longer a callout user: the callout now decides about its logins`,
      ),
    ),
    ...added('allowed_accounts').map((to) =>
      namedEffect(`the callout may now place clients in ${to}`),
    ),
    ...droppedEffects('the accounts of the callout', removed('allowed_accounts')),
    ...(isUnencrypted ? [namedEffect('requests to the callout are no longer encrypted')] : []),
  ]
}
