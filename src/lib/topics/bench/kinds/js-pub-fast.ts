import {
  batchFlags,
  createBenchFlags,
  positiveCount,
  streamPublishFlags,
  subjectArg,
} from '../plan/flags.ts'
import {chooseMaxFlow} from '../workload/windows.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getBatchSize, planStream} from './settings.ts'

export const jsPubFast: BenchmarkKind<'subject' | 'stream'> = {
  title: 'JetStream fast batch publisher',
  clients: {
    role: 'publisher',
    distribution: 'split',
    latencyOf: 'acknowledgement',
    inFlightLimit: (plan) => {
      // The "flow" of a fast batch is the number of messages for each acknowledgement.
      const perAnswer = chooseMaxFlow(plan, plan.size)
      // A higher --batch only helps if it is what limits the flow, not the memory or the rate.
      const flagsToRaise =
        perAnswer === plan.batch
          ? '--max-outstanding-acks, --batch or --clients'
          : '--max-outstanding-acks'
      return {
        messages: perAnswer * (plan.outstandingAcks ?? 1),
        messagesPerAnswer: perAnswer,
        flagsToRaise,
      }
    },
  },
  timingDescription: `${FROM_START} the answer to the last message. The latency is the time from writing a block of messages to the answer that covers it.`,
  args: subjectArg('Subject to publish to, which the stream stores'),
  flags: createBenchFlags({
    ...streamPublishFlags,
    ...batchFlags('Maximum messages between two acknowledgements'),
    'max-outstanding-acks': positiveCount(
      'a number',
      'Maximum outstanding acknowledgements; a higher value is faster',
      1000,
    ),
  }),
  settings: (options) => ({
    stream: planStream(options),
    batch: getBatchSize(options),
    outstandingAcks: options['max-outstanding-acks'] ?? 1,
  }),
  isAnsweredPerBatch: true,
  setUp: async (context) => (await import('../setup/publish.ts')).setUpStream(context, 'fast'),
  workload: async (options) => (await import('../workload/fast.ts')).publishFast(options),
}
