import {CliError} from '#core/base/errors.ts'
import {isNotFound, isOffline, type JetStreamApi} from '../api/api.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {listReachableConsumers} from '../api/consumers.ts'
import {type Forecast, toForecast} from '../api/destructive/announcement.ts'
import {type Loss, NO_LOSS} from '../api/destructive/loss.ts'
import {type StreamInfo, streamInfo} from '../api/streams.ts'
import {listPeers} from '../cluster/cluster-info.ts'
import {estimateMove} from './retention.ts'

/**
 * Short, because a stream without a leader never responds, and removing a replica can be the way to
 * repair it.
 */
const MAX_WAIT_MS = 2000

export type ReplicaForecast = Forecast & {
  /** Whether the stream has no other copy of its messages. */
  isOnlyCopy: boolean
}

/**
 * Finds out what is lost if a stream loses its replica on a server. The cluster replaces it with an
 * empty one, which catches up from the other replicas, if there are any.
 *
 * @throws ApiError (3) if the stream does not exist
 */
export async function forecastRemovedReplica(
  api: JetStreamApi,
  stream: string,
  peer: string,
): Promise<ReplicaForecast> {
  const describe = (loss: Loss, isOnlyCopy: boolean) => ({
    ...toForecast(`Stream ${stream}`, {stream, action: 'move'}, loss),
    isOnlyCopy,
  })

  try {
    const info = await streamInfo(api, stream, Math.min(api.timeout, MAX_WAIT_MS))
    const {messages, consumer_count: positions} = info.state
    if (hasOnlyCopy(info.cluster, peer)) return describe({messages, positions}, true)
    const lost = await countLostConsumers(api, info, peer)
    return describe({...(await estimateMove(api, info)), positions: lost}, false)
  } catch (error) {
    if (isNotFound(error) || !(error instanceof CliError)) throw error
    // If all servers of the stream are down, no new replica can get its messages.
    return describe({...NO_LOSS, unchecked: `what is lost: ${error.message}`}, isOffline(error))
  }
}

/**
 * What is lost if a stream, or one of its consumers, moves to another server.
 *
 * @param info undefined if the stream cannot be read
 */
export async function forecastMove(
  api: JetStreamApi,
  stream: string,
  info: StreamInfo | undefined,
): Promise<Forecast> {
  const loss = info && (await api.safetyCheck((api) => estimateMove(api, info)))
  const unknown = {...NO_LOSS, unchecked: 'whether this deletes messages that consumers gave up on'}
  return toForecast(`Stream ${stream}`, {stream, action: 'move'}, loss ?? unknown)
}

/**
 * @param peer a name or a peer ID. Servers do not report the ID of the leader, which has eight
 *   characters
 */
function hasOnlyCopy(cluster: ClusterInfo | null | undefined, peer: string): boolean {
  if (!cluster?.name || !cluster.leader) return false
  const others = listPeers(cluster)
  if (others.length === 0) return peer === cluster.leader || /^[A-Za-z0-9]{8}$/.test(peer)
  return peer === cluster.leader && others.every(({offline}) => offline)
}

/** Consumers can have fewer replicas than their stream. */
async function countLostConsumers(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  peer: string,
): Promise<number> {
  if (state.consumer_count === 0) return 0
  const {items} = await listReachableConsumers(api, config.name)
  return items.filter(({cluster}) => cluster?.leader === peer && listPeers(cluster).length === 0)
    .length
}
