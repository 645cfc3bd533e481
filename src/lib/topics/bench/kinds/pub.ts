import {createBenchFlags, findRateFlags, publishFlags, subjectArg} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'

export const pub: BenchmarkKind<'subject'> = {
  title: 'Core NATS publisher',
  clients: {role: 'publisher', distribution: 'split', latencyOf: 'flush round trip'},
  timingDescription: `${FROM_START} the PONG behind the last message: a message counts when the server has received it. The latency is that of a PING behind some blocks of messages (with a rate: from when the first of them was due) to its PONG.`,
  args: subjectArg('Subject to publish to'),
  flags: createBenchFlags({...publishFlags, ...findRateFlags({hidden: true})}),
  findRateAlternative: 'pubsub',
  workload: async (options) => (await import('../workload/publish.ts')).publish(options),
}
