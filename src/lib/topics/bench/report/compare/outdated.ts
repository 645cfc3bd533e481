import {compareVersions} from '#core/base/versions.ts'
import {MIN_TIMER_INTERVAL_MS} from '../../measure/clock.ts'
import type {BenchmarkResult} from '../../result/result.ts'

/** The first version that measures as this one does. */
const METHOD_SINCE = '0.5.0'
const SEARCH_SINCE = '0.7.0'
/** Until then, --doubleack did not wait. */
const WAITS_SINCE = '0.14.0'
/** Until then, --sleep was busy waiting, except in the kinds that read through a consumer. */
const SLEEP_SINCE = '0.16.0'
const CONSUMING_KINDS: BenchmarkResult['plan']['kind'][] = ['js consume', 'js fetch', 'js ordered']
/** Until then, `latency` and the clients that wait for each answer were busy waiting at any rate. */
const TIMER_SINCE = '0.17.0'
const SYNCHRONOUS_KINDS: BenchmarkResult['plan']['kind'][] = [
  'service request',
  'js pub sync',
  'js pub atomic',
  'kv put',
]

/** Whether a benchmark now waits for its schedule with a timer, and did not before TIMER_SINCE. */
function hasChangedToTimer(plan: BenchmarkResult['plan']): boolean {
  const {kind, rate, findRate, clients, batch} = plan
  if (kind === 'latency') return true

  const hasWindowOfOne = (kind === 'js pub async' || kind === 'js pubsub') && batch === 1
  if (!SYNCHRONOUS_KINDS.includes(kind) && !hasWindowOfOne) return false
  // A search begins with low rates.
  if (findRate) return true
  return rate !== undefined && (1000 * clients) / rate >= MIN_TIMER_INTERVAL_MS
}

function findMethodVersion(plan: BenchmarkResult['plan']): string {
  const {kind, sleep, consumer} = plan
  if (hasChangedToTimer(plan)) return TIMER_SINCE
  if (sleep && !CONSUMING_KINDS.includes(kind)) return SLEEP_SINCE
  return consumer?.doubleAck && consumer.acks !== 'none' ? WAITS_SINCE : METHOD_SINCE
}

/** Warns if the program, or one of its agents, has measured with an older method. */
export function listOutdated({plan, environment, agents = []}: BenchmarkResult): string[] {
  const versions = new Set(
    [environment, ...agents.map((agent) => agent.environment)].map(({nats}) => nats),
  )
  // Agents only run the steps of a search.
  const isOldSearch = (version: string) =>
    plan.findRate && version === environment.nats && compareVersions(version, SEARCH_SINCE) < 0
  return [...versions]
    .filter(
      (version) => compareVersions(version, findMethodVersion(plan)) < 0 || isOldSearch(version),
    )
    .map(
      (version) =>
        `nats ${version} measured with an older method; repeat the benchmark with the current version`,
    )
}
