import {
  createBenchFlags,
  expectedSizeFlags,
  kvBucketAndKeyFlags,
  sleepFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {planKvBucket} from './settings.ts'

export const kvGet: BenchmarkKind<'bucket'> = {
  title: 'JetStream KV getter',
  clients: {role: 'getter', distribution: 'split', latencyOf: 'get'},
  timingDescription: `${FROM_START} the last value. The latency is that of a request for one value.`,
  args: {},
  flags: createBenchFlags(
    {...kvBucketAndKeyFlags, ...sleepFlags, ...expectedSizeFlags},
    {defaultsInHelp: {size: undefined}},
  ),
  onlyReceives: true,
  settings: (options) => ({bucket: planKvBucket(options)}),
  setUp: async (context) => (await import('../setup/buckets.ts')).setUpGettingKeys(context),
  storedSubjects: ({bucket}) => `$KV.${bucket.name}.>`,
  requiredFacts: ['direct', 'values'],
  findRateAlternative: 'kv put',
  workload: async (options) => (await import('../workload/buckets.ts')).getKeys(options),
}
