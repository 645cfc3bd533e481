import {
  createBenchFlags,
  kvBucketAndKeyFlags,
  messageSizeFlags,
  newKvBucketFlags,
  sleepFlags,
  throughputFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START, oneAtATime} from './kind.ts'
import {planKvBucket, planStorage} from './settings.ts'

export const kvPut: BenchmarkKind<'bucket'> = {
  title: 'JetStream KV putter',
  clients: {role: 'putter', distribution: 'split', latencyOf: 'put', inFlightLimit: oneAtATime},
  timingDescription: `${FROM_START} the last acknowledgement. The latency is that of a put, from when it was sent (with a rate: from when it was due) to its acknowledgement.`,
  args: {},
  flags: createBenchFlags({
    ...kvBucketAndKeyFlags,
    ...newKvBucketFlags,
    ...messageSizeFlags,
    ...throughputFlags,
    ...sleepFlags,
  }),
  settings: (options) => ({
    bucket: {
      ...planKvBucket(options),
      ...planStorage(options),
      history: options.history ?? 1,
      purge: options.purge,
    },
  }),
  setUp: async (context) => (await import('../setup/buckets.ts')).setUpPuttingKeys(context),
  storedSubjects: ({bucket}) => `$KV.${bucket.name}.>`,
  requiredFacts: ['direct', 'values'],
  workload: async (options) => (await import('../workload/buckets.ts')).putKeys(options),
}
