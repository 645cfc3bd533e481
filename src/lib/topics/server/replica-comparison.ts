import {compareValues, type Integer, integerOrZero} from '#core/base/integers.ts'
import type {Figures, Replica, ReplicaReport} from './replicas.ts'

export type Compared = Replica & {
  /** `IN SYNC`, or the problems. */
  status: string
  health?: string
  /** Differences from the leader, in percent. */
  differences?: {[figure: string]: number}
}

export const NOT_CHECKED = 'NOT CHECKED'

export const isInSync = ({status, health = 'ok'}: Compared) =>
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
 * Compares the replicas in the newest sample with that of the leader. Without a leader, the first
 * replica is used. Differences that the earlier samples explain do not count.
 *
 * @param labels of the figures that must be equal
 */
export function compareReplicas(history: History, labels: {[figure: string]: string}): Compared[] {
  const [sample] = history
  const model = sample.find(({replica}) => replica.server === replica.leader) ?? sample[0]
  const leaders = new Set(sample.map(({replica}) => replica.leader).filter(Boolean))
  const members = new Set([...leaders, ...model.replica.peers.map(({name}) => name)])
  const absent = [...members].filter((name) => !findReport(sample, name))
  const isAlone =
    absent.length > 0 && sample.every(({replica}) => replica.server === model.replica.server)

  const compare = ({replica, figures, irrelevant, mayBeStale}: ReplicaReport): Compared => {
    const pairs = listPairs(history, replica.server, model.replica.server)
    const isConfirmed = mayBeStale && pairs.some(({isCurrent}) => isCurrent)
    const differing = Object.keys(labels)
      .filter((name) => !irrelevant.includes(name) || !model.irrelevant.includes(name))
      .filter((name) => !isConfirmed && isLasting(name, pairs))

    const problems = [
      ...(replica.leader ? [] : ['NO LEADER']),
      ...(leaders.size > 1 ? ['SEVERAL LEADERS'] : []),
      ...(differing.length > 0
        ? [`UNSYNCED: ${differing.map((name) => labels[name]).join(', ')}`]
        : []),
    ]

    const status = problems.join(', ') || (isAlone ? NOT_CHECKED : 'IN SYNC')
    if (differing.length === 0) return {...replica, status}

    const differences = differing.map((name) => [
      name,
      difference(figures[name], model.figures[name]),
    ])
    return {...replica, status, differences: Object.fromEntries(differences)}
  }

  const missing = absent.map((name) => ({
    ...model.replica,
    server: name,
    peers: [],
    state: undefined,
    status: 'MISSING',
  }))
  return [...sample.map(compare), ...missing].sort((a, b) => (a.server < b.server ? -1 : 1))
}

const findReport = (sample: Sample, server: string) =>
  sample.find(({replica}) => replica.server === server)

/** A replica and its leader in one sample. */
type Pair = {
  own: Figures
  leading: Figures
  /** According to the leader. */
  isCurrent: boolean
}

const listPairs = (history: History, server: string, leader: string): Pair[] =>
  history.flatMap((sample) => {
    const own = findReport(sample, server)
    const leading = findReport(sample, leader)
    if (!own || !leading) return []

    const isCurrent = leading.replica.peers.some(({name, current}) => name === server && current)
    return [{own: own.figures, leading: leading.figures, isCurrent}]
  })

/**
 * Whether a figure differs by more than traffic explains. Servers answer at different moments, so
 * the replicas of a busy stream may never have equal figures in one sample.
 */
function isLasting(name: string, pairs: Pair[]): boolean {
  if (pairs[0]?.own[name] === pairs[0]?.leading[name]) return false

  const own = findRange(pairs.map((pair) => pair.own[name]))
  const leading = findRange(pairs.map((pair) => pair.leading[name]))
  const gap = own.min > leading.max ? own.min - leading.max : leading.min - own.max

  // Sequences only grow, so a replica that keeps up reaches one that the other had before.
  if (name.endsWith('_seq')) return gap > 0

  const variation = own.max - own.min + (leading.max - leading.min)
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
      ({own, leading}) => own.first_seq === leading.first_seq && own.last_seq === leading.last_seq,
    )
    .map(({own, leading}) => Number(own[name]) - Number(leading[name]))
  return (
    offsets.length >= MIN_EQUAL_OFFSETS &&
    offsets.every((offset) => offset !== 0 && offset === offsets[0])
  )
}

/** For monitoring ports: a replica on a server that was not asked is not missing. */
export const markUnchecked = (group: Compared[], answered: Set<string>): Compared[] =>
  group.map((replica) =>
    answered.has(replica.server) ? replica : {...replica, status: NOT_CHECKED},
  )

/** In percent, with two decimals; 100 if the expected value is 0. */
function difference(value: Integer = 0, expected: Integer = 0): number {
  const own = Number(value)
  const other = Number(expected)
  return other === 0 ? 100 : Number(((100 * (own - other)) / other).toFixed(2))
}
