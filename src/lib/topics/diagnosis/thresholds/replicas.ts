// The servers that keep a stream or consumer form a RAFT group: a leader and its followers. During
// a move or a change of the number of replicas, `cluster.desired` lists the target servers. A
// `pending` peer is joining or leaving, and is not a member of the group.

import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import type {ClusterInfo} from '#core/jetstream/api/cluster.ts'
import {type Listing, listUnreachable} from '#core/jetstream/api/pages.ts'
import {
  describeDown,
  describeMove,
  isJoining,
  leaderWarning,
  listFollowers,
  listTargets,
  stuckMoveWarning,
} from '#core/jetstream/cluster/cluster-info.ts'
import {counted, serverClock} from '#core/output/human.ts'
import {
  type CheckStatus,
  type CheckVerdict,
  checkFollowers,
  criticalUnless,
  expectCount,
  formatNames,
  isOver,
  readFollower,
} from './status.ts'

type Replicated = {config?: {num_replicas?: number}; cluster?: ClusterInfo | null; ts?: string}

/** The time is in milliseconds. */
type PeerThresholds = {
  'peer-expect'?: Integer
  'peer-lag-critical'?: Integer
  'peer-seen-critical'?: number
}

/** A replica that its leader has not seen for this long (ms) is down, unless a flag says otherwise. */
export const REPLICA_SILENCE_MS = 5000

/**
 * Servers take minutes to mark a replica as offline that was killed or hangs.
 *
 * @param silence replaces `REPLICA_SILENCE_MS`. If it is given, the `offline` mark is ignored.
 */
export function listDownReplicas(cluster: Replicated['cluster'], silence?: number) {
  return listFollowers(cluster).filter((peer) => {
    if (peer.pending) return false
    const isSilent = isOver(readFollower(peer).silence, silence ?? REPLICA_SILENCE_MS)
    return isSilent || (peer.offline && silence === undefined)
  })
}

/**
 * Whether a group may be healthy a moment later. A step-down leaves it without a leader, and
 * `active` is 0 for a replica that was never seen, but also for one that has just answered.
 */
export const isUnsettled = ({cluster}: Replicated): boolean =>
  Boolean(leaderWarning(cluster)) ||
  listFollowers(cluster).some(({active, offline, pending}) => active === 0 && !offline && !pending)

/**
 * Whether a group has fewer servers than configured, and is not moving. Before 2.15, this is also
 * true for a moment while replicas are added.
 */
export function lacksReplicas({config, cluster}: Replicated): boolean {
  const others = listFollowers(cluster).length
  // A server that has started without its cluster does not know the group yet.
  const isKnown = Boolean(cluster?.leader && (cluster.raft_group || others > 0))
  return isKnown && !cluster?.desired && others + 1 < (config?.num_replicas ?? 1)
}

/**
 * Whether a listing is worth reading again, because a stream may be healthy a moment later. One
 * with unreachable streams is not: servers take seconds for it, and it raises an alert anyway.
 */
export const hasUnsettled = (listing: Listing<Replicated>): boolean =>
  listUnreachable(listing).length === 0 &&
  listing.items.some((item) => isUnsettled(item) || lacksReplicas(item))

/** Reads a second time if the first answer would raise an alert that may be false. */
export const readSettled = <T>(read: () => Promise<T>, isDoubtful: (value: T) => boolean) =>
  poll(read, {timeout: 0, minAttempts: 2, interval: 300, until: (value) => !isDoubtful(value)})

/** Checks that a stream or consumer can work at all. A leader notices a lost quorum only later. */
export function checkLeader({cluster}: Replicated, silence?: number): CheckVerdict {
  const fail = (text: string) => ({statuses: [criticalUnless(false, text)], measures: []})
  if (cluster?.name && !cluster.leader) return fail('there is no leader')

  // Right after its election, a leader has not seen anybody yet.
  const down = listDownReplicas(cluster, silence)
  const wasAnySeen = down.some((peer) => readFollower(peer).silence < Infinity)
  const size = 1 + listFollowers(cluster).filter(({pending}) => !pending).length
  if (!wasAnySeen || down.length < size / 2) return {statuses: [], measures: []}
  return fail(`there is no quorum: ${describeDown(down.map(({name}) => name))}`)
}

/** Compares the replicas of a stream or consumer with thresholds. */
export function checkPeers(
  kind: 'stream' | 'consumer',
  {cluster}: Replicated,
  thresholds: PeerThresholds,
): CheckVerdict {
  const {
    'peer-expect': expected,
    'peer-lag-critical': lag,
    'peer-seen-critical': silence,
  } = thresholds
  if (!expected && !lag && !silence) return {statuses: [], measures: []}
  if (!cluster?.name) {
    return {statuses: [criticalUnless(false, `the ${kind} is not clustered`)], measures: []}
  }

  const members = listFollowers(cluster).filter(({pending}) => !pending)
  const size = members.length + (cluster.leader ? 1 : 0)
  const downReplicas = listDownReplicas(cluster, silence)
  // With `peer-expect`, each member that is down is critical. Only a leader knows who is down.
  const expectedButDown = members.filter(
    (peer) => expected && cluster.leader && (peer.offline || downReplicas.includes(peer)),
  )
  const lagCheck = checkLag(cluster, lag)
  const silenceCheck = checkFollowers('replica', members.map(readFollower), {silence})

  return {
    statuses: [
      // The right number of peers is not reported as OK while one of them is down.
      ...(expected && (expectedButDown.length === 0 || size !== expected)
        ? [expectCount(size, 'peer', expected, expected)]
        : []),
      ...expectedButDown.map(({name}) => criticalUnless(false, `${name} is down`)),
      ...lagCheck.statuses,
      ...silenceCheck.statuses,
    ],
    measures: [
      {
        name: 'peers',
        value: size,
        warn: expected,
        critical: expected,
        help: `Servers that keep the ${kind}`,
      },
      {
        name: 'peer_lagged',
        value: lagCheck.lagged,
        help: 'Replicas that are too many operations behind',
      },
      {
        name: 'peer_inactive',
        value: silenceCheck.inactive,
        help: 'Replicas that were not seen for too long',
      },
    ],
  }
}

/**
 * Servers report no lag, or a small one, for a replica that has not answered its leader yet,
 * although it may have no data at all. Such a replica counts as behind.
 */
function checkLag(cluster: ClusterInfo, limit: Integer | undefined) {
  if (!limit) return {statuses: [], lagged: 0}

  const peers = listFollowers(cluster)
  const {statuses, lagged} = checkFollowers('replica', peers.map(readFollower), {lag: limit})
  const problems = statuses.filter(({level}) => level !== 'ok')
  // These peers are below the limit, but are still joining or have not answered yet.
  const unheard = peers
    .filter((peer) => (peer.lag ?? 0) < limit)
    .filter((peer) => (peer.pending ? isJoining(peer, cluster) : peer.active === 0))
  const unlistedTargets = listTargets(cluster).filter(
    ({name}) => name !== cluster.leader && !peers.some((peer) => peer.name === name),
  )
  const withUnknownLag = [...unheard, ...unlistedTargets].map(({name}) => name)

  if (cluster.leader && withUnknownLag.length > 0) {
    const text = `${counted(withUnknownLag.length, 'replica')} with an unknown lag: ${formatNames(withUnknownLag)}`
    return {
      statuses: [...problems, criticalUnless(false, text)],
      lagged: lagged + withUnknownLag.length,
    }
  }

  // A new replica is reported as current between joining the group and asking for the messages.
  if (cluster.desired && problems.length === 0) {
    const text = 'replicas may be behind until the move has ended'
    return {statuses: [{level: 'warning', text} satisfies CheckStatus], lagged}
  }

  return {statuses, lagged}
}

/** Shows a move of replicas, and warns if it is stuck. */
export function judgeMoveProgress(info: Replicated): CheckVerdict {
  const stuck = stuckMoveWarning(info.cluster, serverClock(info))
  if (stuck) return {statuses: [{level: 'warning', text: stuck}], measures: []}

  const move = describeMove(info.cluster)
  return {statuses: move ? [criticalUnless(true, move)] : [], measures: []}
}
