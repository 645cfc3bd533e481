import {compareVersions} from '#core/base/versions.ts'
import type {BenchmarkResult} from '../../result/result.ts'

/** The first version that measures as this one does. */
const METHOD_SINCE = '0.5.0'
const SEARCH_SINCE = '0.7.0'
/** Until then, --doubleack did not wait. */
const WAITS_SINCE = '0.14.0'
/** Until then, --sleep was busy waiting, except in the kinds that read through a consumer. */
const SLEEP_SINCE = '0.16.0'
const CONSUMING_KINDS: BenchmarkResult['plan']['kind'][] = ['js consume', 'js fetch', 'js ordered']

function findMethodVersion({kind, sleep, consumer}: BenchmarkResult['plan']): string {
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
