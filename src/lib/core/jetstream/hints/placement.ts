import {bytes, counted} from '#core/output/human.ts'
import {lacksTier} from '../api/account-limits.ts'
import {accountInfo} from '../api/requirements.ts'
import type {StreamConfig} from '../api/streams.ts'
import {findOutage} from './availability.ts'
import {either, inTime, isRestore, isUpdate, RESERVED, type RequestFailure} from './failure.ts'
import {findFlag, suggestValue} from './settings.ts'
import {nameServerLimit, readStreamConfig} from './size.ts'

const MAX_HA_ASSETS = 'max_ha_assets in the JetStream limits of the servers'

/**
 * Explains error 10005 by the reasons that the server lists (`selectPeerError`). Elections have the
 * same code, with descriptions that need no hint.
 */
export async function explainPlacement(failure: RequestFailure): Promise<string | undefined> {
  const config = readStreamConfig(failure)
  if (!config || !failure.description.startsWith('no suitable peers')) return undefined

  const reasons = listReasons(failure, config)
  if (reasons.length === 0) return explainClusterSize(failure, config)

  // An update may be a move, whose number of replicas cannot change at the same time.
  const hasReplicas = (config.num_replicas ?? 1) > 1 && !isUpdate(failure)
  const fewer = hasReplicas && (await suggestReplicas(failure, 1))
  return reasons.join('; ') + (fewer ? `. If one suitable server is enough, ${fewer}` : '')
}

/** Undefined if the account has no tier for that many. */
async function suggestReplicas(
  failure: RequestFailure,
  count: number,
): Promise<string | undefined> {
  const account = await inTime(accountInfo(failure.api))
  if (account && lacksTier(account, {num_replicas: count})) return undefined
  return suggestValue(failure, 'num_replicas', count)
}

function listReasons(failure: RequestFailure, config: StreamConfig): string[] {
  const {description} = failure
  const few = (config.num_replicas ?? 1) > 1 ? 'too few servers have' : 'no server has'
  const size = findFlag(failure, 'max_bytes')
  const tag = findFlag(failure, 'placement.tags')
  const otherTags = either(tag && `choose other ${tag}`, 'change server_tags of the servers')
  const readTags = (list: string) =>
    new RegExp(`tags ${list} \\[(.*?)\\]`).exec(description)?.[1]?.replaceAll("'", '')

  const reasons = {
    'peer offline': 'servers are offline: start those that `nats server doctor` names',
    'insufficient storage': `${few} ${bytes(config.max_bytes ?? 0)} of ${config.storage ?? 'file'} storage left: ${either(size && `lower ${size}`, `raise ${nameServerLimit(config)} of the servers`)}; ${RESERVED}`,
    'server tag not unique':
      'each replica needs a server with a different value of the unique_tag: add such servers',
    'exclude tag set':
      'servers with the tag !jetstream do not host streams: remove the tag from them',
    'miscellaneous issue': `a server has just started, or has reached ${MAX_HA_ASSETS}: check its log`,
    'jetstream not enabled in cluster': 'no server of the cluster has JetStream: enable it',
    'tags not matched': `servers without the tag ${readTags('not matched')} cannot host it: ${otherTags}`,
    'tags excluded': `servers with the tag ${readTags('excluded')} cannot host it: ${otherTags}`,
  }
  return Object.entries(reasons).flatMap(([words, hint]) =>
    description.includes(`, ${words}`) ? [hint] : [],
  )
}

/** Without a reason, the server has rejected no server: the cluster has too few, or none. */
async function explainClusterSize(failure: RequestFailure, config: StreamConfig): Promise<string> {
  const {api} = failure
  const server = !api.isForeign && api.connection.info?.jetstream ? api.connection.info : undefined
  const replicas = config.num_replicas || 1
  const wanted = config.placement?.cluster

  if (wanted && wanted !== server?.cluster) {
    const problem =
      replicas > 1
        ? `cluster ${wanted} does not exist, or has fewer than ${replicas} servers with JetStream`
        : `no server with JetStream is in a cluster named ${wanted}`
    const own = server?.cluster && suggestValue(failure, 'placement.cluster', server.cluster)
    return own ? `${problem}: for the cluster of this server, ${own}` : problem
  }

  const announced = server?.connect_urls?.length ?? 0
  const available = announced > 0 && announced < replicas ? announced : 1
  // An even number of replicas tolerates no more failures than one less.
  const fitting = available % 2 === 0 ? available - 1 : available
  const fewer = replicas > 1 && (await suggestReplicas(failure, fitting))
  return `the cluster has fewer than ${counted(replicas, 'server')} with JetStream: ${either(fewer, 'add servers')}`
}

export const SERVER_IS_FULL =
  'the JetStream storage of a server is full: remove messages, or raise its max_file_store or max_memory_store'

/** Explains error 10023, whose description is only "insufficient resources". */
export async function explainResources(failure: RequestFailure): Promise<string | undefined> {
  if (isRestore(failure)) return SERVER_IS_FULL

  const tooMany = `a server has reached its limit of replicated streams and consumers: raise ${MAX_HA_ASSETS}`
  if (isUpdate(failure)) return tooMany
  if (failure.action !== 'consumer') return undefined

  const outage = await findOutage({...failure, consumer: ''})
  return outage ?? `too many servers of stream ${failure.stream} are down, or ${tooMany}`
}

/** Explains error 10074. */
export function explainSingleServer(failure: RequestFailure): string {
  const one = suggestValue(failure, 'num_replicas', 1) ?? 'use one replica'
  return `a single server can hold only one replica: ${one}, or connect to a cluster`
}
