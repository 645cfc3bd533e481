import {createBenchFlags, objectCountAndBucketFlags, objectSizeFlag} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getMessageCount, planObjectStore} from './settings.ts'

export const objectGet: BenchmarkKind<'bucket'> = {
  title: 'JetStream object getter',
  clients: {role: 'getter', distribution: 'split', latencyOf: 'get'},
  timingDescription: `${FROM_START} the last byte of the last object, its digest verified. The latency is that of a whole object.`,
  args: {},
  flags: createBenchFlags(
    {
      ...objectCountAndBucketFlags,
      size: objectSizeFlag({summary: 'Expected size of an object; other sizes are reported'}),
    },
    {defaultsInHelp: {size: undefined, msgs: '100', bucket: 'benchobjects'}},
  ),
  onlyReceives: true,
  settings: (options) => ({
    messages: getMessageCount(options, 100),
    bucket: planObjectStore(options),
  }),
  setUp: async (context) => (await import('../setup/buckets.ts')).setUpGettingObjects(context),
  storedSubjects: ({bucket}) => `$O.${bucket.name}.>`,
  requiredFacts: ['direct', 'values'],
  findRateAlternative: 'js pubsub',
  workload: async (options) => (await import('../workload/buckets.ts')).getObjects(options),
}
