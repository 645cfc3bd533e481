import {serverHas} from '../../base/server-versions.ts'
import {ApiError, type JetStreamApi} from '../api/api.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {sendStreamUpdate} from '../api/destructive/requests.ts'
import {ErrorCode} from '../api/error-codes.ts'
import type {StreamConfig} from '../api/streams.ts'
import {withoutServerMetadata} from '../config/metadata.ts'

/** What the connected server says about itself, if it is the one that answers the API. */
export function findOwnServer({connection, prefix}: JetStreamApi) {
  return prefix === '$JS.API' && connection.info?.jetstream ? connection.info : undefined
}

/** Whether the connected server answers the API, and shows that it is not in a cluster. */
export function isSingleServer(api: JetStreamApi): boolean {
  const server = findOwnServer(api)
  if (!server || server.connect_urls?.length) return false
  // A single leaf node uses its own name as that of its cluster.
  return !server.cluster || server.cluster === server.server_name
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

  const server = findOwnServer(api)
  if (server?.connect_urls?.length) return
  if (server && serverHas(server.version, 'refusesReplicasWithoutCluster')) return
  if (!isSingleServer(api) && (await respondsAsCluster(api, before, announcement))) return

  const error = new ApiError({
    code: 500,
    err_code: ErrorCode.StreamReplicasNotSupported,
    description: 'replicas > 1 not supported in non-clustered mode',
  })
  error.hint = 'a single server holds one replica: use --replicas 1'
  throw error
}

/**
 * A single server can have a cluster name, and reports it in the information of a stream. Only a
 * real cluster reports it after an update, so this sends one that changes nothing.
 */
async function respondsAsCluster(
  api: JetStreamApi,
  config: StreamConfig,
  announcement: Announcement,
): Promise<boolean> {
  const {cluster} = await sendStreamUpdate(api, withoutServerMetadata(config), announcement)
  return Boolean(cluster)
}
