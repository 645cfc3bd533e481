import {maxOfList, minOfList} from '#core/base/integers.ts'
import {assignRoles, getMeasuredClients} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds, measuresLoss} from '../kinds/index.ts'
import {hasBacklogGrown} from '../measure/backlog.ts'
import {checkDelivery} from '../measure/delivery/check.ts'
import type {StoredMessages} from '../measure/delivery/records.ts'
import {type LatencyIntervals, mergeIntervals, toTimeline} from '../measure/latency-timeline.ts'
import {type ClientReport, includeUnsent, mergeLatencies, type Totals} from '../measure/tally.ts'
import type {
  AgentFacts,
  BenchmarkResult,
  BenchServerFacts,
  ClientLoad,
  ClientResult,
  Spread,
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
  const {findRateAlternative, isAnsweredPerBatch} = kinds[kind]
  const supportsFindRate = findRateAlternative === undefined
  const parts = reports.map(({latencies}) => latencies)
  if (!rate || !supportsFindRate || !parts.every((part) => part !== undefined)) return undefined
  // The last batch is shorter than the others, so a few batches say nothing.
  const minLatencies = isAnsweredPerBatch ? 12 : 3
  return hasBacklogGrown(mergeIntervals(parts), minLatencies)
}

/** False if the kind cannot detect loss, or a run ended before it was known that there is none. */
export function isLossMeasured({plan, runs}: Pick<BenchmarkResult, 'plan' | 'runs'>): boolean {
  const isConclusive = runs.every(({delivery, unanswered}) => delivery?.conclusive ?? !unanswered)
  return measuresLoss(plan) && (isConclusive || runs.some(({lost}) => lost > 0))
}

export function toSpread(values: number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  const median = (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2
  return {min: sorted[0]!, median, max: sorted.at(-1)!}
}
