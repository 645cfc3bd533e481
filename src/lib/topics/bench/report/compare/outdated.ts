// Some versions have changed how a benchmark measures, so older results cannot be compared with
// newer ones. Each constant is the first version with the present method, for the benchmarks it
// names.

import {compareVersions} from '#core/base/versions.ts'
import {MIN_TIMER_INTERVAL_MS} from '../../measure/clock.ts'
import type {BenchmarkResult} from '../../result/result.ts'

/** All benchmarks. */
const BASIC_METHOD_SINCE = '0.5.0'
/** The search of --find-rate. */
const SEARCH_METHOD_SINCE = '0.7.0'
/** --doubleack, which did not wait before. */
const DOUBLE_ACK_WAITS_SINCE = '0.14.0'
/** --sleep, which was busy waiting before, except in CONSUMING_KINDS. */
const SLEEP_TIMER_SINCE = '0.16.0'
const CONSUMING_KINDS: BenchmarkResult['plan']['kind'][] = ['js consume', 'js fetch', 'js ordered']
/**
 * `latency`, and the clients that wait for each answer. They were busy waiting at any rate before.
 */
const RATE_TIMER_SINCE = '0.17.0'
const SYNCHRONOUS_KINDS: BenchmarkResult['plan']['kind'][] = [
  'service request',
  'js pub sync',
  'js pub atomic',
  'kv put',
]

/** Whether a benchmark uses a timer for its schedule, and busy-waited before RATE_TIMER_SINCE. */
function hasChangedToTimer(plan: BenchmarkResult['plan']): boolean {
  const {kind, rate, findRate, clients, batch} = plan
  if (kind === 'latency') return true

  const hasWindowOfOne = (kind === 'js pub async' || kind === 'js pubsub') && batch === 1
  if (!SYNCHRONOUS_KINDS.includes(kind) && !hasWindowOfOne) return false
  // A search begins with low rates.
  if (findRate) return true
  if (rate === undefined) return false

  // With less time between its messages, a client is still busy waiting.
  const clientIntervalMs = (1000 * clients) / rate
  return clientIntervalMs >= MIN_TIMER_INTERVAL_MS
}

/** Several changes can affect a plan. The newest one decides, so they are tested in that order. */
function findOldestComparableVersion(plan: BenchmarkResult['plan']): string {
  const {kind, sleep, consumer} = plan
  if (hasChangedToTimer(plan)) return RATE_TIMER_SINCE
  if (sleep && !CONSUMING_KINDS.includes(kind)) return SLEEP_TIMER_SINCE
  return consumer?.doubleAck && consumer.acks !== 'none'
    ? DOUBLE_ACK_WAITS_SINCE
    : BASIC_METHOD_SINCE
}

/** Warns if the program, or one of its agents, has measured with an older method. */
export function listOutdated({plan, environment, agents = []}: BenchmarkResult): string[] {
  const versions = new Set(
    [environment, ...agents.map((agent) => agent.environment)].map(({nats}) => nats),
  )
  // The coordinator chooses the steps of a search, so the versions of its agents do not matter.
  const isOldSearch = (version: string) =>
    plan.findRate &&
    version === environment.nats &&
    compareVersions(version, SEARCH_METHOD_SINCE) < 0
  return [...versions]
    .filter(
      (version) =>
        compareVersions(version, findOldestComparableVersion(plan)) < 0 || isOldSearch(version),
    )
    .map(
      (version) =>
        `nats ${version} measured with an older method; repeat the benchmark with the current version`,
    )
}
