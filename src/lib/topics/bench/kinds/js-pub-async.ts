import {batchFlags, createBenchFlags, streamPublishFlags, subjectArg} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START, oneBatch} from './kind.ts'
import {getBatchSize, planStream} from './settings.ts'

export const jsPubAsync: BenchmarkKind<'subject' | 'stream' | 'batch'> = {
  title: 'JetStream asynchronous publisher',
  clients: {
    role: 'publisher',
    distribution: 'split',
    latencyOf: 'acknowledged publish',
    inFlightLimit: oneBatch,
  },
  timingDescription: `${FROM_START} the last acknowledgement. The latency is that of a message, from when it was first sent (with a rate: from when it was due) to its acknowledgement.`,
  args: subjectArg('Subject to publish to, which the stream stores'),
  flags: createBenchFlags({
    ...streamPublishFlags,
    ...batchFlags('Maximum unacknowledged messages of a client'),
  }),
  settings: (options) => ({stream: planStream(options), batch: getBatchSize(options)}),
  countsDuplicates: ({stream}) => stream?.dedup === true,
  setUp: async (context) => (await import('../setup/publish.ts')).setUpStream(context),
  workload: async (options) =>
    (await import('../workload/js-publish.ts')).publishToStream(options, options.plan.batch),
}
