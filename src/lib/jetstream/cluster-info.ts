import type {Integer} from '../base/integers.ts'
import {age, counted, isTime, span} from '../output/human.ts'
import type {Row} from '../output/record.ts'
import type {Json} from './api.ts'

export type PeerInfo = Json & {
  name: string
  current?: boolean
  offline?: boolean
  active?: Integer
  lag?: Integer
  peer?: string
  /** The peer is joining or leaving, and is not a member of the RAFT group. Since 2.15. */
  pending?: boolean
}

/** The target of a move, or of a change of the number of replicas. */
export type DesiredCluster = Json & {
  created?: string
  name?: string
  /** All target peers, including the leader. */
  replicas?: (Json & {name: string; peer?: string; offline?: boolean})[] | null
  /** What cancelling returns to. An evacuation has none, and cannot be cancelled. */
  origin?: Json & {
    replicas?: number
    placement?: (Json & {cluster?: string; tags?: string[] | null; preferred?: string}) | null
    retention?: string
  }
  /** The current step. `err` is a lasting fault. */
  status?: Json & {description?: string; type?: string; err?: string}
}

/**
 * The cluster of a stream or consumer. Without a cluster, the server only has `leader`, with its
 * own name.
 */
export type ClusterInfo = Json & {
  name?: string
  raft_group?: string
  leader?: string
  leader_since?: string
  system_account?: boolean
  traffic_account?: string
  replicas?: PeerInfo[] | null
  /** Only while replicas are moving. Since 2.15. */
  desired?: DesiredCluster | null
}

export const listPeers = (cluster?: ClusterInfo | null): PeerInfo[] =>
  (Array.isArray(cluster?.replicas) ? cluster.replicas : []).filter(
    (peer) => typeof peer?.name === 'string',
  )

const listTargets = (cluster?: ClusterInfo | null) =>
  (Array.isArray(cluster?.desired?.replicas) ? cluster.desired.replicas : []).filter(
    (peer) => typeof peer?.name === 'string',
  )

/** `n1, n2 (offline)` */
const targetNames = (cluster?: ClusterInfo | null): string =>
  listTargets(cluster)
    .map(({name, offline}) => (offline ? `${name} (offline)` : name))
    .sort()
    .join(', ')

/** `moving to n1, n2: waiting for peers to catch up`. Undefined if nothing moves. */
export function describeMove(cluster: ClusterInfo | null | undefined): string | undefined {
  if (!cluster?.desired) return undefined

  const {description, err} = cluster.desired.status ?? {}
  const targets = targetNames(cluster)
  return [targets ? `moving to ${targets}` : 'moving', description, err].filter(Boolean).join(': ')
}

/**
 * Renders the leader and the replicas; nothing without a cluster.
 *
 * @param group the label of the RAFT group
 * @param now the time of the server, in milliseconds
 */
export function clusterRows(
  cluster: ClusterInfo | null | undefined,
  group: string,
  now: number,
): Row[] {
  if (!cluster?.name) return []

  const since = isTime(cluster.leader_since) ? ` (${age(cluster.leader_since, now)})` : ''
  return [
    ['Name', cluster.name],
    [group, cluster.raft_group || undefined],
    ['Leader', cluster.leader ? `${cluster.leader}${since}` : 'none'],
    ...listPeers(cluster).map((peer): Row => ['Replica', peerState(peer)]),
  ]
}

/** `N2, outdated, OFFLINE, seen 5.00s ago` */
export function peerState(peer: PeerInfo): string {
  const {name, current, offline, lag = 0} = peer
  const words = [
    name,
    current ? 'current' : 'outdated',
    offline && 'OFFLINE',
    seen(peer),
    lag > 0 && behind(lag),
  ]
  return words.filter(Boolean).join(', ')
}

/** For a replica that was never seen, servers return the largest duration. */
const seen = ({active = 0}: PeerInfo) =>
  active > 0 && active < 1e17 ? `seen ${span(active)} ago` : 'not seen'
const behind = (lag: Integer) => `${counted(lag, 'operation')} behind`

/**
 * Renders the servers for a table: `n1*, n2, n3!`. The leader has a star, offline and outdated
 * replicas an exclamation mark.
 */
export function peerNames(cluster: ClusterInfo | null | undefined): string {
  if (!cluster?.name) return ''
  const leader = cluster.leader ? [`${cluster.leader}*`] : []
  const peers = listPeers(cluster).map(
    ({name, current, offline}) => `${name}${offline || current === false ? '!' : ''}`,
  )
  return `${[...leader, ...peers].sort().join(', ')}${cluster.leader ? '' : ' (no leader)'}`
}

/** A smaller lag, in operations, is normal for the replicas of a busy stream. */
export const MAX_LAG = 1000
/** Replicas contact their leader every second. In nanoseconds. */
const RECENTLY = 2e9

/** Describes replicas that are offline or behind: `has an offline replica: …`. */
export function replicaWarnings(cluster: ClusterInfo | null | undefined): string[] {
  if (!cluster?.name) return []
  return listPeers(cluster).flatMap((peer) => {
    const {name, current, offline, lag = 0, active = 0} = peer
    const isKeepingUp = lag < MAX_LAG && active > 0 && active < RECENTLY
    if (offline) return [`has an offline replica: ${name}, ${seen(peer)}`]
    if (isKeepingUp) return []
    if (current === false) {
      return [`has an outdated replica: ${name}, ${lag > 0 ? behind(lag) : seen(peer)}`]
    }

    return lag > 0 ? [`has a replica that lags: ${name}, ${behind(lag)}`] : []
  })
}

/** Undefined if there is a leader, or no cluster. */
export const leaderWarning = (cluster: ClusterInfo | null | undefined): string | undefined =>
  cluster?.name && !cluster.leader ? 'has no leader: nothing can be read or written' : undefined
