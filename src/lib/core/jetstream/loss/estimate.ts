import type {JetStreamApi} from '../api/api.ts'
import {addLosses, type Loss, NO_LOSS} from '../api/destructive/loss.ts'
import type {Operation, StreamOperation} from '../api/destructive/operation.ts'
import type {LeaderInfo} from '../api/streams.ts'
import {estimateConsumerLoss} from './consumers.ts'
import {estimateNewLimits} from './limits.ts'
import {estimateOriginLoss} from './origins.ts'

/**
 * Finds out what the server will remove because of a change of a stream or consumer.
 *
 * @param info the stream as it is now; undefined if it does not exist yet
 */
export async function estimateLoss(
  api: JetStreamApi,
  operation: Operation,
  info: LeaderInfo | undefined,
): Promise<Loss> {
  if (operation.kind === 'consumer') {
    return info ? estimateConsumerLoss(api, operation, info) : NO_LOSS
  }
  const own = info ? await estimateOwnLoss(api, operation, info) : NO_LOSS
  return addLosses([own, await estimateOriginLoss(api, operation, info)])
}

async function estimateOwnLoss(
  api: JetStreamApi,
  operation: StreamOperation,
  info: LeaderInfo,
): Promise<Loss> {
  switch (operation.action) {
    case 'create':
      return NO_LOSS
    case 'update':
      return estimateNewLimits(api, info, operation.after)
    case 'recreate':
    case 'delete':
      return {messages: info.state.messages, positions: info.state.consumer_count}
  }
}
