import {applyBucketOptions} from '../jetstream/bucket/config.ts'
import type {BucketOptions} from '../jetstream/bucket/flags.ts'
import {OBJECT, toStreamName} from '../jetstream/bucket/kind.ts'
import {newStream} from '../jetstream/config/stream-fields.ts'
import type {StreamConfig} from '../jetstream/streams.ts'

/**
 * The configuration of a new object store (ADR-20).
 *
 * @throws UsageError for an invalid name
 */
export function newObjectConfig(bucket: string, options: BucketOptions): StreamConfig {
  const subjects = [`$O.${bucket}.C.>`, `$O.${bucket}.M.>`]
  const base = {
    ...newStream(toStreamName(OBJECT, bucket)),
    subjects,
    discard: 'new',
    allow_rollup_hdrs: true,
  }
  return applyBucketOptions(base, options)
}
