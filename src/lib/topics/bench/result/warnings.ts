import {maxOfList, minOfList} from '#core/base/integers.ts'
import {duration, formatNumber} from '#core/output/human.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {CPU_BOUND, countDistinctMessages, findClientLimit, isBehindRate} from './client-limit.ts'
import type {AgentFacts, Run} from './result.ts'
import {sum} from './totals.ts'

/** In seconds; the utilization of shorter runs is not meaningful. */
const MIN_UTILIZATION_S = 1

/** Share of a latency that may be a clock error. */
const MAX_CLOCK_ERROR = 0.1

/** Reasons to doubt a result. */
export function listWarnings(
  plan: BenchmarkPlan,
  runs: Run[],
  agents: AgentFacts[] = [],
): string[] {
  const warnings: string[] = []
  const utilization = maxOfList(runs.map(({client_load: load}) => load.utilization))
  const percent = `${Math.round(100 * utilization)} %`

  const {rate, sleep} = plan
  const slowRuns = rate ? runs.filter((run) => isBehindRate(run, rate)) : []
  if (rate && slowRuns.length > 0) {
    const slowest = minOfList(slowRuns.map((run) => countDistinctMessages(run) / run.seconds))
    const limit = slowRuns.map((run) => findClientLimit(plan, run)).find(Boolean)
    warnings.push(
      `The target rate of ${formatNumber(rate)} messages per second was not reached: ${formatNumber(Math.floor(slowest))} (client CPU ${percent})${limit ? `; ${limit}` : ''}`,
    )
  }

  // A client that waits for an exact time is busy, but does not limit the rate.
  const isPaced = rate || sleep
  if (
    !isPaced &&
    utilization >= CPU_BOUND &&
    runs.every(({seconds}) => seconds >= MIN_UTILIZATION_S)
  ) {
    warnings.push(`The benchmark client is CPU-bound (${percent}); try more --clients`)
  }

  const messages = sum(runs.map((run) => run.messages))
  const bytes = sum(runs.map((run) => run.bytes))

  const meanSize = Math.round(bytes / messages)
  if (kinds[plan.kind].onlyReceives && plan.size > 0 && messages > 0 && meanSize !== plan.size) {
    warnings.push(
      `Messages have ${formatNumber(meanSize)} bytes on average, including headers, not ${formatNumber(plan.size)} (--size)`,
    )
  }

  const problem = runs.find((run) => run.latency_not_measured)?.latency_not_measured
  if (problem) warnings.push(`The latency is not measured: ${problem}`)

  for (const {host, late} of agents) {
    if (late) warnings.push(`Agent ${host} started ${duration(late)} late`)
  }

  // The clocks of a publisher and a subscriber can be wrong in opposite directions.
  const clockErrorMs = 2 * maxOfList(agents.map(({uncertainty}) => uncertainty))
  const medianMs = minOfList(runs.flatMap(({latency}) => (latency ? latency.p50 / 1000 : [])))
  if (
    plan.subscribers !== undefined &&
    agents.length > 1 &&
    clockErrorMs > MAX_CLOCK_ERROR * medianMs
  ) {
    warnings.push(
      `Latencies between agents are inaccurate by up to ${duration(clockErrorMs)}, because of clock differences (the median is ${duration(medianMs)})`,
    )
  }

  return warnings
}
