import {UsageError} from '../../../core/base/errors.ts'
import {largest} from '../../../core/base/integers.ts'
import {quote, shellLine} from '../../../core/base/text.ts'
import {parseDuration, parseTime} from '../../../core/base/units.ts'
import {type FlagValues, repeatable, valueFlag} from '../../../core/flags/flags.ts'
import type {AccountClaims} from '../jwt/claims.ts'
import {findUserKey} from '../store/select.ts'
import {type Account, ignoreBroken, listUsers} from '../store/store.ts'

/** Seconds since 1970. A time in the future would also revoke credentials that do not exist yet. */
function parsePast(text: string): number | undefined {
  const ago = parseDuration(text)
  const time = ago === undefined ? parseTime(text)?.getTime() : Date.now() - ago
  return time === undefined || time > Date.now() ? undefined : Math.floor(time / 1000)
}

const pastTime = valueFlag('TIME', 'a time in the past; give a time, or how long ago', parsePast)

export const revocationFlags = {
  revoke: repeatable('USER', "Revoke the credentials of a user, by name or key, or '*' for all"),
  at: pastTime({summary: 'Revoke only credentials issued until this time (default now)'}),
  'rm-revocation': repeatable('USER', "Undo the revocation of a user, or that of '*'"),
}

export function applyRevocationFlags(
  nats: AccountClaims,
  account: Account,
  {revoke, at, 'rm-revocation': undone}: FlagValues<typeof revocationFlags>,
): void {
  if (at !== undefined && !revoke) throw new UsageError('--at needs --revoke')
  if (!revoke && !undone) return

  const toKey = (user: string) => (user === '*' ? user : findUserKey(account, user))
  const revocations = {...nats.revocations}
  for (const user of undone ?? []) {
    if (!(toKey(user) in revocations)) {
      const hint = `${shellLine`nats auth account info ${account.name}`} lists the revocations`
      throw new UsageError(`--rm-revocation: there is no revocation of ${quote(user)}`, hint)
    }
    delete revocations[toKey(user)]
  }

  nats.revocations = Object.keys(revocations).length > 0 ? revocations : undefined
  for (const key of revoke?.map(toKey) ?? []) addRevocation(nats, account, key, at)
}

/**
 * Revokes the credentials of a user, or of all for `*`.
 *
 * @param at seconds since 1970 (default: all that exist)
 */
export function addRevocation(nats: AccountClaims, account: Account, key: string, at?: number) {
  // A JWT can be dated ahead: by another clock, or to follow a revocation in the same second.
  const issued = listUsers(account, ignoreBroken)
    .filter(({claims}) => key === '*' || claims.sub === key)
    .map(({claims}) => Number(claims.iat ?? 0))
  const until = at ?? largest([...issued, Math.floor(Date.now() / 1000)], 0)

  // An earlier time would make revoked credentials valid again.
  const earlier = Number(nats.revocations?.[key] ?? 0)
  nats.revocations = {...nats.revocations, [key]: Math.max(earlier, until)}
}

/** `user` is the name in the store; `until` is in seconds since 1970. */
export function listRevocations(account: Account) {
  const users = listUsers(account, ignoreBroken)
  return Object.entries(account.claims.nats.revocations ?? {}).map(([key, until]) => ({
    public_key: key,
    user: users.find(({claims}) => claims.sub === key)?.name,
    until,
  }))
}
