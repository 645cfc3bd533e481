import {CliError, describeError, type ErrorDescription, ExitCode} from '#core/base/errors.ts'
import {maxOfList, minOfList} from '#core/base/integers.ts'
import {counted, duration, formatNumber} from '#core/output/human.ts'
import {assignRoles, countExpectedMessages, getMeasuredClients} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds, measuresLoss} from '../kinds/index.ts'
import {hasBacklogGrown} from '../measure/backlog.ts'
import {checkDelivery} from '../measure/delivery/check.ts'
import {describeLostSequences} from '../measure/delivery/describe.ts'
import type {StoredMessages} from '../measure/delivery/records.ts'
import {type LatencyIntervals, mergeIntervals, toTimeline} from '../measure/latency-timeline.ts'
import {type ClientReport, includeUnsent, mergeLatencies, type Totals} from '../measure/tally.ts'
import type {WorkloadSetup} from '../workload/workload.ts'
import {CPU_BOUND, countDistinctMessages, findClientLimit, isBehindRate} from './client-limit.ts'
import type {
  AgentFacts,
  BenchmarkResult,
  BenchServerFacts,
  ClientLoad,
  ClientResult,
  Run,
  Spread,
  Timeline,
} from './result.ts'

/** What the clients of one thread or agent have measured in a run. */
export type GroupReport = {
  clients: ClientReport[]
  load: ClientLoad
  latencies?: LatencyIntervals
  /** The server of the first client, if that is not the server in the group's options. */
  server?: BenchServerFacts
}

export const worstLoad = (loads: ClientLoad[]): ClientLoad => ({
  utilization: maxOfList(loads.map(({utilization}) => utilization)),
  delay_p99: maxOfList(loads.map(({delay_p99: delay}) => delay)),
})

export const sum = (values: number[]) => values.reduce((total, value) => total + value, 0)

/** Undefined unless all values were measured. */
export function sumMeasured(values: (number | undefined)[]): number | undefined {
  const isMeasured = values.length > 0 && values.every((value) => value !== undefined)
  return isMeasured ? sum(values) : undefined
}

/** Adds up clients. The time runs from the first start to the last end of those with messages. */
export function sumReports(reports: ClientReport[]): Totals {
  const withMessages = reports.filter(({messages}) => messages > 0)
  const timed = withMessages.length > 0 ? withMessages : reports
  const milliseconds =
    maxOfList(timed.map(({ended}) => ended)) - minOfList(timed.map(({started}) => started))
  const seconds = Math.max(0, milliseconds / 1000)
  const messages = sum(reports.map((report) => report.messages))
  const bytes = sum(reports.map((report) => report.bytes))
  const total = (
    name: 'errors' | 'retries' | 'reconnects' | 'lost' | 'duplicates' | 'redelivered',
  ) => sum(reports.map((report) => report[name]))
  const totalIfMeasured = (name: 'sent' | 'not_sent' | 'unanswered') =>
    sumMeasured(reports.map((report) => report[name]))

  const errors = new Map<string, number>()
  for (const [message, count] of reports.flatMap(({errorMessages}) => errorMessages)) {
    errors.set(message, (errors.get(message) ?? 0) + count)
  }

  const problem = reports.find((report) => report.latency_not_measured)?.latency_not_measured
  return {
    messages,
    bytes,
    seconds,
    rate: seconds > 0 ? messages / seconds : 0,
    byte_rate: seconds > 0 ? bytes / seconds : 0,
    errors: total('errors'),
    error_messages: [...errors]
      .map(([message, count]) => ({message, count}))
      .sort((a, b) => b.count - a.count),
    retries: total('retries'),
    reconnects: total('reconnects'),
    lost: total('lost'),
    duplicates: total('duplicates'),
    redelivered: total('redelivered'),
    sent: totalIfMeasured('sent'),
    not_sent: totalIfMeasured('not_sent'),
    unanswered: totalIfMeasured('unanswered'),
    latency: problem ? undefined : mergeLatencies(reports.map(({latency}) => latency)),
    latency_not_measured: problem,
  }
}

/**
 * Combines the reports of a run, without the clients of lost agents. If the benchmark has
 * subscribers, the totals are theirs, and those of the publishers are in `publishers`.
 *
 * @param stored for `js pubsub`, the messages that the stream still has after the run; `unknown` if
 *   it could not be read, and undefined if it was not checked
 */
export function combineRun(
  plan: BenchmarkPlan,
  reports: GroupReport[],
  agents: AgentFacts[],
  stored?: StoredMessages | 'unknown',
) {
  const {kind, rate} = plan
  const hostsByClient = new Map(
    agents.flatMap(({clients, host}) => clients.map((client) => [client, host])),
  )
  const reported = reports.flatMap((report) => report.clients).sort((a, b) => a.client - b.client)
  const clients = reported.map((report): ClientReport => {
    // Unsent messages count as late. A subscriber waits for those of all publishers.
    const senders = report.role === 'subscriber' ? reported : [report]
    const unsent = senders.flatMap((sender) => sender.unsent ?? [])
    return {...report, latency: includeUnsent(report, unsent)}
  })
  const measuredClients = clients.filter(({role}) => role === getMeasuredClients(kind).role)
  const publishers =
    kinds[kind].subscribers && clients.filter((client) => !measuredClients.includes(client))
  const deliveryCheck = checkDelivery(clients, assignRoles(plan).length, stored)
  const publisherTotals = publishers && sumReports(publishers)

  // A client cannot know by itself what others have sent to it.
  const addMissing = (report: ClientReport): ClientReport => {
    const lost = deliveryCheck?.lostByClient.get(report.client) ?? report.lost
    if (!publisherTotals || report.role !== 'subscriber') return {...report, lost}
    return {
      ...report,
      lost,
      unanswered: Math.max(0, publisherTotals.messages - report.messages - lost),
    }
  }

  return {
    ...sumReports(measuredClients.map(addMissing)),
    // For `js pubsub`, this replaces `lost` and `duplicates`, and adds `delivery`.
    ...deliveryCheck?.totals,
    wanted_rate: rate,
    publishers: publisherTotals,
    clients: clients.map((report): ClientResult => {
      const client = report.client + 1
      const totals = sumReports([addMissing(report)])
      const {role, server, rtt, quickest_answer} = report
      return {
        client,
        role,
        agent: hostsByClient.get(client),
        server,
        rtt,
        quickest_answer,
        ...totals,
      }
    }),
    latency_timeline: toTimeline(reports.map(({latencies}) => latencies)),
    backlog_grew: checkBacklogGrowth(plan, reports),
    client_load: worstLoad(reports.map(({load}) => load)),
  }
}

/**
 * Needs latencies that count from when a message was due. Only benchmarks that support --find-rate
 * measure those.
 */
function checkBacklogGrowth(
  {kind, rate}: BenchmarkPlan,
  reports: GroupReport[],
): boolean | undefined {
  const {findRateAlternative, fillsBatches} = kinds[kind]
  const supportsFindRate = findRateAlternative === undefined
  const parts = reports.map(({latencies}) => latencies)
  if (!rate || !supportsFindRate || !parts.every((part) => part !== undefined)) return undefined
  // The last batch is shorter than the others, so a few batches say nothing.
  const minLatencies = fillsBatches ? 12 : 3
  return hasBacklogGrown(mergeIntervals(parts), minLatencies)
}

/** False if the kind cannot detect loss, or a run ended before it was known that there is none. */
export function isLossMeasured({plan, runs}: Pick<BenchmarkResult, 'plan' | 'runs'>): boolean {
  const isConclusive = runs.every(({delivery, unanswered}) => delivery?.conclusive ?? !unanswered)
  return measuresLoss(plan) && (isConclusive || runs.some(({lost}) => lost > 0))
}

/** In seconds; the utilization of shorter runs is not meaningful. */
const MIN_UTILIZATION_S = 1

/** Share of a latency that may be a clock error. */
const MAX_CLOCK_ERROR = 0.1

/** Why a benchmark ended before its work was done. Exactly one of the fields is set. */
export type EarlyEnd = {
  /** The reason of the abort signal. */
  interrupted?: unknown
  /** For how long nothing happened: `30s`. */
  idle?: string
  failed?: ErrorDescription
}

export function toSpread(values: number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  const median = (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2
  return {min: sorted[0]!, median, max: sorted.at(-1)!}
}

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

/** Whether some planned work was not measured. Interrupting an endless responder is normal. */
export const isIncomplete = (plan: BenchmarkPlan, ending: EarlyEnd | undefined): boolean =>
  ending !== undefined &&
  !(ending.interrupted && kinds[plan.kind].isEndless && plan.messages === undefined)

/**
 * The error of a failed benchmark, with the result: messages failed or were lost, or it ended
 * early.
 */
export function findFailure(
  result: BenchmarkResult,
  ending: EarlyEnd | undefined,
): CliError | undefined {
  const failure = explainFailure(result, ending)
  const loss = describeLoss(result.runs)
  if (loss === undefined) return failure && new CliError(failure.message, {...failure, result})

  // Loss is reported whatever else went wrong.
  const message = failure ? `${failure.message}; ${loss}` : loss
  return new CliError(message, {hint: failure?.hint, exitCode: ExitCode.Partial, result})
}

/** Names the acknowledged messages that `js pubsub` has lost. */
function describeLoss(runs: Run[]): string | undefined {
  const losses = runs.flatMap(({lost, delivery}, i) => {
    if (!delivery || lost === 0) return []

    const where = runs.length > 1 ? ` in run ${i + 1}` : ''
    const text = `${counted(lost, 'acknowledged message')} lost${where}`
    const sequences = describeLostSequences(delivery)
    return sequences ? `${text}: ${sequences}` : text
  })
  return losses.length > 0 ? losses.join('; ') : undefined
}

function explainFailure(
  {runs, plan, agents = []}: BenchmarkResult,
  ending: EarlyEnd | undefined,
): ErrorDescription | undefined {
  const done = sum(runs.map((run) => run.messages))
  if (ending?.interrupted) {
    return isIncomplete(plan, ending) ? describeError(ending.interrupted) : undefined
  }

  const lostAgents = agents
    .filter(({lost}) => lost !== undefined)
    .map(({host, lost}) => `agent ${host} was lost: ${lost}`)
  if (lostAgents.length > 0) {
    return {
      message: `${lostAgents.join('; ')}; the result contains only the other agents`,
      exitCode: ExitCode.Partial,
    }
  }

  if (ending?.failed) {
    const isPartial = done > 0 && ending.failed.exitCode === ExitCode.Failed
    return isPartial ? {...ending.failed, exitCode: ExitCode.Partial} : ending.failed
  }

  // Messages that a publisher of `pubsub` could not send are not lost, but they are errors.
  const parts = runs.flatMap((run) => [run, ...(run.publishers ? [run.publishers] : [])])
  const unansweredCount = sum(parts.map((part) => part.unanswered ?? 0))
  const unanswered =
    unansweredCount > 0 ? [`${counted(unansweredCount, 'message')} unanswered`] : []

  if (ending?.idle) {
    const expected = countExpectedMessages(plan)
    const of = expected ? ` of ${formatNumber(expected)}` : ''
    const message = `nothing happened for ${ending.idle} after ${formatNumber(done)}${of} messages`
    return {
      message: [message, ...unanswered].join('; '),
      exitCode: ExitCode.Timeout,
      hint: `check that ${suggestIdleCheck(plan, unansweredCount)}, or increase --idle-timeout`,
    }
  }

  const errors = sum(parts.map((part) => part.errors))
  const [firstError] = parts.flatMap((part) => part.error_messages)
  // `describeLoss` reports the loss of runs with a delivery check.
  const lost = sum(runs.map((run) => (run.delivery ? 0 : run.lost)))
  const faults = [
    ...(errors > 0 ? [`${counted(errors, 'message')} failed: ${firstError!.message}`] : []),
    ...(lost > 0 ? [`${counted(lost, 'message')} lost`] : []),
    ...unanswered,
  ]
  return faults.length > 0 ? {message: faults.join('; '), exitCode: ExitCode.Partial} : undefined
}

function suggestIdleCheck({kind, messages}: BenchmarkPlan, unanswered: number): string {
  if (kind === 'js pubsub') return 'the stream has a leader'
  if (kind === 'sub' && messages) return 'there are --msgs messages'
  return unanswered > 0 ? 'the server or service responds' : 'the server responds and has messages'
}

/**
 * Returns an error if the runs ended because the stream or bucket had fewer messages than planned.
 * Without --msgs, any number but 0 is enough.
 */
export function findMessageShortage(
  {messages = 1}: BenchmarkPlan,
  {available = Infinity, where}: Pick<WorkloadSetup, 'available' | 'where'>,
  runs: Run[],
): EarlyEnd | undefined {
  const hasUsedAll = runs.some((run) => run.messages + run.errors >= available)
  if (messages <= available || !hasUsedAll) return undefined

  const error = new CliError(
    `only ${counted(available, 'message')} ${where}, not ${formatNumber(messages)}`,
    {
      exitCode: ExitCode.Partial,
      hint: `use --msgs ${available || 'COUNT'}, or store more messages`,
    },
  )
  return {failed: describeError(error)}
}

const INTERVAL_MS = 100
/** With more points, every second one is removed and the interval doubles. */
const MAX_POINTS = 600

/** Records how many messages were done in all, at the start and at the end of each interval. */
export class TimelineRecorder {
  private interval = INTERVAL_MS
  private points: number[] = []
  private previous = {elapsed: 0, messages: 0}

  /**
   * @param elapsed milliseconds since the start
   * @param messages in all by now
   */
  sample(elapsed: number, messages: number): void {
    // Timers are late, so the value at the end of each interval is between those of two samples.
    const {previous} = this
    for (let at = this.points.length * this.interval; at <= elapsed; at += this.interval) {
      const share = (at - previous.elapsed) / (elapsed - previous.elapsed || 1)
      this.points.push(Math.round(previous.messages + share * (messages - previous.messages)))
    }
    this.previous = {elapsed, messages}
    if (this.points.length <= MAX_POINTS) return
    this.points = this.points.filter((_, i) => i % 2 === 0)
    this.interval *= 2
  }

  get timeline(): Timeline {
    const {interval, points, previous} = this
    // The last interval can be incomplete.
    const rest = previous.messages > (points.at(-1) ?? 0) ? [previous.messages] : []
    return {interval_ms: interval, messages: [...points, ...rest]}
  }
}
