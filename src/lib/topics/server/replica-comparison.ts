// Each replica of a stream or consumer is compared with a reference: the replica of the leader, or
// the first one if no leader has reported. Traffic also makes figures differ, so a replica is
// judged by its history of samples.

import {compareValues, type Integer, integerOrZero} from '#core/base/integers.ts'
import type {Figures, Replica, ReplicaReport} from './replicas.ts'

export type ComparedReplica = Replica & {
  /** `IN SYNC`, or the problems. */
  status: string
  health?: string
  /** Differences from the leader, in percent. */
  differences?: {[figure: string]: number}
}

export const NOT_CHECKED = 'NOT CHECKED'

export const isInSync = ({status, health = 'ok'}: ComparedReplica) =>
  status === 'IN SYNC' && health === 'ok'

/** The replicas of one stream or consumer, from one request to all servers. */
export type Sample = [ReplicaReport, ...ReplicaReport[]]

/** The newest sample comes first. */
export type History = [Sample, ...Sample[]]

/** Returns the sample of each stream or consumer, sorted by account and name. */
export function groupReplicas(reports: ReplicaReport[]): Map<string, Sample> {
  const groups = new Map<string, Sample>()
  for (const report of reports) {
    const {account, account_id, stream, consumer, raft_group} = report.replica
    const key = JSON.stringify([account, account_id, stream, consumer, report.scope, raft_group])
    const group = groups.get(key)
    if (group) group.push(report)
    else groups.set(key, [report])
  }
  return new Map([...groups].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Compares the replicas in the newest sample with the reference. Differences that the earlier
 * samples explain do not count. A member of the group without a report is added as `MISSING`.
 *
 * @param labels of the figures that must be equal
 */
export function compareReplicas(
  history: History,
  labels: {[figure: string]: string},
): ComparedReplica[] {
  const [sample] = history
  const reference = sample.find(({replica}) => replica.server === replica.leader) ?? sample[0]
  const leaders = new Set(sample.map(({replica}) => replica.leader).filter(Boolean))
  const members = new Set([...leaders, ...reference.replica.peers.map(({name}) => name)])
  const missingServers = [...members].filter((name) => !findReport(sample, name))
  const hasNothingToCompare =
    missingServers.length > 0 &&
    sample.every(({replica}) => replica.server === reference.replica.server)

  const compare = (report: ReplicaReport): ComparedReplica => {
    const {replica, figures} = report
    const differing = listDifferingFigures(Object.keys(labels), report, reference, history)
    const problems = [
      ...(replica.leader ? [] : ['NO LEADER']),
      ...(leaders.size > 1 ? ['SEVERAL LEADERS'] : []),
      ...(differing.length > 0
        ? [`UNSYNCED: ${differing.map((name) => labels[name]).join(', ')}`]
        : []),
    ]

    const status = problems.join(', ') || (hasNothingToCompare ? NOT_CHECKED : 'IN SYNC')
    if (differing.length === 0) return {...replica, status}

    const differences = differing.map((name) => [
      name,
      differenceInPercent(figures[name], reference.figures[name]),
    ])
    return {...replica, status, differences: Object.fromEntries(differences)}
  }

  const missing = missingServers.map((name) => ({
    ...reference.replica,
    server: name,
    peers: [],
    state: undefined,
    status: 'MISSING',
  }))
  return [...sample.map(compare), ...missing].sort((a, b) => (a.server < b.server ? -1 : 1))
}

function listDifferingFigures(
  names: string[],
  report: ReplicaReport,
  reference: ReplicaReport,
  history: History,
): string[] {
  const pairs = listPairs(history, report.replica.server, reference.replica.server)
  // Figures that may be stale prove nothing against a replica that was reported as current.
  if (report.mayBeStale && pairs.some(({isCurrent}) => isCurrent)) return []

  const isUnreliableInBoth = (name: string) =>
    report.unreliableFigures.includes(name) && reference.unreliableFigures.includes(name)
  return names.filter((name) => !isUnreliableInBoth(name) && hasLastingDifference(name, pairs))
}

const findReport = (sample: Sample, server: string) =>
  sample.find(({replica}) => replica.server === server)

/** The figures of a replica and of the reference in one sample. */
type Pair = {
  replica: Figures
  reference: Figures
  /** Whether the reference reports the replica as current. */
  isCurrent: boolean
}

/** The newest pair comes first. Samples that lack one of the two servers are skipped. */
const listPairs = (history: History, server: string, referenceServer: string): Pair[] =>
  history.flatMap((sample) => {
    const report = findReport(sample, server)
    const reference = findReport(sample, referenceServer)
    if (!report || !reference) return []

    const isCurrent = reference.replica.peers.some(({name, current}) => name === server && current)
    return [{replica: report.figures, reference: reference.figures, isCurrent}]
  })

/**
 * Whether a figure differs by more than traffic explains. Servers answer at different moments, so
 * the replicas of a busy stream may never have equal figures in one sample.
 */
function hasLastingDifference(name: string, pairs: Pair[]): boolean {
  if (pairs[0]?.replica[name] === pairs[0]?.reference[name]) return false

  const replica = findRange(pairs.map((pair) => pair.replica[name]))
  const reference = findRange(pairs.map((pair) => pair.reference[name]))
  // The distance between the two ranges, which is 0 or negative if they overlap.
  const gap =
    replica.min > reference.max ? replica.min - reference.max : reference.min - replica.max

  // Sequences only grow, so a replica that keeps up reaches one that the other had before.
  if (name.endsWith('_seq')) return gap > 0

  // Traffic moves a count up and down, which explains a gap as large as both ranges together.
  const variation = replica.max - replica.min + (reference.max - reference.min)
  return gap > variation || hasFixedOffset(name, pairs)
}

function findRange(values: (Integer | undefined)[]) {
  const sorted = values.map((value) => BigInt(integerOrZero(value))).sort(compareValues)
  return {min: sorted[0] ?? 0n, max: sorted.at(-1) ?? 0n}
}

/** Fewer equal offsets may be a coincidence. */
const MIN_EQUAL_OFFSETS = 4

/** Whether a count differs by the same amount whenever both replicas have the same sequences. */
function hasFixedOffset(name: string, pairs: Pair[]): boolean {
  const offsets = pairs
    .filter(
      ({replica, reference}) =>
        replica.first_seq === reference.first_seq && replica.last_seq === reference.last_seq,
    )
    .map(({replica, reference}) => Number(replica[name]) - Number(reference[name]))
  return (
    offsets.length >= MIN_EQUAL_OFFSETS &&
    offsets.every((offset) => offset !== 0 && offset === offsets[0])
  )
}

/** For monitoring ports: a replica on a server that was not asked is not missing. */
export const markUnchecked = (group: ComparedReplica[], answered: Set<string>): ComparedReplica[] =>
  group.map((replica) =>
    answered.has(replica.server) ? replica : {...replica, status: NOT_CHECKED},
  )

/** In percent, with two decimals; 100 if the expected value is 0. */
function differenceInPercent(value: Integer = 0, expected: Integer = 0): number {
  const actual = Number(value)
  const base = Number(expected)
  return base === 0 ? 100 : Number(((100 * (actual - base)) / base).toFixed(2))
}
