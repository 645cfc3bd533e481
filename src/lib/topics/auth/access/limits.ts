import {shownLimit} from '../account/limits.ts'
import type {AccountLimits, Claims, JetStreamLimits, UserLimits} from '../jwt/claims.ts'
import {droppedEffects, type Effect, namedEffect, prefixWithOwner, without} from './effect.ts'

// Compares the limits of users, roles and accounts. Flags set the limits, so a higher one counts as
// a `named` effect.

type Numbers<K extends string> = {[field in K]?: number | bigint}

/** @param zero what a limit means that is missing or 0: nothing is allowed (0), or no limit (-1) */
function compareNumbers<K extends string>(
  before: Numbers<NoInfer<K>>,
  after: Numbers<NoInfer<K>>,
  fields: K[],
  zero: 0 | -1 = 0,
): Effect[] {
  return fields.flatMap((field) => {
    const old = before[field] || zero
    const current = after[field] || zero
    if (old < 0 || (current >= 0 && current <= old)) return []
    return namedEffect(`the limit ${field} rises from ${shownLimit(old)} to ${shownLimit(current)}`)
  })
}

export function compareValidity(before: Claims, after: Claims): Effect[] {
  const isLonger =
    (after.exp || Infinity) > (before.exp || Infinity) || (after.nbf ?? 0) < (before.nbf ?? 0)
  return isLonger ? [namedEffect(after.exp ? 'it is valid for longer' : 'it does not expire')] : []
}

/** For lists in which no entry means no restriction. */
function compareList(list: string, before: string[] = [], after: string[] = []): Effect[] {
  if (before.length === 0) return []
  if (after.length === 0) return [namedEffect(`its ${list} are no longer restricted`)]
  return [
    ...without(after, before).map((entry) => namedEffect(`its ${list} now include ${entry}`)),
    ...droppedEffects(`its ${list}`, without(before, after)),
  ]
}

export function compareUserLimits(before: UserLimits, after: UserLimits): Effect[] {
  const hours = ({times = [], times_location: zone}: UserLimits) =>
    times.map(({start, end}) => `${start}-${end}${zone ? ` (${zone})` : ''}`)
  const isBearer = after.bearer_token && !before.bearer_token
  return [
    ...compareNumbers(before, after, ['subs', 'data', 'payload']),
    ...compareList('networks', before.src, after.src),
    ...compareList('hours', hours(before), hours(after)),
    ...compareList(
      'connection types',
      before.allowed_connection_types,
      after.allowed_connection_types,
    ),
    ...(isBearer ? [namedEffect('the JWT alone is now enough to log in')] : []),
  ]
}

export function compareAccountLimits(
  before: AccountLimits = {},
  after: AccountLimits = {},
): Effect[] {
  const allowsBearer = before.disallow_bearer && !after.disallow_bearer
  const allowsWildcards = after.wildcards && !before.wildcards
  return [
    ...compareNumbers(before, after, ['subs', 'data', 'payload', 'conn', 'leaf']),
    ...compareNumbers(before, after, ['imports', 'exports']),
    ...(allowsBearer ? [namedEffect('bearer users are now allowed')] : []),
    ...(allowsWildcards ? [namedEffect('exports with wildcards are now allowed')] : []),
    ...compareJetStream(before, after),
    ...Object.entries(after.tiered_limits ?? {}).flatMap(([tier, limits]) =>
      prefixWithOwner(tier, compareJetStream(before.tiered_limits?.[tier] ?? before, limits)),
    ),
  ]
}

function compareJetStream(before: JetStreamLimits, after: JetStreamLimits): Effect[] {
  if (!after.mem_storage && !after.disk_storage) return []
  const isOptional = before.max_bytes_required && !after.max_bytes_required
  return [
    ...compareNumbers(before, after, ['mem_storage', 'disk_storage']),
    ...compareNumbers(before, after, ['streams', 'consumer', 'max_ack_pending'], -1),
    ...compareNumbers(before, after, ['mem_max_stream_bytes', 'disk_max_stream_bytes'], -1),
    ...(isOptional ? [namedEffect('streams no longer need a size limit')] : []),
  ]
}
