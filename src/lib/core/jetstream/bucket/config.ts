import type {Integer} from '#core/base/integers.ts'
import type {StreamConfig} from '../api/streams.ts'
import {type Conversions, changesByFlags, checkConfig} from '../config/fields.ts'
import {changeStream, checkTransforms} from '../config/stream-fields.ts'
import {BUCKET_FIELDS} from './fields.ts'
import type {BucketOptions} from './flags.ts'

/** By field. Each function gets the value of the flag that BUCKET_FIELDS names for its field. */
const CONVERSIONS: Conversions = {
  max_bytes: (size: Integer) => size || -1,
  max_msg_size: (size: Integer) => size || -1,
  num_replicas: (count: number) => count || 1,
  compression: (isOn: boolean) => (isOn ? 's2' : 'none'),
  // --marker-ttl also enables this field. Servers cannot disable it again.
  allow_msg_ttl: (markerTtl: Integer, config: StreamConfig) =>
    markerTtl > 0 || config.allow_msg_ttl === true,
}

/**
 * Changes the settings that are given as flags of a bucket, and no others.
 *
 * @throws UsageError if the result is not valid
 */
export function applyBucketOptions(
  before: StreamConfig,
  options: BucketOptions,
  conversions: Conversions = {},
) {
  const changes = changesByFlags(before, options, BUCKET_FIELDS, {...CONVERSIONS, ...conversions})
  const config = changeStream(before, changes)
  // For a bucket, the Go client accepts --republish-destination without --republish-source.
  // `republish` is another object than before only if a flag has changed it.
  if (config.republish && config.republish !== before.republish) config.republish.src ??= '>'
  checkTransforms(config, before)
  checkConfig(config, BUCKET_FIELDS, before)
  return config
}
