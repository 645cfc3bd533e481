import {CliError, UsageError} from '#core/base/errors.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {nowAsZero, parseMilliseconds, parseTime} from '#core/base/units.ts'
import {type FlagValues, numberFlag, repeatable} from '#core/flags/flags.ts'
import {dateTime} from '#core/output/human.ts'
import type {AccountClaims, Claims} from '../jwt/claims.ts'
import {findUserKey} from '../store/select.ts'
import {type Account, ignoreBroken, listUsers, revokedUntil} from '../store/store.ts'

// A revocation is a time, stored in the account for a user's key or for `*`. It invalidates the
// JWTs that were issued until then.

/** The seconds by which clocks may differ. A later time was set on purpose. */
const MAX_AHEAD = 300
const SECONDS_PER_DAY = 86_400

const isFarAhead = (seconds: number) => seconds > Date.now() / 1000 + MAX_AHEAD

/** Seconds since 1970. A time in the future would also revoke credentials that do not exist yet. */
function parsePast(text: string): number | undefined {
  const ago = parseMilliseconds(nowAsZero(text))
  const time = ago === undefined ? parseTime(text)?.getTime() : Date.now() - ago
  return time === undefined || time > Date.now() ? undefined : Math.floor(time / 1000)
}

const pastTime = numberFlag('TIME', 'a time in the past; give a time, or how long ago', parsePast)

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
      throw new UsageError(`--rm-revocation: no revocation found for ${quote(user)}`, hint)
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
  const add = (revoked: string, until: number) => {
    // An earlier time would make revoked credentials valid again.
    const earlier = Number(nats.revocations?.[revoked] ?? 0)
    nats.revocations = {...nats.revocations, [revoked]: Math.max(earlier, until)}
  }

  add(key, at ?? Math.floor(Date.now() / 1000))
  if (at !== undefined) return

  // Stored JWTs can be dated ahead, by another clock or by `findEarliestIssue`. Revoke them too.
  for (const {claims} of listUsers(account, ignoreBroken)) {
    if (key !== '*' && claims.sub !== key) continue
    const issued = Number(claims.iat ?? 0)
    // Revoking `*` until a time far ahead would block new users, so only this user is revoked.
    add(isFarAhead(issued) ? claims.sub : key, issued)
  }
}

/**
 * Revokes a key that will never be used again. This also covers credentials that another machine
 * has issued with a clock that is up to a day ahead.
 */
export function revokeRetiredKey(nats: AccountClaims, account: Account, key: string) {
  addRevocation(nats, account, key)
  addRevocation(nats, account, key, Math.floor(Date.now() / 1000) + SECONDS_PER_DAY)
}

/**
 * The earliest time (s) at which a JWT of a user is not revoked.
 *
 * @throws CliError if that is far ahead, because later revocations would miss such a JWT
 */
export function findEarliestIssue(account: Account, user: Claims): number {
  const until = revokedUntil(account.claims, user.sub)
  if (!isFarAhead(until)) return until + 1

  const isForAll = Number(account.claims.nats.revocations?.['*']) === until
  const revoked = isForAll ? '*' : user.sub
  const lift = shellLine`nats auth account edit ${account.name} --rm-revocation ${revoked} --operator ${account.operator.name}`
  throw new CliError(
    `cannot sign user ${quote(user.name ?? user.sub)}: account ${account.name} has revoked ${isForAll ? 'all users' : 'it'}, and the revocation time is in the future`,
    {
      hint: `wait until ${dateTime(new Date(until * 1000))}, or remove the revocation (old credentials become valid again): ${lift}`,
    },
  )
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
