import {Flags} from '#core/flags/flags.ts'
import {
  type BenchOptions,
  createBenchFlags,
  multisubjectFlags,
  payloadFlags,
  subjectArg,
  throughputFlags,
} from '../plan/flags.ts'
import {type BenchmarkSettings, MARK_BYTES} from '../plan/plan.ts'
import {MAX_REQUESTS} from '../workload/windows.ts'
import {type BenchmarkKind, FROM_START} from './kind.ts'
import {getMessageCount} from './settings.ts'

const rateFlag = {
  ...throughputFlags.throughput,
  summary:
    'Messages per second over all clients, sent on schedule (also --rate); 0 for the default',
}
const requestFlag = Flags.boolean({summary: 'Send requests to a service on the subject'})

/** `bench latency`, and `latency` between two servers. */
export const latency: BenchmarkKind<'subject'> = {
  title: 'Core NATS latency',
  clients: {
    role: 'requester',
    distribution: 'split',
    latencyOf: 'round trip',
    // Only requests wait for answers, so only their number in flight is limited.
    inFlightLimit: ({way}) =>
      way === 'request' ? {messages: MAX_REQUESTS, flagsToRaise: '--clients'} : undefined,
  },
  timingDescription: `${FROM_START} the last answer or delivery. The latency counts from when a message was due, also where the client was late (no coordinated omission), except for up to 2.5 ms of a late timer.`,
  args: subjectArg('Subject; without --request, a token is added for each client'),
  flags: createBenchFlags(
    {...payloadFlags, ...multisubjectFlags, throughput: rateFlag, request: requestFlag},
    {defaultsInHelp: {msgs: '10000', throughput: '1000'}},
  ),
  settings: (options) => ({
    messages: getMessageCount(options, 10_000),
    rate: options.throughput || 1000,
    way: chooseWay(options),
  }),
  // A request without a reply is an error.
  measuresLoss: ({way}) => way !== 'request',
  // The number of a message is in a mark in its body, or for a request in its reply subject.
  minSize: ({request}) => (request ? 0 : MARK_BYTES),
  workload: async (options) => (await import('../workload/latency.ts')).measureLatency(options),
}

/**
 * `publish` means that a client receives its own messages, and `deliver` that it receives them on a
 * connection to another server. Only `nats latency` has --server-b.
 */
function chooseWay({request, 'server-b': other}: BenchOptions): BenchmarkSettings['way'] {
  if (request) return 'request'
  return other === undefined ? 'publish' : 'deliver'
}
