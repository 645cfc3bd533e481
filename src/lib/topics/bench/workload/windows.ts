import type {BenchmarkSettings} from '../plan/plan.ts'

// How much a client has in flight.

export const MAX_IN_FLIGHT_BYTES = 64 * 1024 * 1024
/** Maximum number of unanswered requests: a slow answer must not delay the next requests. */
export const MAX_REQUESTS = 4096
/** The maximum number of messages per acknowledgement of a fast batch. */
export const MAX_FLOW = 65_535
const ACKS_PER_SECOND = 4

/** Returns the number of messages per acknowledgement that the client asks for. */
export function chooseMaxFlow(plan: BenchmarkSettings, bodySize: number): number {
  const {batch = MAX_FLOW, outstandingAcks = 1} = plan
  const byMemory = Math.floor(MAX_IN_FLIGHT_BYTES / Math.max(1, bodySize) / outstandingAcks)
  // A slow client needs frequent acknowledgements, to notice when the stream is gone.
  const byRate = Math.floor(estimateClientRate(plan) / ACKS_PER_SECOND)
  return Math.max(1, Math.min(batch, byMemory, byRate, MAX_FLOW))
}

/** Returns the most messages that one client sends per second. */
function estimateClientRate({rate, clients, sleep}: BenchmarkSettings): number {
  if (rate) return rate / clients
  return sleep ? 1000 / sleep : Infinity
}
