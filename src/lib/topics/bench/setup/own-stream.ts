import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'

const OWN_STREAMS = ['benchstream', 'KV_benchbucket']
export const STREAM_DESCRIPTION = 'nats bench stream'
export const BUCKET_DESCRIPTION = 'nats bench bucket'

/** Only such streams are deleted. A name is no proof, because anybody can create `benchstream`. */
export const isCreatedByBenchmark = ({description}: StreamConfig): boolean =>
  description === STREAM_DESCRIPTION || description === BUCKET_DESCRIPTION

/** Whether a stream is meant for benchmarks. It is then purged without confirmation. */
export const isOwnStream = (config: StreamConfig): boolean =>
  OWN_STREAMS.includes(config.name) || isCreatedByBenchmark(config)

/** Describes the setting of a plan that the server cannot change in an existing stream, if any. */
export function findUnchangeableSetting(
  {stream, bucket}: BenchmarkSettings,
  existing: Pick<StreamConfig, 'storage' | 'persist_mode'>,
): string | undefined {
  const storage = bucket?.given?.includes('storage') ? bucket.storage : stream?.storage
  if (storage !== undefined && storage !== existing.storage) return `${storage} storage`
  if (stream?.persistAsync && existing.persist_mode !== 'async') return 'asynchronous persistence'
  return undefined
}
