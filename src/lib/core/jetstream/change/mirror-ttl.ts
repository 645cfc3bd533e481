// A mirror answers direct gets for its origin. Without a marker, it does not learn that a key has
// expired there.

import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {goDuration} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type StreamConfig, streamSettings} from '../api/streams.ts'
import {KV, toBucketName} from '../bucket/kind.ts'
import {toOriginApi} from '../loss/origins.ts'

/**
 * Warns of a mirror that will keep the keys of a bucket for longer than the bucket does.
 *
 * @param options.before the mirror before an edit, which gets a warning only if its TTL changes
 * @param options.planned the origin, if the same command creates or changes it
 */
export async function findMirrorTtlWarnings(
  api: JetStreamApi,
  title: string,
  config: StreamConfig,
  {before, planned}: {before?: StreamConfig; planned?: StreamConfig} = {},
): Promise<string[]> {
  if (before && (before.max_age ?? 0) === (config.max_age ?? 0)) return []
  const risk = await findExpiryRisk(api, config, planned)
  if (!risk) return []

  const flag = toBucketName(KV, config.name) ? '--ttl' : '--max-age'
  return [
    `${title}: readers of bucket ${risk.bucket} can get expired keys from this mirror; to prevent that, add or edit the mirror with ${flag} ${risk.ttl}`,
  ]
}

/** The mirrored bucket and its TTL, if the mirror keeps keys for longer. */
async function findExpiryRisk(
  api: JetStreamApi,
  {mirror, mirror_direct: isDirect, max_age: ttl}: StreamConfig,
  planned?: StreamConfig,
) {
  const bucket = mirror && toBucketName(KV, mirror.name)
  // Within an account and domain, the server takes mirror_direct from the origin.
  if (!bucket || (mirror.external && !isDirect)) return undefined

  const originApi = toOriginApi(api.asOptional, mirror)
  const origin = planned ?? (await ifSuccessful(streamSettings(originApi, mirror.name)))?.config
  if (!origin?.max_age || origin.subject_delete_marker_ttl || !origin.allow_direct) return undefined
  if (ttl && ttl <= origin.max_age) return undefined
  return {bucket, ttl: goDuration(Number(origin.max_age) / NS_PER_MS)}
}

/** @throws UsageError for a new mirror whose user has chosen no TTL, although it needs one */
export async function refuseKeepingExpiredKeys(api: JetStreamApi, config: StreamConfig) {
  if (followsGoClient() || (await ifSuccessful(streamSettings(api.asOptional, config.name)))) return
  const risk = await findExpiryRisk(api, config)
  if (!risk) return
  throw new UsageError(
    `this mirror needs --ttl, or readers of bucket ${risk.bucket} can get expired keys from it`,
    `pass --ttl ${risk.ttl}, or --ttl 0 to keep expired keys`,
  )
}
