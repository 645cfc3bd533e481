import {CliError} from '#core/base/errors.ts'
import {firstVersion} from '#core/base/server-versions.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {seemsSingle} from '#core/jetstream/api/clustered.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {listReachableStreams, type StreamConfig} from '#core/jetstream/api/streams.ts'
import {shortList} from '#core/output/human.ts'

const TERMINATED = {
  what: 'work queues and interest streams delete a message as soon as a client terminates it, so its dead letter has no body',
  advice:
    'To keep such a message, let the client reject it until it reaches --max-deliver, or publish it to another stream first.',
}

const REPLICATED = {
  what: `with several replicas, interest streams, and work queues before nats-server ${firstVersion('replicatedQueueKeepsDeadMessages')}, soon delete a message that a consumer gave up on, so it cannot be replayed`,
  advice:
    'Use limits retention, or let the client publish a failed message to another stream before its last delivery ends.',
}

/** Warnings about streams that delete the messages that dead letters refer to, or may do so. */
export async function describeLosses(api: JetStreamApi): Promise<string[]> {
  const found = await api.optional(readStreams).catch((error) => {
    if (!(error instanceof CliError)) throw error
    return undefined
  })

  const describe = (loss: typeof TERMINATED, isAffected: (config: StreamConfig) => boolean) => {
    const names = (found?.configs ?? []).filter(isAffected).map(({name}) => name)
    if (names.length === 0 && found?.isComplete) return []

    const affected =
      names.length > 0
        ? `This affects ${shortList(names).join(', ')}`
        : 'The streams were not checked'
    return [`${loss.what}. ${affected}. ${loss.advice}`]
  }

  const losesReplicated = ({num_replicas: replicas = 1, retention}: StreamConfig) =>
    replicas > 1 && (retention === 'interest' || (retention === 'workqueue' && !found?.queuesKeep))
  return [
    ...describe(TERMINATED, ({retention}) => retention === 'workqueue' || retention === 'interest'),
    ...(seemsSingle(api) ? [] : describe(REPLICATED, losesReplicated)),
  ]
}

async function readStreams(api: JetStreamApi) {
  const [{items, missing}, queuesKeep] = await Promise.all([
    listReachableStreams(api),
    seemsSingle(api) || jetstreamHas(api, 'replicatedQueueKeepsDeadMessages'),
  ])
  return {configs: items.map(({config}) => config), isComplete: missing.length === 0, queuesKeep}
}
