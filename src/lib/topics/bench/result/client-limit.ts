// Decides whether a run has fallen behind its --rate, and whether the benchmark's own clients are
// the cause, and not the servers. They are if their thread is CPU-bound, or if their windows are
// full.
// A window is the number of messages that a client may have unanswered. The rate of a client times
// its round trip is the number that it needs to have in flight (Little's law).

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
const LATE_TIMER_S = 0.003
const MAX_JITTER_S = 0.02
/** A client that reaches this share of what its window allows is limited by it. */
const WINDOW_SHARE = 0.75
/** How much later the first answers of a run can be, while the code is not compiled yet. */
const COLD_START_MS = 40
/** The slowest of many random response times is about this many times their mean. */
const SLOWEST_RESPONSE = 6
/** With fewer messages, a run whose backlog has not grown never counts as behind. */
const MIN_SAMPLES = 20

/** Counts each message once, although every subscriber receives it. */
export function countDistinctMessages({messages, clients}: Run): number {
  const subscribers = clients.filter(({role}) => role === 'subscriber')
  return messages / Math.max(1, subscribers.length)
}

/**
 * Whether a run has not kept up with a rate. Without a growing backlog, it can end late because of
 * one slow response, but must still reach half of the rate.
 *
 * @param responseTime the mean latency at a lower rate, in milliseconds
 */
export function isBehindRate(run: Run, rate: number, responseTime = 0): boolean {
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
  const scheduledSeconds = (countDistinctMessages(run) + run.errors + 1) / rate
  // The shortest latency, because the others grow if the run falls behind.
  const answerSeconds = (run.latency?.min ?? 0) / 1e6
  const jitterSeconds = Math.min(LATE_TIMER_S + scheduledSeconds, MAX_JITTER_S)
  return run.seconds > scheduledSeconds / TARGET_SHARE + answerSeconds + jitterSeconds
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
  if (!rate || !isBehindRate(run, rate)) return undefined

  // A client spins while it waits for the exact time of its next message, so it looks busy even if
  // it keeps up. It is idle only while it waits for the server.
  const {utilization} = run.client_load
  const missed = 1 - countDistinctMessages(run) / run.seconds / rate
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
  const minLatency = (client.latency?.min ?? 0) / 1000
  const {rtt = minLatency, quickest_answer: quickestAnswer} = client

  // If much data precedes an answer, even the shortest latency can be that of a full link.
  if (size * (window.perAnswer ?? 1) > SMALL_BYTES) return rtt
  // A single message waits for no other.
  if (clients * window.messages === 1) return minLatency
  if (quickestAnswer !== undefined) return quickestAnswer

  // If the window fills at once, all latencies include a queue or code that is not compiled yet.
  const msToFillWindows = (1000 * window.messages * clients) / rate
  return msToFillWindows < COLD_START_MS / 2
    ? Math.max(rtt, minLatency - COLD_START_MS)
    : minLatency
}
