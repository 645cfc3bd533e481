import {
  createBenchFlags,
  MAX_CLIENTS,
  positiveCount,
  publishFlags,
  subjectArg,
} from '../plan/flags.ts'
import {STAMP_BYTES} from '../plan/plan.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'

export const pubsub: BenchmarkKind<'subject'> = {
  title: 'Core NATS publisher and subscriber',
  clients: {role: 'publisher', distribution: 'split', latencyOf: 'flush round trip'},
  subscribers: {role: 'subscriber', distribution: 'each', latencyOf: 'delivery'},
  timingDescription: `${FROM_START} the last message received. The latency is the time from publishing a message (with a rate: from when it was due) to its delivery.`,
  args: subjectArg('Subject to publish and subscribe to'),
  flags: createBenchFlags({
    ...publishFlags,
    subscribers: positiveCount(
      'a number of subscribers',
      'Number of subscribers; each expects all messages',
      MAX_CLIENTS,
    ),
  }),
  measuresLoss: () => true,
  minSize: () => STAMP_BYTES,
  workload: async (options) => (await import('../workload/pubsub.ts')).publishOrSubscribe(options),
}
