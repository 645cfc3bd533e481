import {
  batchFlags,
  consumerFlags,
  createBenchFlags,
  expectedSizeFlags,
  sleepFlags,
  streamReadFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getBatchSize, planConsumer, planStream} from './settings.ts'

export const createConsumerFlags = (batchSummary: string) =>
  createBenchFlags(
    {
      ...streamReadFlags,
      ...consumerFlags,
      ...batchFlags(batchSummary),
      ...sleepFlags,
      ...expectedSizeFlags,
    },
    {defaultsInHelp: {size: undefined}},
  )

export const jsConsume: BenchmarkKind<'stream' | 'consumer' | 'batch'> = {
  title: 'JetStream durable consumer (callback)',
  clients: {role: 'consumer', distribution: 'pool', latencyOf: 'end-to-end processing'},
  timingDescription: `${FROM_START} the last message, acknowledgements included where they are asked for. The latency is from the timestamp of a message to the end of --sleep, without messages from before the run.`,
  args: {},
  flags: createConsumerFlags('Maximum messages requested by a client at a time'),
  onlyReceives: true,
  settings: (options) => ({
    stream: planStream(options),
    consumer: planConsumer(options),
    batch: getBatchSize(options),
  }),
  countsDuplicates: () => true,
  setUp: async (context) => (await import('../setup/read.ts')).setUpConsumer(context),
  requiredFacts: ['consumer'],
  findRateAlternative: 'js pubsub',
  workload: async (options) => (await import('../workload/consume.ts')).consumeMessages(options),
}
