import {batch, consumer, createBenchFlags, expectedSize, readStream, sleep} from '../flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getBatchSize, planConsumer, planStream} from './settings.ts'

export const jsFetch: BenchmarkKind<'stream' | 'consumer' | 'batch'> = {
  title: 'JetStream durable consumer (fetch)',
  clients: {role: 'consumer', share: 'pool', latencyOf: 'fetch'},
  timed: `${FROM_START} the last message, acknowledgements included where they are asked for. The latency is that of a whole fetch.`,
  args: {},
  flags: createBenchFlags(
    {
      ...readStream,
      ...consumer,
      ...batch('Messages per fetch'),
      ...sleep,
      ...expectedSize,
    },
    {size: undefined},
  ),
  receives: true,
  settings: (options) => ({
    stream: planStream(options),
    consumer: planConsumer(options),
    batch: getBatchSize(options),
  }),
  countsDuplicates: () => true,
  setUp: async (context) => (await import('../setup/read.ts')).setUpConsumer(context),
  facts: ['consumer'],
  workload: async (options) => (await import('../workload/consume.ts')).fetchMessages(options),
}
