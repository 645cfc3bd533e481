import {
  batchFlags,
  createBenchFlags,
  expectedSizeFlags,
  filterFlags,
  sleepFlags,
  streamReadFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {planFilter, planStream} from './settings.ts'

export const jsOrdered: BenchmarkKind<'stream'> = {
  title: 'JetStream ordered ephemeral consumer',
  clients: {role: 'consumer', distribution: 'each'},
  timingDescription: `${FROM_START} the last message.`,
  args: {},
  flags: createBenchFlags(
    {
      ...streamReadFlags,
      ...filterFlags,
      ...batchFlags('Pull up to this many messages at a time (default push, which is faster)'),
      ...sleepFlags,
      ...expectedSizeFlags,
    },
    {defaultsInHelp: {size: undefined, batch: undefined}},
  ),
  onlyReceives: true,
  settings: (options) => ({
    stream: planStream(options),
    consumer: {filter: planFilter(options)},
    batch: options.batch,
  }),
  setUp: async (context) => (await import('../setup/read.ts')).setUpReading(context),
  findRateAlternative: 'js pubsub',
  workload: async (options) => (await import('../workload/ordered.ts')).readOrdered(options),
}
