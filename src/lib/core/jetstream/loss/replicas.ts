import {CliError} from '#core/base/errors.ts'
import {poll, retry} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {shortList} from '#core/output/human.ts'
import {ELECTION_MS, type JetStreamApi} from '../api/api.ts'
import {isNotFound, isOffline, isTemporary, isUnreachable} from '../api/api-error.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {listReachableConsumers} from '../api/consumers.ts'
import {type Forecast, toForecast} from '../api/destructive/announcement.ts'
import {addLosses, type Loss, lossOfAtMost, NO_LOSS} from '../api/destructive/loss.ts'
import {infoFromAnyReplica, isFromLeader, type LeaderInfo, type StreamInfo} from '../api/streams.ts'
import {listFollowers} from '../cluster/cluster-info.ts'
import {toServerHash} from '../cluster/hash.ts'
import {listServers} from '../cluster/move/peers.ts'
import {estimateMove} from './retention.ts'

const RETRY_UNTIL_ELECTED = {timeout: ELECTION_MS + 4000, interval: 100}
const FIRST_TIMEOUT_MS = 2000
const POLL_UNTIL_CURRENT = {timeout: 1000, interval: 100}
/** An empty new replica is reported as `current` for less than this. */
const CONFIRM_MS = 1000
/** Followers answer their leader this often. */
const HEARTBEAT_MS = 1000

const UNCHECKED_MOVE: Loss = {
  ...NO_LOSS,
  unchecked: 'whether this deletes messages that consumers gave up on',
}

export type ReplicaForecast = Forecast & {
  /** Whether no other server is known to have all messages. */
  isOnlyCopy: boolean
  /** Undefined if the stream cannot be read. */
  info?: StreamInfo
  /** Why the loss could not be found out. */
  failure?: CliError
}

/**
 * Finds out what is lost if a stream loses its replica on a server. The cluster replaces it with an
 * empty one, which catches up from the other replicas, if there are any.
 *
 * @param peer a name or a peer ID
 * @param force whether it is removed in any case, so that waiting for an election is useless
 * @throws ApiError (3) if the stream does not exist
 */
export async function forecastRemovedReplica(
  api: JetStreamApi,
  stream: string,
  peer: string,
  force = false,
): Promise<ReplicaForecast> {
  const forecastOf = (loss: Loss) => toForecast(`Stream ${stream}`, {stream, action: 'move'}, loss)
  let info: StreamInfo | undefined
  try {
    info = await readConfirmedState(api, stream, peer, force)
    if (hasOnlyCopy(info.cluster, peer)) {
      const {messages, consumer_count: positions} = info.state
      // A replica that is not current may still have them.
      const loss = hasNoFollowers(info) ? {messages} : lossOfAtMost(messages, 'messages')
      return {...forecastOf({...loss, positions}), isOnlyCopy: true, info}
    }

    const consumers = await findLostConsumers(api, info, peer)
    const moved = isFromLeader(info) ? await estimateMove(api, info) : UNCHECKED_MOVE
    return {...forecastOf(addLosses([moved, {...NO_LOSS, ...consumers}])), isOnlyCopy: false, info}
  } catch (error) {
    if (isNotFound(error) || !(error instanceof CliError)) throw error
    const loss = {...NO_LOSS, unchecked: `what is lost: ${error.message}`}
    // If the stream itself does not respond, no other server is known to have its messages.
    return {...forecastOf(loss), isOnlyCopy: !info && isSilent(error), info, failure: error}
  }
}

const isSilent = (error: unknown) => isUnreachable(error) || isTemporary(error)
const hasNoFollowers = ({cluster}: StreamInfo) => listFollowers(cluster).length === 0

/** Reads a stream until its state shows reliably whether `peer` has the only copy. */
async function readConfirmedState(
  api: JetStreamApi,
  stream: string,
  peer: string,
  force: boolean,
): Promise<StreamInfo> {
  // Until a stream has noticed that its leader has crashed, nobody responds.
  const ask = () =>
    retry(
      (attempt) =>
        infoFromAnyReplica(api, stream, Math.min(api.timeout, attempt * FIRST_TIMEOUT_MS)),
      {
        ...RETRY_UNTIL_ELECTED,
        shouldRetry: (error) => !force && isSilent(error) && !isOffline(error),
      },
    )
  // The only follower of a busy stream is often behind for a moment.
  const read = () =>
    poll(ask, {
      ...POLL_UNTIL_CURRENT,
      until: (info) => hasNoFollowers(info) || !hasOnlyCopy(info.cluster, peer),
    })

  const info = await read()
  const isLeader = !hasNoFollowers(info) && isPeer(info.cluster?.leader, peer)
  if (!isLeader || hasOnlyCopy(info.cluster, peer)) return info

  // The follower that seems to be current may be a new, empty one, so look a second time.
  await delay(CONFIRM_MS)
  return read()
}

/**
 * What is lost if a stream, or one of its consumers, moves to another server.
 *
 * @param info undefined if the stream cannot be read
 */
export async function forecastMove(
  api: JetStreamApi,
  stream: string,
  info: LeaderInfo | undefined,
): Promise<Forecast> {
  const loss = info && (await api.safetyCheck((api) => estimateMove(api, info)))
  return toForecast(`Stream ${stream}`, {stream, action: 'move'}, loss ?? UNCHECKED_MOVE)
}

const isPeer = (server: string | undefined, peer: string): boolean =>
  server !== undefined && (server === peer || toServerHash(server) === peer)

/** Whether `peer` has a replica, and no other server is known to have all messages. */
function hasOnlyCopy(cluster: ClusterInfo | undefined, peer: string): boolean {
  // The server refuses to remove a peer that is not a member, so nothing is lost then.
  const isMember =
    listServers(cluster).some((name) => isPeer(name, peer)) ||
    listFollowers(cluster).some((replica) => replica.peer === peer)
  if (!cluster?.name || !isMember) return false
  // A leader has all messages.
  if (cluster.leader && !isPeer(cluster.leader, peer)) return false

  // A follower that has crashed stays `current` for some seconds, so its leader must have just
  // heard from it.
  const aliveFollowers = listFollowers(cluster).filter(
    ({active = 0}) => !cluster.leader || active < HEARTBEAT_MS * NS_PER_MS,
  )
  const hasOtherCopy = aliveFollowers.some(
    ({name, current, offline, pending}) => current && !offline && !pending && !isPeer(name, peer),
  )
  return !hasOtherCopy
}

/** Consumers can have fewer replicas than their stream. */
async function findLostConsumers(api: JetStreamApi, {config, state}: StreamInfo, peer: string) {
  if (state.consumer_count === 0) return {}
  const {items, missing} = await listReachableConsumers(api, config.name)
  const positions = items
    .map(({cluster}) => listServers(cluster))
    .filter((servers) => servers.length === 1 && isPeer(servers[0], peer)).length
  const silent = missing.filter((name) => !items.some((item) => item.name === name))
  if (silent.length === 0) return {positions}
  const unchecked = `whether these unreachable consumers lose their position: ${shortList(silent).join(', ')}`
  return {positions, unchecked}
}
