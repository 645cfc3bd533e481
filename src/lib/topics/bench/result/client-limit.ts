// Decides whether a run has fallen behind its --rate, and whether the benchmark's own clients are
// the cause, and not the servers. The clients are the cause if their thread is CPU-bound, or if
// their windows are full.
// A window is the number of messages that a client may have unanswered. The rate of a client times
// its round trip is the number that it needs to have in flight (Little's law).

import {counted} from '#core/output/human.ts'
import {SMALL_BYTES} from '#core/wire/link.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import type {InFlightLimit} from '../kinds/kind.ts'
import type {ClientResult, Run} from './result.ts'

/** Utilization from which a thread is CPU-bound. */
export const CPU_BOUND = 0.97
/** Share of the target rate that counts as reached. */
const TARGET_SHARE = 0.99
/** Share of the messages that can wait to be sent at the end, because of a pause. */
const MAX_UNSENT = 0.1
/** How late a timer can be. */
const LATE_TIMER_S = 0.003
/** How late the last answer of a healthy run can be. */
const MAX_JITTER_S = 0.02
/** A client that reaches this share of what its window allows is limited by it. */
const WINDOW_SHARE = 0.75
/** How much later the first answers of a run can be, while the code is not compiled yet. */
const COLD_START_MS = 40
/** The slowest of many random response times is about this many times their mean. */
const SLOWEST_RESPONSE = 6
/** With fewer messages, reaching less than half of the rate can be chance. */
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
  // Even in a healthy run, each client can miss its last message.
  const wasHeldUp = unsent > MAX_UNSENT * (sent + unsent) + run.clients.length
  const mayHaveBacklog = run.backlog_grew ?? true
  if (mayHaveBacklog || wasHeldUp) return endsLate(run, run.seconds, rate)

  const withoutSlowestResponse = run.seconds - (SLOWEST_RESPONSE * responseTime) / 1000
  return sent >= MIN_SAMPLES && endsLate(run, withoutSlowestResponse, rate / 2)
}

/**
 * Whether `seconds` is longer than the messages of a run need at a rate. A run that keeps up still
 * waits for its last answer.
 */
function endsLate(run: Run, seconds: number, rate: number): boolean {
  // One more message, because the time of a run can end just before the next one is due.
  const scheduledSeconds = (countDistinctMessages(run) + run.errors + 1) / rate
  // The shortest latency, in microseconds, because the others grow if the run falls behind.
  const answerSeconds = (run.latency?.min ?? 0) / 1e6
  // A very short run is allowed less than MAX_JITTER_S, which would hide that it is late.
  const jitterSeconds = Math.min(LATE_TIMER_S + scheduledSeconds, MAX_JITTER_S)
  return seconds > scheduledSeconds / TARGET_SHARE + answerSeconds + jitterSeconds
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
  // it keeps up. It is idle only while it waits for the server. If that time explains half of the
  // missed rate or more, the server is the cause.
  const {utilization} = run.client_load
  const idleShare = 1 - utilization
  const missedShare = 1 - countDistinctMessages(run) / run.seconds / rate
  if (utilization >= CPU_BOUND && idleShare < missedShare / 2) {
    return `the client is CPU-bound (${Math.round(100 * utilization)} %); try more --clients or --agents`
  }

  const {clients, subscribers} = kinds[plan.kind]
  const planAtRate = {...plan, rate}
  for (const group of subscribers ? [clients, subscribers] : [clients]) {
    const window = group.inFlightLimit?.(planAtRate)
    const members = run.clients.filter(({role}) => role === group.role)
    if (!window || !areWindowsFull(planAtRate, run, members, window, responseTime)) continue

    const who = group === clients ? 'client' : group.role
    return `each ${who} has at most ${counted(window.messages, 'message')} in flight; raise ${window.flagsToRaise}`
  }
  return undefined
}

/** Whether at least half of these clients had about as many messages in flight as they may. */
function areWindowsFull(
  plan: BenchmarkPlan,
  run: Run,
  members: ClientResult[],
  window: InFlightLimit,
  responseTime = 0,
): boolean {
  if (members.length === 0) return false

  // A client with large messages may be waiting for a full link, and not for its window.
  const waitsForEachAnswer = window.messages === 1 && plan.size <= SMALL_BYTES
  // If the only client sends one message at a time, a backlog can only wait behind its window.
  if (waitsForEachAnswer && plan.clients === 1 && run.backlog_grew) return true

  // A client that waits for each answer is limited by the mean response time, not the shortest.
  const minRoundTripMs = waitsForEachAnswer ? responseTime : 0
  const full = members.filter((client) => {
    const roundTripMs = Math.max(estimateRoundTrip(plan, client, window), minRoundTripMs)
    const inFlight = (client.rate * roundTripMs) / 1000
    return inFlight >= WINDOW_SHARE * window.messages
  })
  return 2 * full.length >= members.length
}

/**
 * The milliseconds in which a client could get an answer if no queue was in the way. The time in a
 * queue must not count, because more messages in flight would only make that queue longer.
 */
function estimateRoundTrip(
  plan: BenchmarkPlan,
  client: ClientResult,
  window: InFlightLimit,
): number {
  const {size, clients, rate = 0} = plan
  const minLatencyMs = (client.latency?.min ?? 0) / 1000
  // `rtt` is that of a PING. It has no queue, but also none of the server's work on a message.
  const {rtt = minLatencyMs, quickest_answer: quickestAnswerMs} = client

  // If much data precedes an answer, even the shortest latency can be that of a full link.
  const bytesPerAnswer = size * (window.messagesPerAnswer ?? 1)
  if (bytesPerAnswer > SMALL_BYTES) return rtt
  // A single message waits for no other.
  if (clients * window.messages === 1) return minLatencyMs
  // The quickest answer counts from when its message was sent, and a latency from when it was due.
  if (quickestAnswerMs !== undefined) return quickestAnswerMs

  // Only the messages before the windows are full meet no queue. If all of them are sent early in
  // the cold start, even the shortest latency can include up to COLD_START_MS.
  const msToFillWindows = (1000 * window.messages * clients) / rate
  const fillsWhileCold = msToFillWindows < COLD_START_MS / 2
  return fillsWhileCold ? Math.max(rtt, minLatencyMs - COLD_START_MS) : minLatencyMs
}
