import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import {delay} from '#core/base/timer.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isNotFound} from '../api/api-error.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {consumerInfo} from '../api/consumers.ts'
import {checkFeatures} from '../api/requirements.ts'
import {infoFromAnyReplica} from '../api/streams.ts'
import {isMoveProgressing, listFollowers} from './cluster-info.ts'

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

export const consumerGroup = (api: JetStreamApi, stream: string, name: string): RaftGroup => ({
  title: `consumer "${stream}" > "${name}"`,
  requesting: (leader, size) =>
    `Requesting leader step down of "${leader}" in a ${size} peer RAFT group`,
  subject: `CONSUMER.LEADER.STEPDOWN.${stream}.${name}`,
  cluster: async (timeout) => (await consumerInfo(api, stream, name, timeout)).cluster,
})

export const streamGroup = (api: JetStreamApi, name: string): RaftGroup => ({
  title: `stream "${name}"`,
  requesting: (leader, size) =>
    `Requesting leader step down of "${leader}" for stream "${name}" in a ${size} peer cluster group`,
  subject: `STREAM.LEADER.STEPDOWN.${name}`,
  cluster: async (timeout) => (await infoFromAnyReplica(api, name, timeout)).cluster,
})

const POLL_MS = 50
/** Without a leader there is no response, so the next request must not wait long. */
const RESPONSE_MS = 1000

/**
 * Makes the leader of a group step down and waits for a new leader.
 *
 * @param preferred the preferred new leader (needs server 2.11)
 * @param flag the flag that sets it, for errors
 * @param placement where the new leader should be
 * @param reporter reports the request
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
    reporter: Reporter
  },
): Promise<string> {
  const {preferred, flag = '--preferred', placement = {}, reporter} = options
  if (preferred) await checkFeatures(api, [toRequirement(flag, 'preferredLeader')])
  const timeout = Math.max(api.timeout, 5000)
  // A group that has just got more replicas has nobody to elect yet.
  const isSettled = (now?: ClusterInfo | null) => !isMoveProgressing(now, Date.now())
  const cluster = await poll(group.cluster, {timeout, interval: POLL_MS, until: isSettled})
  const peers = listFollowers(cluster)
  if (!cluster || peers.length === 0) throw new CliError(`${group.title} is not clustered`)

  const old = cluster.leader

  reporter.notice(group.requesting(old ?? '', peers.length + 1))
  const wanted = {...placement, ...(preferred ? {preferred} : {})}
  await api.request(
    group.subject,
    Object.values(wanted).some(Boolean) ? {placement: wanted} : undefined,
  )

  const findNewLeader = async () => {
    const now = await group.cluster(RESPONSE_MS).catch((error) => {
      if (isNotFound(error)) throw new NotFoundError(`${group.title} was deleted`)
      return undefined
    })
    return now?.leader === old ? undefined : now?.leader
  }

  await delay(POLL_MS)
  const elected = poll(findNewLeader, {timeout, interval: POLL_MS, until: Boolean})
  const leader = await explainIfLate(api.connection, 'an election can take longer', elected)
  if (leader) return leader

  throw new CliError(`${group.title} has no new leader yet`, {
    exitCode: ExitCode.Timeout,
    hint: 'the previous leader may have been re-elected; raise --timeout to wait longer',
  })
}
