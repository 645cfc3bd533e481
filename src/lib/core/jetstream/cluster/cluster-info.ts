// This file describes the servers (peers) of a stream or consumer. `cluster.replicas` lists the
// followers, without the leader. During a move, which can also be a change of the number of
// replicas, servers from 2.15 on report `cluster.desired`. Its replicas are the targets: all
// servers at the end of the move. A member is a peer in the RAFT group. A `pending` peer is none:
// it has not joined yet, or has left. A peer is `offline` if the server says so, and down if it is
// offline or the leader has no contact with it.
import type {Integer} from '#core/base/integers.ts'
import {age, counted, isTime, nanoDuration} from '#core/output/human.ts'
import type {Row} from '#core/output/layout/record.ts'
import type {ClusterInfo, PeerInfo} from '../api/cluster.ts'

export const listFollowers = (cluster?: ClusterInfo | null): PeerInfo[] =>
  (Array.isArray(cluster?.replicas) ? cluster.replicas : []).filter(
    (peer) => typeof peer?.name === 'string',
  )

/** The ID in the name of a peer that has not run since the other servers started. */
export const findUnnamedPeerId = (name: string): string | undefined =>
  /^Server name unknown.*peerID: (\w+)\)$/.exec(name)?.[1]

export const listTargets = (cluster?: ClusterInfo | null) =>
  (Array.isArray(cluster?.desired?.replicas) ? cluster.desired.replicas : []).filter(
    (peer) => typeof peer?.name === 'string',
  )

/** `n1, n2 (offline)` */
export const formatTargetNames = (cluster?: ClusterInfo | null): string =>
  listTargets(cluster)
    .map(({name, offline}) => (offline ? `${name} (offline)` : name))
    .sort()
    .join(', ')

/** `moving to n1, n2: waiting for peers to catch up`. Undefined if nothing moves. */
export function describeMove(cluster: ClusterInfo | null | undefined): string | undefined {
  if (!cluster?.desired) return undefined

  const {description, err} = cluster.desired.status ?? {}
  const targets = formatTargetNames(cluster)
  return [targets ? `moving to ${targets}` : 'moving', description, err].filter(Boolean).join(': ')
}

/** After this time without contact, a peer is not just busy. */
const NO_CONTACT_LIMIT_MS = 10_000
/** About three years, which is longer than any real time without contact. */
const NEVER_SEEN_NS = 1e17

/**
 * `active` has the nanoseconds since the last contact. For a replica that was never seen, servers
 * return 0 or the largest duration.
 */
const wasSeen = ({active = 0}: PeerInfo) => active > 0 && active < NEVER_SEEN_NS
const hasLostContact = (peer: PeerInfo) =>
  wasSeen(peer) && Number(peer.active) / 1e6 >= NO_CONTACT_LIMIT_MS

function isLeaving({name}: PeerInfo, cluster: ClusterInfo): boolean {
  const targets = listTargets(cluster)
  return targets.length > 0 && !targets.some((target) => target.name === name)
}

/**
 * Whether a move explains why a peer is not up to date. Servers do not say which members are new,
 * so this holds for each target that is behind, unless it has stopped answering.
 */
export function isJoining(peer: PeerInfo, cluster: ClusterInfo): boolean {
  if (isLeaving(peer, cluster)) return false
  if (peer.pending) return true
  if (!cluster.desired || peer.offline || hasLostContact(peer)) return false
  return !peer.current || (peer.lag ?? 0) > 0
}

/** Whether a peer is only out of date because it joins, or has left and is still `pending`. */
export const isInTransition = (peer: PeerInfo, cluster: ClusterInfo): boolean =>
  Boolean(peer.pending) || isJoining(peer, cluster)

/** Why a move cannot go on. Its age alone says nothing, because copying can take hours. */
function findObstacle(cluster: ClusterInfo, now: number): string | undefined {
  const {status, created} = cluster.desired ?? {}
  if (status?.err) return status.err

  const peers = listFollowers(cluster).filter((peer) => !isLeaving(peer, cluster))
  const offline = [...listTargets(cluster), ...peers].find((peer) => peer.offline)
  if (offline) return `${offline.name} is offline`

  // Each move begins with peers that were never seen, and waits briefly for a quorum.
  const mayHaveJustBegun = !isTime(created) || now - Date.parse(created) < NO_CONTACT_LIMIT_MS
  if (mayHaveJustBegun) return undefined
  if (status?.type === 'quorum' || status?.type === 'unavailable') {
    return status.description || status.type
  }

  // Only the leader is in contact with the peers. By now, it should have seen every member.
  if (!cluster.leader) return undefined
  const isUnseenMember = (peer: PeerInfo) => !peer.pending && !wasSeen(peer)
  const unreachable = peers.find((peer) => hasLostContact(peer) || isUnseenMember(peer))
  return unreachable && `${unreachable.name} does not answer`
}

/**
 * `is stuck moving to n1, n2: n2 is offline`. Undefined if nothing moves, or the move goes on.
 *
 * @param now the time of the server, in milliseconds
 */
export function stuckMoveWarning(
  cluster: ClusterInfo | null | undefined,
  now: number,
): string | undefined {
  const obstacle = cluster?.desired && findObstacle(cluster, now)
  if (!obstacle) return undefined

  const targets = listTargets(cluster).map(({name}) => name)
  const where = targets.length > 0 ? ` to ${targets.sort().join(', ')}` : ''
  return `is stuck moving${where}: ${obstacle}`
}

/** Whether replicas are moving, and nothing holds them up. */
export const isMoveProgressing = (cluster: ClusterInfo | null | undefined, now: number): boolean =>
  Boolean(cluster?.desired) && !stuckMoveWarning(cluster, now)

/**
 * Renders the leader and the replicas; nothing without a cluster.
 *
 * @param groupLabel the label of the row with the RAFT group
 * @param now the time of the server, in milliseconds
 */
export function clusterRows(
  cluster: ClusterInfo | null | undefined,
  groupLabel: string,
  now: number,
): Row[] {
  if (!cluster?.name) return []

  const since = isTime(cluster.leader_since) ? ` (${age(cluster.leader_since, now)})` : ''
  return [
    ['Name', cluster.name],
    [groupLabel, cluster.raft_group || undefined],
    ['Leader', cluster.leader ? `${cluster.leader}${since}` : 'none'],
    ...listFollowers(cluster).map((peer): Row => ['Replica', describeReplica(peer, cluster)]),
  ]
}

/** Like `describePeerState`, but says if a move makes the peer join, catch up or leave. */
function describeReplica(peer: PeerInfo, cluster: ClusterInfo): string {
  const leaves = isLeaving(peer, cluster)
  if (!isInTransition(peer, cluster)) {
    return `${describePeerState(peer)}${leaves ? ', leaving' : ''}`
  }

  const {name, pending, offline, lag = 0} = peer
  const transition = leaves ? 'leaving' : 'joining'
  const words = [
    name,
    pending ? `${transition} (pending)` : 'catching up',
    offline && 'OFFLINE',
    wasSeen(peer) && describeContact(peer),
    lag > 0 && describeLag(lag),
  ]
  return words.filter(Boolean).join(', ')
}

/** `N2, outdated, OFFLINE, seen 5.00s ago` */
export function describePeerState(peer: PeerInfo): string {
  const {name, current, offline, lag = 0} = peer
  const words = [
    name,
    current ? 'current' : 'outdated',
    offline && 'OFFLINE',
    describeContact(peer),
    lag > 0 && describeLag(lag),
  ]
  return words.filter(Boolean).join(', ')
}

const describeContact = (peer: PeerInfo) =>
  wasSeen(peer) ? `seen ${nanoDuration(peer.active ?? 0)} ago` : 'not seen'
const describeLag = (lag: Integer) => `${counted(lag, 'operation')} behind`

/**
 * Renders the servers for a table: `n1*, n2, n3!`. The leader has a star, offline and outdated
 * replicas an exclamation mark, and joining ones a plus sign.
 *
 * @param now the time of the server, in milliseconds
 */
export function formatPeerNames(cluster: ClusterInfo | null | undefined, now = Date.now()): string {
  if (!cluster?.name) return ''
  const leader = cluster.leader ? [`${cluster.leader}*`] : []
  const peers = listFollowers(cluster).map((peer) => `${peer.name}${getPeerSymbol(peer, cluster)}`)
  const names = `${[...leader, ...peers].sort().join(', ')}${cluster.leader ? '' : ' (no leader)'}`
  if (!cluster.desired) return names
  return `${names} (${stuckMoveWarning(cluster, now) ? 'stuck moving' : 'moving'})`
}

function getPeerSymbol(peer: PeerInfo, cluster: ClusterInfo): string {
  if (peer.offline) return '!'
  if (isJoining(peer, cluster)) return '+'
  return peer.current === false ? '!' : ''
}

/** A smaller lag, in operations, is normal for the replicas of a busy stream. */
export const MAX_LAG = 1000
/** Replicas contact their leader every second. In nanoseconds. */
const RECENT_CONTACT_NS = 2e9

/** The peers that are down. Servers take minutes to report a killed one as offline. */
export function listDownPeers(cluster: ClusterInfo | null | undefined): PeerInfo[] {
  const {leader, leader_since: since, desired} = cluster ?? {}
  // A leader that was elected after a member failed has never seen it. So an unseen member is down
  // if the leader has had time to see it, and no move can have just added it.
  const hasLedLongEnough =
    !desired && isTime(since) && Date.now() - Date.parse(since) >= NO_CONTACT_LIMIT_MS
  const seemsDown = (peer: PeerInfo) =>
    hasLostContact(peer) || (hasLedLongEnough && !peer.current && !wasSeen(peer))
  return listFollowers(cluster).filter(
    (peer) => peer.offline || (leader && !peer.pending && seemsDown(peer)),
  )
}

/** `n2, n3 are down` */
export const describeDown = (servers: string[]): string =>
  `${servers.join(', ')} ${servers.length > 1 ? 'are' : 'is'} down`

/** Whether members are down, and the others are just enough for a quorum. */
export function isOneFailureAway(cluster: ClusterInfo | null | undefined): boolean {
  const size = 1 + listFollowers(cluster).filter(({pending}) => !pending).length
  const down = listDownPeers(cluster).filter(({pending}) => !pending).length
  const quorum = Math.floor(size / 2) + 1
  return Boolean(cluster?.leader) && down > 0 && size - down === quorum
}

/** Describes replicas that are offline or behind: `has an offline replica: …`. */
export function replicaWarnings(cluster: ClusterInfo | null | undefined): string[] {
  if (!cluster?.name) return []
  const down = listDownPeers(cluster)
  return listFollowers(cluster).flatMap((peer) => {
    const {current, lag = 0, active = 0} = peer
    const name = findUnnamedPeerId(peer.name) ?? peer.name
    const isKeepingUp = lag < MAX_LAG && active > 0 && active < RECENT_CONTACT_NS
    if (down.includes(peer)) return [`has an offline replica: ${name}, ${describeContact(peer)}`]
    if (isKeepingUp || isInTransition(peer, cluster)) return []
    if (current === false) {
      return [
        `has an outdated replica: ${name}, ${lag > 0 ? describeLag(lag) : describeContact(peer)}`,
      ]
    }

    return lag > 0 ? [`has a replica that lags: ${name}, ${describeLag(lag)}`] : []
  })
}

/** Undefined if there is a leader, or no cluster. */
export const leaderWarning = (cluster: ClusterInfo | null | undefined): string | undefined =>
  cluster?.name && !cluster.leader ? 'has no leader: nothing can be read or written' : undefined
