import {CliError} from '../../core/base/errors.ts'
import {firstVersion} from '../../core/base/server-versions.ts'
import type {JetStreamApi} from '../../core/jetstream/api/api.ts'
import {jetstreamHas} from '../../core/jetstream/api/requirements.ts'
import {listReachableStreams} from '../../core/jetstream/api/streams.ts'
import {seemsSingle} from '../../core/jetstream/change/single-server.ts'
import {shortList} from '../../core/output/human.ts'

const ADVICE =
  'Use limits retention, or let the client publish a failed message to another stream before its last delivery ends.'

/** A warning if streams delete the messages that dead letters refer to, or if that is unknown. */
export async function describeReplicatedLoss(api: JetStreamApi): Promise<string | undefined> {
  if (seemsSingle(api)) return undefined

  const names = await api.optional(listAffected).catch((error) => {
    if (!(error instanceof CliError)) throw error
    return undefined
  })
  if (names?.length === 0) return undefined

  const kinds = `interest streams, and work queues before nats-server ${firstVersion('replicatedQueueKeepsDeadMessages')}`
  const found = names
    ? `This affects ${shortList(names).join(', ')}`
    : 'The streams were not checked'
  return `WARNING: with several replicas, ${kinds}, soon delete a message that a consumer gave up on, so it cannot be replayed. ${found}. ${ADVICE}`
}

async function listAffected(api: JetStreamApi): Promise<string[] | undefined> {
  const [{items, missing}, queuesKeep] = await Promise.all([
    listReachableStreams(api),
    jetstreamHas(api, 'replicatedQueueKeepsDeadMessages'),
  ])
  const names = items
    .map(({config}) => config)
    .filter(({num_replicas: replicas = 1}) => replicas > 1)
    .filter(({retention}) => retention === 'interest' || (retention === 'workqueue' && !queuesKeep))
    .map(({name}) => name)
  return names.length === 0 && missing.length > 0 ? undefined : names
}
