import {textFlag} from '#core/flags/flags.ts'
import {
  batchFlags,
  batchSleepFlags,
  createBenchFlags,
  expectedSizeFlags,
  streamNameFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getBatchSize, planFilter, planStream} from './settings.ts'

export const jsGetBatch: BenchmarkKind<'stream' | 'batch'> = {
  title: 'JetStream batched direct getter',
  clients: {role: 'getter', distribution: 'split', latencyOf: 'batch get'},
  timingDescription: `${FROM_START} the last message. The latency is that of a request for a batch.`,
  args: {},
  flags: createBenchFlags(
    {
      ...streamNameFlags,
      filter: textFlag('SUBJECT', 'Only messages on this subject (wildcards allowed)'),
      ...batchFlags('Messages per batch'),
      ...batchSleepFlags,
      ...expectedSizeFlags,
    },
    {defaultsInHelp: {size: undefined, filter: '>'}},
  ),
  onlyReceives: true,
  settings: (options) => ({
    stream: planStream(options),
    // No consumer is created, but a plan keeps its filter here.
    consumer: {filter: planFilter(options)},
    batch: getBatchSize(options),
  }),
  setUp: async (context) => (await import('../setup/read.ts')).setUpBatchGetting(context),
  requiredFacts: ['first', 'last', 'messages', 'direct', 'gaps'],
  findRateAlternative: 'js pubsub',
  workload: async (options) => new (await import('../workload/get.ts')).BatchGetter(options),
}
