import {
  batchFlags,
  batchSleepFlags,
  createBenchFlags,
  streamPublishFlags,
  subjectArg,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START, oneBatch} from './kind.ts'
import {getBatchSize, planStream} from './settings.ts'

export const jsPubAtomic: BenchmarkKind<'subject' | 'stream' | 'batch'> = {
  title: 'JetStream atomic batch publisher',
  clients: {
    role: 'publisher',
    distribution: 'split',
    latencyOf: 'atomic batch',
    // One batch is in flight, and a single answer covers all of it.
    inFlightLimit: (plan) => ({...oneBatch(plan), messagesPerAnswer: plan.batch}),
  },
  timingDescription: `${FROM_START} the answer to the last commit. The latency is that of a batch, from its first message to the answer to its commit.`,
  args: subjectArg('Subject to publish to, which the stream stores'),
  flags: createBenchFlags({
    ...streamPublishFlags,
    // Replaces the --sleep of `streamPublishFlags`, so it must follow those.
    ...batchSleepFlags,
    ...batchFlags('Messages per batch'),
  }),
  settings: (options) => ({stream: planStream(options), batch: getBatchSize(options)}),
  isAnsweredPerBatch: true,
  setUp: async (context) => (await import('../setup/publish.ts')).setUpStream(context, 'atomic'),
  workload: async (options) =>
    (await import('../workload/js-publish-atomic.ts')).publishAtomic(options),
}
