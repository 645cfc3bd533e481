import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {applyBucketOptions} from '#core/jetstream/bucket/config.ts'
import type {BucketOptions} from '#core/jetstream/bucket/flags.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {defaultStreamConfig} from '#core/jetstream/config/stream-fields.ts'

/**
 * The configuration of a new object store (ADR-20).
 *
 * @throws UsageError for an invalid name
 */
export function newObjectConfig(bucket: string, options: BucketOptions): StreamConfig {
  const subjects = [`$O.${bucket}.C.>`, `$O.${bucket}.M.>`]
  const base = {
    ...defaultStreamConfig(toStreamName(OBJECT, bucket)),
    subjects,
    discard: 'new',
    allow_rollup_hdrs: true,
  }
  return applyBucketOptions(base, options)
}
