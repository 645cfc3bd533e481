import {
  createBenchFlags,
  payloadFlags,
  sleepFlags,
  subjectArg,
  throughputFlags,
} from '../plan/flags.ts'
import {type BenchmarkKind, FROM_START, oneAtATime} from './kind.ts'

export const serviceRequest: BenchmarkKind = {
  title: 'Core NATS service requester',
  clients: {
    role: 'requester',
    distribution: 'split',
    latencyOf: 'request',
    inFlightLimit: oneAtATime,
  },
  timingDescription: `${FROM_START} the last reply. The latency is that of a request, from when it was sent (with a rate: from when it was due) to its reply.`,
  args: subjectArg('Subject of the requests'),
  flags: createBenchFlags({...payloadFlags, ...throughputFlags, ...sleepFlags}),
  workload: async (options) => (await import('../workload/request.ts')).request(options),
}
