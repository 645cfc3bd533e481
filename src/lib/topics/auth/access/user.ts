import {shellLine} from '#core/base/text.ts'
import {isCurrent} from '../jwt/jwt.ts'
import {findUserRole, isRevoked, listUserSigners, type User} from '../store/store.ts'
import {applyToRole, applyToUser} from './applied.ts'
import {type Effect, impliedEffect} from './effect.ts'
import {compareUserLimits, compareValidity} from './limits.ts'
import {comparePermissions} from './permissions.ts'

export const isSigned = ({claims, account}: User) => listUserSigners(account).includes(claims.iss)

export function compareUsers(before: User, after: User): Effect[] {
  const old = applyToUser(before)
  const current = applyToUser(after)
  const effects = [
    ...compareValidity(before.claims, after.claims),
    ...comparePermissions(old, current, after.claims.sub),
    ...compareUserLimits(old.effective, current.effective),
  ]

  if (isRevoked(before) && !isRevoked(after)) {
    const command = shellLine`nats auth account edit ${after.account.name} --revoke ${after.name} --operator ${after.account.operator.name}`
    effects.push(
      impliedEffect(`it was revoked, but its new credentials are valid; to undo: ${command}`),
    )
  }
  if (!isSigned(before) && isSigned(after)) {
    effects.push(
      impliedEffect('its signing key was no longer accepted; its new credentials are valid'),
    )
  }
  return effects
}

/** A new user is expected to have the account's defaults, or its role. */
export function compareNewUser(user: User): Effect[] {
  if (findUserRole(user)) return []
  const expected = applyToRole({}, user.account.claims)
  return comparePermissions(expected, applyToUser(user), user.claims.sub)
}

/** Servers do not know the store, so a user that is missing there can still log in. */
export function compareRemovedUser(user: User): Effect[] {
  const {claims, account} = user
  const effects: Effect[] = []
  const hasExpired = !isCurrent({...claims, nbf: undefined})
  if (!isRevoked(user) && isSigned(user)) {
    // `user credential --expire` creates credentials that outlive their user.
    const which = hasExpired ? 'credentials with a later expiry' : 'its credentials'
    const revoke = shellLine`nats auth account edit ${account.name} --revoke ${claims.sub} --operator ${account.operator.name}`
    effects.push(
      impliedEffect(`${which} still work; revoke them, then push the account:\n  ${revoke}`),
    )
  }
  if (account.claims.nats.authorization?.auth_users?.includes(claims.sub)) {
    effects.push(
      impliedEffect(
        'the account still names it as a callout user; set another one with --callout-user',
      ),
    )
  }
  return effects
}
