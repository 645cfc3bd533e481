// Explains a request that got no response, or found no leader. Short requests (probes) find the
// first level that does not work: the meta leader of the cluster, the stream, or the consumer.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {CHECK_HUB, type JetStreamApi, readDomain} from '../api/api.ts'
import {ApiError, isNotFound, isOffline, isTemporary} from '../api/api-error.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {getOwnDomain, suggestUnreachable, withDomain} from '../api/domains.ts'
import {inTime, type RequestFailure, TIMEOUT_MS} from './failure.ts'

const SEE_SERVERS = 'To see which are down: nats server doctor'

export const START_SERVERS = `none of its servers is up; wait for them or start them. ${SEE_SERVERS}`

const NO_META_LEADER = `the cluster has no JetStream leader: most of its servers are down or cannot reach each other. ${SEE_SERVERS}`
const SILENT_META_LEADER = `the JetStream leader of the cluster does not answer: try again in 10s, when the servers have elected another one. ${SEE_SERVERS}`
/** A meta leader that has lost its quorum answers for some seconds, but changes nothing. */
const NOT_CREATED = `the cluster has not created the stream yet, which needs most of its servers; if they are up, raise --timeout. ${SEE_SERVERS}`
/** For users with a JWT, whose account has its storage limits in a JWT, too. */
const JWT_MAY_EXCEED_LIMITS =
  'enable JetStream on the server, or name its domain with --js-domain. An account also has no JetStream if its storage limits (`nats auth account edit --js-disk`) are more than the server can grant: see the log of the server'

/** With a shorter round trip, a probe that times out is not blamed on the link. */
const FAST_ROUND_TRIP_MS = TIMEOUT_MS / 4

type Response = {cluster?: ClusterInfo; streams?: string[] | null}
/** The result of a request: its response, its error, or `silent`. */
type Probe = Response | Error | 'silent'

function probe(api: JetStreamApi, subject: string, payload?: object) {
  return api
    .with({timeout: TIMEOUT_MS})
    .request<Response>(subject, payload)
    .catch((error: Error): Probe => {
      return error instanceof CliError && error.exitCode === ExitCode.Timeout ? 'silent' : error
    })
}

const isResponse = (result: Probe): result is Response =>
  result !== 'silent' && !(result instanceof Error)

/**
 * Why a stream or consumer cannot work, according to its info.
 *
 * @param title `stream ORDERS`
 */
function describeState(title: string, info: Probe): string | undefined {
  if (isOffline(info)) return `${title} is offline: ${START_SERVERS}`
  if (info === 'silent') {
    return `the cluster answers, but the servers of ${title} do not: start those that are down, or wait 10s if it has replicas. ${SEE_SERVERS}`
  }

  // Without a leader, the response either names none, or is a temporary error.
  const isLeaderless = isResponse(info) ? info.cluster && !info.cluster.leader : isTemporary(info)
  if (!isLeaderless) return undefined
  return `${title} has no leader: wait for the election, which needs most of its servers. ${SEE_SERVERS}`
}

function describeSilentApi(api: JetStreamApi): string | undefined {
  const domain = readDomain(api.prefix)
  if (domain) return `${suggestUnreachable(domain)}, or raise --timeout if that is slow`
  if (api.isForeign) return undefined
  return api.seemsOnLeaf ? `${CHECK_HUB}, and the servers there` : SILENT_META_LEADER
}

/** A server alone has no elections, and no streams on other servers. */
const mayBeClustered = ({connection, isForeign}: JetStreamApi): boolean =>
  isForeign || Boolean(connection.info?.cluster)

/**
 * Asks the cluster, the stream and the consumer of a request whether they work. A cluster reports a
 * killed server as offline only after minutes; until then, its streams do not answer.
 *
 * @returns undefined if they all work, or nothing is known
 */
export async function findOutage(failure: RequestFailure): Promise<string | undefined> {
  const {api, stream, consumer, action} = failure
  if (!mayBeClustered(api)) return undefined

  // Only the meta leader answers the request for names.
  const [names, isLinkFast] = await Promise.all([
    probe(api, 'STREAM.NAMES'),
    inTime(api.connection.rtt()).then((time) => time !== undefined && time < FAST_ROUND_TRIP_MS),
  ])
  if (isTemporary(names)) return NO_META_LEADER
  // On a slow link, a probe without a response proves nothing.
  if (!isLinkFast) return undefined
  if (names === 'silent') return describeSilentApi(api)
  if (!stream) return undefined

  // `{}` stands for a consumer without a problem, if the request is not about one.
  const [streamInfo, consumerInfo] = await Promise.all([
    probe(api, `STREAM.INFO.${stream}`),
    consumer && action === 'consumer' ? probe(api, `CONSUMER.INFO.${stream}.${consumer}`) : {},
  ])
  // Without the names, nothing shows that the cluster answers. Only "offline" is still certain.
  if (!isResponse(names) && !isOffline(streamInfo)) return undefined
  const title = withDomain(`stream ${stream}`, api.prefix)
  if (isNotFound(streamInfo)) {
    if (action === 'create') return NOT_CREATED
    return ['restore', 'delete'].includes(action) ? undefined : `${title} does not exist`
  }

  return (
    describeState(title, streamInfo) ??
    describeState(withDomain(`consumer ${stream} > ${consumer}`, api.prefix), consumerInfo)
  )
}

/** As `findOutage`, for the stream that stores the subject of a published message. */
export async function findPublishOutage(failure: RequestFailure): Promise<string | undefined> {
  const names = await probe(failure.api, 'STREAM.NAMES', {subject: failure.subject})
  const [stream = ''] = (isResponse(names) && names.streams) || []
  return findOutage({...failure, stream, consumer: ''})
}

/** Why nothing subscribes to a subject of the API. */
export async function explainNoResponders(failure: RequestFailure): Promise<string | undefined> {
  const {api, subject} = failure
  // The servers of the stream subscribe to these subjects.
  const outage = subject.startsWith('DIRECT.') ? await findOutage(failure) : undefined
  if (outage) return outage
  if (!api.isForeign) {
    return api.permissions.hasJwt && !api.seemsOnLeaf ? JWT_MAY_EXCEED_LIMITS : undefined
  }

  const domain = readDomain(api.prefix)
  if (!domain) {
    return `check --js-api-prefix, and that the account imports ${api.prefix}.${subject}`
  }

  const account = await probe(api, 'INFO')
  // The probe is not permitted, or has no responders although the domain has answered before.
  if (api.isDeniedOrNotImported(account)) return suggestUnreachable(domain)
  if (isResponse(account) || account instanceof ApiError) {
    return `the servers of the domain ${domain} answer other requests: they may be too old for this one`
  }

  const own = getOwnDomain(api)
  const other = own && own !== domain ? `; this server has the domain ${own}` : ''
  return `no server of the domain ${domain} is connected: check --js-domain, and its leaf node connection${other}`
}
