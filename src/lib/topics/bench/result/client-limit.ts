import {counted} from '#core/output/human.ts'
import {SMALL_BYTES} from '#core/wire/link.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import type {ClientWindow} from '../kinds/kind.ts'
import type {ClientResult, Run} from './result.ts'

/** Utilization from which a thread is CPU-bound. */
export const CPU_BOUND = 0.97
/** Share of the target rate that counts as reached. */
const TARGET_SHARE = 0.99
/** Share of the messages that can wait to be sent at the end, because of a pause. */
const MAX_UNSENT = 0.1
/** In seconds: how late a timer can be, and the last answer of a healthy run. */
const TIMER_S = 0.003
const JITTER_S = 0.02
/** A client that reaches this share of what its window allows is limited by it. */
const WINDOW_SHARE = 0.75
/** How much later the first answers of a run can be. */
const COLD_MS = 40
/** The slowest of many random response times is about this many times their mean. */
const SLOWEST_RESPONSE = 6
const MIN_SAMPLES = 20

/** Counts each message once, although every subscriber receives it. */
export function countOnce({messages, clients}: Run): number {
  const subscribers = clients.filter(({role}) => role === 'subscriber')
  return messages / Math.max(1, subscribers.length)
}

/**
 * Whether a run has not kept up with a rate. Without a growing backlog, it can end late because of
 * one slow response, but must still reach half of the rate.
 *
 * @param responseTime the mean latency at a lower rate, in milliseconds
 */
export function isBehind(run: Run, rate: number, responseTime = 0): boolean {
  const {sent = 0, not_sent: unsent = 0} = run.publishers ?? run
  const wasHeldUp = unsent > MAX_UNSENT * (sent + unsent) + run.clients.length
  if (run.backlog_grew !== false || wasHeldUp) return endsLate(run, rate)

  const seconds = run.seconds - (SLOWEST_RESPONSE * responseTime) / 1000
  return sent >= MIN_SAMPLES && endsLate({...run, seconds}, rate / 2)
}

/**
 * Whether a run took longer than its messages need at a rate. A run that keeps up still waits for
 * its last answer, and its time can end just before the next message is due.
 */
function endsLate(run: Run, rate: number): boolean {
  const scheduled = (countOnce(run) + run.errors + 1) / rate
  // The shortest latency, because the others grow if the run falls behind.
  const answer = (run.latency?.min ?? 0) / 1e6
  const jitter = Math.min(TIMER_S + scheduled, JITTER_S)
  return run.seconds > scheduled / TARGET_SHARE + answer + jitter
}

/**
 * Describes how the client itself kept a run from reaching its rate, if it did.
 *
 * @param responseTime the mean latency at a lower rate, in milliseconds
 */
export function findClientLimit(
  plan: BenchmarkPlan,
  run: Run,
  responseTime?: number,
): string | undefined {
  const rate = run.wanted_rate ?? plan.rate
  if (!rate || !isBehind(run, rate)) return undefined

  // A client spins while it waits for the exact time of its next message, so it looks busy even if
  // it keeps up. It is idle only while it waits for the server.
  const {utilization} = run.client_load
  const missed = 1 - countOnce(run) / run.seconds / rate
  if (utilization >= CPU_BOUND && 1 - utilization < missed / 2) {
    return `the client is CPU-bound (${Math.round(100 * utilization)} %); try more --clients or --agents`
  }

  const {clients, subscribers} = kinds[plan.kind]
  for (const group of subscribers ? [clients, subscribers] : [clients]) {
    const paced = {...plan, rate}
    const window = group.window?.(paced)
    if (!window) continue

    // If response times vary, the quickest one says little about a client that waits for each.
    const waitsForEach = window.messages === 1 && plan.size <= SMALL_BYTES
    const isAlone = waitsForEach && plan.clients === 1 && run.backlog_grew === true
    const isFull = (client: ClientResult) => {
      const roundTrip = Math.max(
        estimateRoundTrip(paced, client, window),
        (waitsForEach && responseTime) || 0,
      )
      return isAlone || (client.rate * roundTrip) / 1000 >= WINDOW_SHARE * window.messages
    }
    const members = run.clients.filter(({role}) => role === group.role)
    if (2 * members.filter(isFull).length < Math.max(1, members.length)) continue

    const who = group === clients ? 'client' : group.role
    return `each ${who} has at most ${counted(window.messages, 'message')} in flight; raise ${window.flags}`
  }
  return undefined
}

/**
 * The milliseconds in which a client could get an answer: its shortest latency. The others include
 * queues, which more messages in flight would only make longer.
 */
function estimateRoundTrip(
  plan: BenchmarkPlan,
  client: ClientResult,
  window: ClientWindow,
): number {
  const {size, clients, rate = 0} = plan
  const shortest = (client.latency?.min ?? 0) / 1000
  const {rtt = shortest, quickest_answer: quickest} = client

  // If much data precedes an answer, even the shortest latency can be that of a full link.
  if (size * (window.perAnswer ?? 1) > SMALL_BYTES) return rtt
  // A single message waits for no other.
  if (clients * window.messages === 1) return shortest
  if (quickest !== undefined) return quickest

  // If the window fills at once, all latencies include a queue or code that is not compiled yet.
  const filledAfter = (1000 * window.messages * clients) / rate
  return filledAfter < COLD_MS / 2 ? Math.max(rtt, shortest - COLD_MS) : shortest
}
