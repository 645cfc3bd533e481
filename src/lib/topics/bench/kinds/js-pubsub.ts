import {
  batchFlags,
  createBenchFlags,
  MAX_CLIENTS,
  positiveCount,
  streamPublishFlags,
  subjectArg,
} from '../plan/flags.ts'
import {STAMP_BYTES} from '../plan/plan.ts'
import {type BenchmarkKind, FROM_START, oneBatch} from './kind.ts'
import {getBatchSize, getMessageCount, planStream} from './settings.ts'

const DEFAULT_MESSAGES = 10_000
const DEFAULT_RATE = 1000

// Latencies and pauses are measured against a schedule, which --sleep does not have.
const {sleep: _, ...publishOnSchedule} = streamPublishFlags

export const jsPubsub: BenchmarkKind<'subject' | 'stream' | 'batch'> = {
  title: 'JetStream publisher and subscriber',
  groupTitle: 'JetStream',
  clients: {
    role: 'publisher',
    distribution: 'split',
    latencyOf: 'acknowledged publish',
    inFlightLimit: oneBatch,
  },
  subscribers: {
    role: 'subscriber',
    distribution: 'each',
    latencyOf: 'delivery',
    // Each subscriber gets all messages, so more clients would not help it.
    inFlightLimit: (plan) => ({...oneBatch(plan), flagsToRaise: '--batch'}),
  },
  timingDescription: `${FROM_START} the last message received. The latency is the time from when a message was due (without a rate: first sent) to its first delivery.`,
  args: subjectArg('Subject to publish to, which the stream stores'),
  flags: createBenchFlags(
    {
      ...publishOnSchedule,
      ...batchFlags(
        'Maximum unacknowledged messages of a publisher, and requested ones of a subscriber',
      ),
      subscribers: positiveCount(
        'a number of subscribers',
        'Number of subscribers; each has its own consumer and expects all messages',
        MAX_CLIENTS,
      ),
    },
    {defaultsInHelp: {msgs: String(DEFAULT_MESSAGES), throughput: String(DEFAULT_RATE)}},
  ),
  settings: (options) => ({
    messages: getMessageCount(options, DEFAULT_MESSAGES),
    // --rate 0 means no limit.
    rate: (options.throughput ?? DEFAULT_RATE) || undefined,
    stream: planStream(options),
    batch: getBatchSize(options),
  }),
  measuresLoss: () => true,
  // Each body begins with a stamp, which identifies the message.
  minSize: () => STAMP_BYTES,
  setUp: async (context) => (await import('../setup/pubsub.ts')).setUpPubsub(context),
  requiredFacts: ['consumer'],
  workload: async (options) =>
    (await import('../workload/js-pubsub.ts')).createPublisherOrSubscriber(options),
}
