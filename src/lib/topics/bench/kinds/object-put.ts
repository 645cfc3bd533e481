import {createBenchFlags, objectCountAndBucketFlags, objectPutFlags} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getMessageCount, planObjectStore, planStorage} from './settings.ts'

export const objectPut: BenchmarkKind<'bucket'> = {
  title: 'JetStream object putter',
  clients: {role: 'putter', distribution: 'split', latencyOf: 'put'},
  timingDescription: `${FROM_START} the acknowledgement of the last object's metadata. The latency is that of a whole object.`,
  args: {},
  flags: createBenchFlags(
    {...objectCountAndBucketFlags, ...objectPutFlags},
    {defaultsInHelp: {msgs: '100', bucket: 'benchobjects', size: '1MiB'}},
  ),
  settings: (options) => ({
    messages: getMessageCount(options, 100),
    size: options.size ?? 1024 * 1024,
    bucket: {
      ...planObjectStore(options),
      ...planStorage(options),
      chunkSize: options['chunk-size'],
    },
  }),
  setUp: async (context) => (await import('../setup/buckets.ts')).setUpPuttingObjects(context),
  storedSubjects: ({bucket}) => `$O.${bucket.name}.>`,
  requiredFacts: ['direct', 'values'],
  findRateAlternative: 'js pub async',
  workload: async (options) => (await import('../workload/buckets.ts')).putObjects(options),
}
