import {createBenchFlags, streamPublishFlags, subjectArg} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START, oneAtATime} from './kind.ts'
import {planStream} from './settings.ts'

export const jsPubSync: BenchmarkKind<'subject' | 'stream'> = {
  title: 'JetStream synchronous publisher',
  clients: {
    role: 'publisher',
    distribution: 'split',
    latencyOf: 'acknowledged publish',
    inFlightLimit: oneAtATime,
  },
  timingDescription: `${FROM_START} the last acknowledgement. The latency is that of a message, from when it was first sent (with a rate: from when it was due) to its acknowledgement.`,
  args: subjectArg('Subject to publish to, which the stream stores'),
  flags: createBenchFlags(streamPublishFlags),
  settings: (options) => ({stream: planStream(options)}),
  countsDuplicates: ({stream}) => stream?.dedup === true,
  setUp: async (context) => (await import('../setup/publish.ts')).setUpStream(context),
  workload: async (options) =>
    (await import('../workload/js-publish.ts')).publishToStream(options, 1),
}
