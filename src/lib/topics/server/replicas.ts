// Each server that stores a stream or consumer has a replica of it. In a cluster, these servers
// form a Raft group, which elects a leader.

import {type Integer, integerOrZero} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import type {Servers} from '#core/system-api/servers.ts'

/** Counts and sequences of a replica by their names, such as `messages` or `last_seq`. */
export type Figures = {[figure: string]: Integer}

export type Replica = {
  /** The JetStream domain, if the server has one. */
  domain?: string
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
  state?: Figures
}

/** What a server reports about one of its replicas. */
export type ReplicaReport<R extends Replica = Replica> = {
  replica: R
  /**
   * The JetStream domain, or the id of a server outside a cluster. Streams with the same name in
   * different scopes are not replicas of each other.
   */
  scope: string
  /** The figures that are compared. Those that are shown are in `replica.state`. */
  figures: Figures
  /**
   * The names of figures that can differ although the replica is in sync. A comparison of two
   * replicas skips a figure if both of them list it.
   */
  unreliableFigures: string[]
  /** Whether the server may report old figures for a replica that is up to date. */
  mayBeStale?: boolean
}

// These are models of the parts of a JSZ response, for `fitToModel`.
const PEER = {name: '', current: false, offline: false}
const GROUP = {name: '', leader: '', raft_group: '', replicas: [PEER]}
const SEQUENCES = integerFields('stream_seq', 'consumer_seq')
const CONSUMER = {name: '', cluster: GROUP, delivered: SEQUENCES, ack_floor: SEQUENCES}
const STREAM = {
  name: '',
  cluster: GROUP,
  stream_raft_group: '',
  consumer_raft_groups: [{name: '', raft_group: ''}],
  state: integerFields('first_seq', 'last_seq', 'num_deleted'),
  consumer_detail: [CONSUMER],
}
const ACCOUNT = {name: '', id: '', stream_detail: [STREAM]}

/** Options of JSZ that return all replicas. */
export const ALL_REPLICAS = {accounts: true, streams: true, consumer: true, raft: true}

const hasGroup = ({cluster, stream_raft_group}: typeof STREAM): boolean =>
  Boolean(stream_raft_group || cluster.raft_group) || cluster.replicas.length > 0

const listStreams = ({server, data}: ServerResponse) =>
  fitToModel(data.account_details, [ACCOUNT]).flatMap(
    ({name: account, id: account_id, stream_detail}) =>
      stream_detail.map((stream) => ({
        stream,
        scope: data.meta_cluster || hasGroup(stream) ? server.domain : server.id,
        location: {
          domain: server.domain || undefined,
          account,
          account_id,
          stream: stream.name,
          server: server.name,
        },
      })),
  )

/** A server outside a cluster has no groups, and leads all its streams. */
const readGroup = ({name, leader, replicas}: typeof GROUP, server: string) => ({
  leader: name ? leader : server,
  peers: replicas.map((replica) => pickModelFields(replica, PEER)),
})

const readFigures = (state: {[figure: string]: unknown}, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, integerOrZero(state[name])]))

export const streamReplicas = (answer: ServerResponse): ReplicaReport[] =>
  listStreams(answer).map(({stream, scope, location}) => {
    const state = {
      ...readFigures(stream.state, 'messages', 'bytes', 'num_subjects', 'num_deleted'),
      ...readFigures(stream.state, 'consumer_count', 'first_seq', 'last_seq'),
    }
    const replica = {
      ...location,
      raft_group: stream.stream_raft_group || stream.cluster.raft_group,
      ...readGroup(stream.cluster, location.server),
      state,
    }
    const figures = {...state, consumer_count: countSharedConsumers(stream, location.server)}
    // A stream that never had a message begins at 0 or 1, depending on restarts.
    return {
      replica,
      scope,
      figures,
      unreliableFigures: stream.state.last_seq === 0 ? ['first_seq'] : [],
    }
  })

/**
 * Counts the consumers that have at least as many replicas as their stream. Those with fewer, like
 * those of watchers and mirrors, are only on some servers.
 */
function countSharedConsumers({cluster, consumer_detail}: typeof STREAM, server: string): number {
  const countOthers = ({replicas}: typeof GROUP) =>
    replicas.filter(({name}) => name !== server).length
  return consumer_detail.filter((consumer) => countOthers(consumer.cluster) >= countOthers(cluster))
    .length
}

/** The consumers in a JSZ response, with the first and last sequence of their streams. */
export const consumerReplicas = (
  answer: ServerResponse,
): ReplicaReport<Replica & {stream_leader: string}>[] =>
  listStreams(answer).flatMap(({stream, scope, location}) =>
    stream.consumer_detail.map((consumer) => {
      const figures = {
        delivered_stream_seq: consumer.delivered.stream_seq,
        delivered_consumer_seq: consumer.delivered.consumer_seq,
        ack_floor_stream_seq: consumer.ack_floor.stream_seq,
        ack_floor_consumer_seq: consumer.ack_floor.consumer_seq,
      }
      const replica = {
        ...location,
        consumer: consumer.name,
        raft_group:
          stream.consumer_raft_groups.find(({name}) => name === consumer.name)?.raft_group ||
          consumer.cluster.raft_group,
        ...readGroup(consumer.cluster, location.server),
        stream_leader: readGroup(stream.cluster, location.server).leader,
        state: {
          ...figures,
          ...readFigures(
            consumer,
            'num_ack_pending',
            'num_redelivered',
            'num_waiting',
            'num_pending',
          ),
          ...readFigures(stream.state, 'first_seq', 'last_seq'),
        },
      }
      // A follower on server 2.9 reports the position that it had when it started or last led.
      const mayBeStale =
        replica.leader !== location.server &&
        !serverHas(answer.server.ver, 'followersReportPosition')
      const unreliableFigures = listUnreliableFigures(consumer, stream)
      return {replica, scope, figures, unreliableFigures, mayBeStale}
    }),
  )

/**
 * Only the leader moves a consumer past purged messages, and each server may choose the start of a
 * new consumer itself. The consumer sequences still show a replica that has missed something.
 */
function listUnreliableFigures({delivered}: typeof CONSUMER, {state}: typeof STREAM): string[] {
  const mayBePurged = state.first_seq > 1 || state.num_deleted > 0
  if (mayBePurged) return ['delivered_stream_seq', 'ack_floor_stream_seq']
  return delivered.consumer_seq === 0 ? ['delivered_stream_seq'] : []
}

/** An empty name matches everything, so a problem of the whole server has no names at all. */
const PROBLEM = textFields('account', 'stream', 'consumer', 'error')
const HEALTH = {error: '', errors: [PROBLEM]}

/**
 * Requests the health of all servers. Returns that of a replica: `ok`, its problems and those of
 * its server, or `unknown`.
 */
export async function readHealth(servers: Servers): Promise<(replica: Replica) => string> {
  const healthByServer = new Map<string, typeof HEALTH>()
  await servers.ask({kind: 'HEALTHZ', options: {details: true}}, ({server, data}) => {
    healthByServer.set(server.name, fitToModel(data, HEALTH))
  })

  return ({server, account, stream, consumer = ''}) => {
    const health = healthByServer.get(server)
    if (!health) return 'unknown'

    const problems = health.errors.filter(
      (problem) =>
        ['', account].includes(problem.account) &&
        ['', stream].includes(problem.stream) &&
        ['', consumer].includes(problem.consumer),
    )

    // Servers before 2.11 only report their first problem.
    return [...problems.map(({error}) => error), health.error].filter(Boolean).join(', ') || 'ok'
  }
}
