import {createBenchFlags, expectedSizeFlags, multisubjectFlag, subjectArg} from '../plan/flags.ts'
import type {BenchmarkKind} from './kind.ts'

export const sub: BenchmarkKind<'subject'> = {
  title: 'Core NATS subscriber',
  clients: {role: 'subscriber', distribution: 'each'},
  timingDescription: 'from the first message that any client receives to the last.',
  args: subjectArg('Subject to subscribe to'),
  hasWildcards: true,
  flags: createBenchFlags(
    {
      multisubject: {
        ...multisubjectFlag,
        summary: 'Subscribe to SUBJECT.*, which publishers with --multisubject use',
      },
      ...expectedSizeFlags,
    },
    {defaultsInHelp: {size: undefined}},
  ),
  onlyReceives: true,
  waitsForFirst: true,
  findRateAlternative: 'pubsub',
  workload: async (options) => (await import('../workload/subscribe.ts')).subscribe(options),
}
