import {CliError, ExitCode, NotFoundError} from '../base/errors.ts'
import type {Integer} from '../base/integers.ts'
import {delay} from '../base/timer.ts'
import {age, counted, isTime, span} from '../output/human.ts'
import type {Row} from '../output/record.ts'
import {isNotFound, type JetStreamApi, type Json} from './api.ts'
import {checkFeatures} from './requirements.ts'

export type PeerInfo = Json & {
  name: string
  current?: boolean
  offline?: boolean
  active?: Integer
  lag?: Integer
  peer?: string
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
}

export const listPeers = (cluster?: ClusterInfo | null): PeerInfo[] =>
  (Array.isArray(cluster?.replicas) ? cluster.replicas : []).filter(
    (peer) => typeof peer?.name === 'string',
  )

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

/** A replicated stream or consumer, or the meta group. */
export type RaftGroup = {
  /** `stream "ORDERS"` */
  title: string
  /** Describes the request to step down; `size` is the number of servers. */
  requesting: (leader: string, size: number) => string
  /** The API subject: `STREAM.LEADER.STEPDOWN.ORDERS`. */
  subject: string
  cluster: (timeout?: number) => Promise<ClusterInfo | null | undefined>
}

export type Placement = {cluster?: string; tags?: string[]}

const POLL_MS = 50
/** Without a leader there is no response, so the next request must not wait long. */
const RESPONSE_MS = 1000

/**
 * Makes the leader of a group step down and waits for a new leader.
 *
 * @param preferred the preferred new leader (needs server 2.11)
 * @param flag the flag that sets it, for errors
 * @param placement where the new leader should be
 * @param notice reports the request
 * @returns name of the new leader
 * @throws ApiError if the server refuses; CliError if the group is not replicated, or has no new
 *   leader in time (6)
 */
export async function stepDown(
  api: JetStreamApi,
  group: RaftGroup,
  options: {
    preferred?: string
    flag?: string
    placement?: Placement
    notice: (text: string) => void
  },
): Promise<string> {
  const {preferred, flag = '--preferred', placement = {}, notice} = options
  if (preferred) await checkFeatures(api, [{what: flag, version: '2.11.0'}])
  const cluster = await group.cluster()
  const peers = listPeers(cluster)
  if (!cluster || peers.length === 0) throw new CliError(`${group.title} is not clustered`)

  const old = cluster.leader

  notice(group.requesting(old ?? '', peers.length + 1))
  const wanted = {...placement, ...(preferred ? {preferred} : {})}
  await api.request(
    group.subject,
    Object.values(wanted).some(Boolean) ? {placement: wanted} : undefined,
  )

  const end = Date.now() + Math.max(api.timeout, 5000)
  do {
    await delay(POLL_MS)
    const now = await group.cluster(RESPONSE_MS).catch((error) => {
      if (isNotFound(error)) throw new NotFoundError(`${group.title} was deleted`)
      return undefined
    })
    if (now?.leader && now.leader !== old) return now.leader
  } while (Date.now() < end)

  throw new CliError(`${group.title} has no new leader yet`, {
    exitCode: ExitCode.Timeout,
    hint: 'the previous leader may have been re-elected; raise --timeout to wait longer',
  })
}
