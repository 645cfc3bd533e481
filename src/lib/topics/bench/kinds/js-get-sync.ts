import {createBenchFlags, expectedSizeFlags, sleepFlags, streamNameFlags} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {planStream} from './settings.ts'

export const jsGetSync: BenchmarkKind<'stream'> = {
  title: 'JetStream synchronous getter',
  clients: {role: 'getter', distribution: 'split', latencyOf: 'get'},
  timingDescription: `${FROM_START} the last message. The latency is that of a request for one message.`,
  args: {},
  flags: createBenchFlags(
    {...streamNameFlags, ...sleepFlags, ...expectedSizeFlags},
    {defaultsInHelp: {size: undefined}},
  ),
  onlyReceives: true,
  settings: (options) => ({stream: planStream(options)}),
  setUp: async (context) => (await import('../setup/read.ts')).setUpGetting(context),
  requiredFacts: ['first', 'last', 'messages', 'direct', 'gaps'],
  findRateAlternative: 'js pubsub',
  workload: async (options) => (await import('../workload/get.ts')).getOneByOne(options),
}
