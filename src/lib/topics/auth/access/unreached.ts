import {shellLine} from '#core/base/text.ts'
import {hasPermissions} from '../account/user-limits.ts'
import {
  type Account,
  ignoreBroken,
  isRevoked,
  listRoles,
  listUsers,
  type User,
} from '../store/store.ts'
import {applyToRole} from './applied.ts'
import {type Effect, impliedEffect} from './effect.ts'
import {comparePermissions} from './permissions.ts'
import {compareUsers, isSigned} from './user.ts'

// Whom a restriction does not reach. A change is a restriction if undoing it would allow more.

const MAX_NAMES = 10

const allowsMore = (effects: Effect[]) => effects.some(({kind}) => kind !== 'dropped')

/** Servers take the permissions of a user from the credentials that a client sends. */
export function findUnreachedCredentials(before: User, after: User): Effect[] {
  if (isRevoked(before) || !isSigned(before) || !allowsMore(compareUsers(after, before))) return []

  const user = after.name
  const account = after.account.name
  const operator = ['--operator', after.account.operator.name]
  const lines = [
    `user ${after.name} of account ${after.account.name}: the restriction does not apply to credentials that were issued before; revoke them, write new ones, then push the account:`,
    shellLine`nats auth account edit ${account} --revoke ${user} ${operator}`,
    shellLine`nats auth user edit ${user} ${account} --credential FILE ${operator}`,
  ]
  return [impliedEffect(lines.join('\n  '))]
}

/** A single permission of a user or role replaces all of the account's defaults. */
export function findUnreachedUsers(before: Account, after: Account): Effect[] {
  const defaults = ({claims}: Account) => applyToRole({}, claims)
  if (!allowsMore(comparePermissions(defaults(after), defaults(before), after.claims.sub))) {
    return []
  }

  const roles = listRoles(after).filter(({template}) => hasPermissions(template))
  const users = listUsers(after, ignoreBroken).filter(
    (user) => hasPermissions(user.claims.nats) && !isRevoked(user),
  )
  const names = [...roles.map(({role}) => `role ${role}`), ...users.map(({name}) => `user ${name}`)]
  if (names.length === 0) return []

  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ''
  return [
    impliedEffect(
      `account ${after.name}: the default permissions do not apply to users and roles with their own permissions: ${names.slice(0, MAX_NAMES).join(', ')}${more}`,
    ),
  ]
}
