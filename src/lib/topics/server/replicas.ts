import {type Integer, readInteger} from '../../core/base/integers.ts'
import type {Answer} from '../../core/system-api/answer.ts'
import {conform, integers, pick, texts} from '../../core/system-api/conform.ts'
import type {Servers} from '../../core/system-api/servers.ts'

export type Replica = {
  account: string
  account_id: string
  stream: string
  consumer?: string
  raft_group: string
  server: string
  /** The leader according to this server; '' without a leader. */
  leader: string
  /** The other servers of the group, according to this one. */
  peers: {name: string; current: boolean; offline: boolean}[]
  /** Undefined for a missing replica. */
  state?: {[figure: string]: Integer}
}

export type Compared = Replica & {
  /** `IN SYNC`, or the problems. */
  status: string
  health?: string
  /** Differences from the leader, in percent. */
  differences?: {[figure: string]: number}
}

export const isInSync = ({status, health = 'ok'}: Compared) =>
  status === 'IN SYNC' && health === 'ok'

/**
 * Compares the replicas of each stream or consumer with that of the leader. Without a leader, the
 * first replica is used.
 *
 * @param figures those that must be equal, with their labels
 */
export function compareReplicas(
  replicas: Replica[],
  figures: {[figure: string]: string},
): Compared[][] {
  const groups = new Map<string, Group>()
  for (const replica of replicas) {
    const {account, stream, consumer, raft_group} = replica
    const key = JSON.stringify([account, stream, consumer, raft_group])
    const group = groups.get(key)
    if (group) group.push(replica)
    else groups.set(key, [replica])
  }

  return [...groups]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, group]) => compareGroup(group, figures))
}

type Group = [Replica, ...Replica[]]

function compareGroup(group: Group, figures: {[figure: string]: string}): Compared[] {
  const model = group.find(({server, leader}) => server === leader) ?? group[0]
  const leaders = new Set(group.map(({leader}) => leader).filter(Boolean))
  const compare = (replica: Replica): Compared => {
    const {leader, state} = replica
    const differing = Object.keys(figures).filter(
      (figure) => state?.[figure] !== model.state?.[figure],
    )

    const problems = [
      ...(leader ? [] : ['NO LEADER']),
      ...(leaders.size > 1 ? ['SEVERAL LEADERS'] : []),
      ...(differing.length > 0
        ? [`UNSYNCED: ${differing.map((figure) => figures[figure]).join(', ')}`]
        : []),
    ]

    const status = problems.join(', ') || 'IN SYNC'
    if (differing.length === 0) return {...replica, status}

    const differences = differing.map((figure) => [
      figure,
      difference(state?.[figure], model.state?.[figure]),
    ])
    return {...replica, status, differences: Object.fromEntries(differences)}
  }

  const missing = model.peers
    .filter(({name}) => !group.some(({server}) => server === name))
    .map(({name}) => ({...model, server: name, peers: [], state: undefined, status: 'MISSING'}))
  return [...group.map(compare), ...missing].sort((a, b) => (a.server < b.server ? -1 : 1))
}

export const NOT_CHECKED = 'NOT CHECKED'

/**
 * For monitoring ports: a replica on a server that was not asked is not missing, and one that was
 * compared with no other is not known to be in sync.
 */
export function markUnchecked(group: Compared[], answered: Set<string>): Compared[] {
  const seen = group.filter(({server}) => answered.has(server))
  const isAlone = seen.length === 1 && group.length > 1
  return group.map((replica) => {
    const isUnchecked = !seen.includes(replica) || (isAlone && replica.status === 'IN SYNC')
    return isUnchecked ? {...replica, status: NOT_CHECKED} : replica
  })
}

/** In percent, with two decimals; 100 if the expected value is 0. */
function difference(value: Integer = 0, expected: Integer = 0): number {
  const own = Number(value)
  const other = Number(expected)
  return other === 0 ? 100 : Number(((100 * (own - other)) / other).toFixed(2))
}

const PEER = {name: '', current: false, offline: false}
const GROUP = {name: '', leader: '', raft_group: '', replicas: [PEER]}
const SEQUENCES = integers('stream_seq', 'consumer_seq')
const STREAM = {
  name: '',
  cluster: GROUP,
  stream_raft_group: '',
  consumer_raft_groups: [{name: '', raft_group: ''}],
  state: {},
  consumer_detail: [{name: '', cluster: GROUP, delivered: SEQUENCES, ack_floor: SEQUENCES}],
}
const ACCOUNT = {name: '', id: '', stream_detail: [STREAM]}

/** Options of JSZ that return all replicas. */
export const ALL_REPLICAS = {accounts: true, streams: true, consumer: true, raft: true}

const streamsIn = ({server, data}: Answer) =>
  conform(data.account_details, [ACCOUNT]).flatMap(
    ({name: account, id: account_id, stream_detail}) =>
      stream_detail.map((stream) => ({
        stream,
        place: {account, account_id, stream: stream.name, server: server.name},
      })),
  )

/** A server outside a cluster has no groups, and leads all its streams. */
const readGroup = ({name, leader, replicas}: typeof GROUP, server: string) => ({
  leader: name ? leader : server,
  peers: replicas.map((replica) => pick(replica, PEER)),
})

const readFigures = (state: {[figure: string]: unknown}, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, readInteger(state[name])]))

export const streamReplicas = (answer: Answer): Replica[] =>
  streamsIn(answer).map(({stream: {cluster, state, stream_raft_group}, place}) => ({
    ...place,
    raft_group: stream_raft_group || cluster.raft_group,
    ...readGroup(cluster, place.server),
    state: {
      ...readFigures(state, 'messages', 'bytes', 'num_subjects', 'num_deleted', 'consumer_count'),
      ...readFigures(state, 'first_seq', 'last_seq'),
    },
  }))

/** The consumers in a JSZ response, with the first and last sequence of their streams. */
export const consumerReplicas = (answer: Answer): (Replica & {stream_leader: string})[] =>
  streamsIn(answer).flatMap(({stream, place}) =>
    stream.consumer_detail.map((consumer) => ({
      ...place,
      consumer: consumer.name,
      raft_group:
        stream.consumer_raft_groups.find(({name}) => name === consumer.name)?.raft_group ||
        consumer.cluster.raft_group,
      ...readGroup(consumer.cluster, place.server),
      stream_leader: readGroup(stream.cluster, place.server).leader,
      state: {
        delivered_stream_seq: consumer.delivered.stream_seq,
        delivered_consumer_seq: consumer.delivered.consumer_seq,
        ack_floor_stream_seq: consumer.ack_floor.stream_seq,
        ack_floor_consumer_seq: consumer.ack_floor.consumer_seq,
        ...readFigures(
          consumer,
          'num_ack_pending',
          'num_redelivered',
          'num_waiting',
          'num_pending',
        ),
        ...readFigures(stream.state, 'first_seq', 'last_seq'),
      },
    })),
  )

/** A problem of the whole server has no names. */
const PROBLEM = texts('account', 'stream', 'consumer', 'error')
const HEALTH = {error: '', errors: [PROBLEM]}

/**
 * Requests the health of all servers. Returns that of a replica: `ok`, its problems and those of
 * its server, or `unknown`.
 */
export async function readHealth(servers: Servers): Promise<(replica: Replica) => string> {
  const known = new Map<string, typeof HEALTH>()
  await servers.ask({kind: 'HEALTHZ', options: {details: true}}, ({server, data}) => {
    known.set(server.name, conform(data, HEALTH))
  })

  return ({server, account, stream, consumer = ''}) => {
    const health = known.get(server)
    if (!health) return 'unknown'

    const own = health.errors.filter(
      (problem) =>
        ['', account].includes(problem.account) &&
        ['', stream].includes(problem.stream) &&
        ['', consumer].includes(problem.consumer),
    )

    // Servers before 2.11 only report their first problem.
    return [...own.map(({error}) => error), health.error].filter(Boolean).join(', ') || 'ok'
  }
}
