// A single server holds one replica. What the connected server says about itself proves nothing,
// because a leaf node can pass the requests of an account on to a cluster. So the API is probed.
import {serverHas} from '#core/base/server-versions.ts'
import {counted} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError} from '../api/api-error.ts'
import {probeCluster, seemsSingle} from '../api/clustered.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {sendStreamUpdate} from '../api/destructive/requests.ts'
import {ErrorCode} from '../api/error-codes.ts'
import type {StreamConfig} from '../api/streams.ts'
import {toUpdatedConfig} from '../config/metadata.ts'

/** The error of servers. */
const refuseReplicas = () =>
  new ApiError({
    code: 500,
    err_code: ErrorCode.StreamReplicasNotSupported,
    description: 'replicas > 1 not supported in non-clustered mode',
  })

/**
 * Checks the replicas of a stream without changing anything.
 *
 * @returns a warning if there seem to be too few servers; only the system account can count them
 * @throws ApiError if the API responds as a single server
 */
export async function checkReplicasPossible(api: JetStreamApi, config: StreamConfig) {
  const {num_replicas: replicas = 1, placement} = config
  const problem = `it has ${replicas} replicas, but`
  if (replicas > 1 && seemsSingle(api)) {
    const isCluster = await probeCluster(api)
    if (isCluster === false) throw refuseReplicas()
    return isCluster ? undefined : `${problem} the server does not seem to be clustered`
  }

  const announced = api.ownServer?.connect_urls?.length ?? Infinity
  if (announced >= replicas || placement?.cluster) return undefined
  return `${problem} the cluster reports ${counted(announced, 'server')}`
}

/**
 * Refuses an update to several replicas on a single server. Older servers accept it, and do not
 * load the stream at their next start.
 *
 * @throws ApiError, the same as newer servers
 */
export async function checkReplicaChange(
  api: JetStreamApi,
  before: StreamConfig,
  {num_replicas: replicas = 1}: StreamConfig,
  announcement: Announcement,
): Promise<void> {
  if (replicas <= 1 || replicas === before.num_replicas) return

  const server = api.ownServer
  if (server?.connect_urls?.length) return
  if (server && serverHas(server.version, 'refusesReplicasWithoutCluster')) return
  // Only a cluster names itself after an update. This one changes nothing, and is always permitted.
  if ((await sendStreamUpdate(api, toUpdatedConfig(before), announcement)).cluster) return

  const error = refuseReplicas()
  error.hint = 'a single server can hold only one replica: use --replicas 1'
  throw error
}
