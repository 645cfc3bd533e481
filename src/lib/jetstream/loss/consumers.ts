import {greatest, type Integer, least, minus, plus} from '../../base/integers.ts'
import {covers, matcher} from '../../message/subject.ts'
import type {JetStreamApi} from '../api.ts'
import {type ConsumerConfig, consumerInfo, listReachableConsumers} from '../consumers.ts'
import {keepsDeadMessages} from '../read/method.ts'
import {type StreamInfo, streamSubjects} from '../streams.ts'
import {isLower, MAX_SUBJECTS} from './limits.ts'
import {addLosses, atMost, exactly, type Loss, NO_LOSS, whenInactive} from './loss.ts'
import type {ConsumerOperation, ConsumerReset} from './operation.ts'

const NO_INTEREST = 'messages without interest'
const GIVEN_UP = 'messages that consumers gave up on'

/** What a server removes because of a change of a consumer. */
export async function estimateConsumerLoss(
  api: JetStreamApi,
  operation: ConsumerOperation | ConsumerReset,
  stream: StreamInfo,
): Promise<Loss> {
  switch (operation.action) {
    case 'create':
      return isTemporary(operation.after) ? estimateTemporaryConsumer(api, stream) : NO_LOSS
    case 'update':
      return estimateUpdate(api, operation.before, operation.after, stream)
    case 'reset':
      return estimateReset(api, operation, stream)
    case 'recreate':
    case 'delete':
      return estimateDeletedConsumers(stream, 1)
  }
}

export const isTemporary = ({durable_name, inactive_threshold}: ConsumerConfig): boolean =>
  !durable_name || Boolean(inactive_threshold)

/**
 * The data that is deleted with some consumers: their positions, and in a stream with retention
 * `interest` the messages that only they need.
 */
export function estimateDeletedConsumers({config, state}: StreamInfo, count: number): Loss {
  if (config.retention !== 'interest') return {messages: 0, positions: count}
  const loss =
    state.consumer_count === count ? exactly(state.messages) : atMost(state.messages, NO_INTEREST)
  return {...loss, positions: count}
}

/**
 * When any consumer of a stream with retention `interest` is deleted, old servers also delete the
 * messages that other consumers gave up on.
 */
export async function estimateTemporaryConsumer(
  api: JetStreamApi,
  {config, state}: StreamInfo,
): Promise<Loss> {
  if (config.retention !== 'interest' || state.messages === 0) return NO_LOSS
  if (await keepsDeadMessages(api)) return NO_LOSS

  const {items, missing} = await listReachableConsumers(api, config.name)
  const canGiveUp =
    missing.length > 0 || items.some(({config: {max_deliver = -1}}) => max_deliver > 0)
  return canGiveUp ? atMost(state.messages, GIVEN_UP) : NO_LOSS
}

/**
 * A stream with retention `interest` deletes messages that its consumers no longer select (since
 * server 2.10). A consumer with a threshold is deleted when it is inactive for that long.
 */
async function estimateUpdate(
  api: JetStreamApi,
  before: ConsumerConfig,
  after: ConsumerConfig,
  stream: StreamInfo,
): Promise<Loss> {
  const threshold = after.inactive_threshold || stream.config.consumer_limits?.inactive_threshold
  const endsSooner =
    isLower(threshold, before.inactive_threshold) || (isTemporary(after) && !isTemporary(before))
  const isAffected = stream.config.retention === 'interest' && isNarrower(before, after)
  const unselected = isAffected ? await countUnselected(api, stream, before, after) : 0
  return addLosses([atMost(unselected, NO_INTEREST), whenInactive(endsSooner ? 1 : 0, stream)])
}

function isNarrower(before: ConsumerConfig, after: ConsumerConfig): boolean {
  const selected = listFilters(after)
  return listFilters(before).some((filter) => !selected.some((other) => covers(other, filter)))
}

function listFilters({filter_subject: one, filter_subjects: several}: ConsumerConfig): string[] {
  if (one) return [one]
  return several?.length ? several : ['>']
}

/**
 * The number of messages that only the old filters select; all messages if there are too many
 * subjects to count.
 */
async function countUnselected(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  before: ConsumerConfig,
  after: ConsumerConfig,
): Promise<Integer> {
  if (state.messages === 0 || Number(state.num_subjects) > MAX_SUBJECTS) return state.messages
  const wasSelected = matcher(listFilters(before))
  const isSelected = matcher(listFilters(after))
  const subjects = await streamSubjects(api, config.name)
  return subjects
    .filter(({name}) => wasSelected(name) && !isSelected(name))
    .reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)
}

/**
 * After a reset, all messages before the new position count as acknowledged, also those that the
 * consumer gave up on. An interest stream deletes them at once, a work queue when the server next
 * checks it.
 */
async function estimateReset(
  api: JetStreamApi,
  reset: ConsumerReset,
  {config, state}: StreamInfo,
): Promise<Loss> {
  if (config.retention === 'limits' || state.messages === 0) return NO_LOSS
  const countBefore = (sequence: Integer) =>
    greatest(0, least(minus(sequence, state.first_seq), state.messages))
  if (reset.sequence) {
    return atMost(countBefore(reset.sequence), `messages before sequence ${reset.sequence}`)
  }

  const {config: consumer, delivered} = await consumerInfo(api, reset.stream, reset.consumer)
  const canGiveUp = (consumer.max_deliver ?? -1) > 0
  return canGiveUp
    ? atMost(countBefore(plus(delivered?.stream_seq ?? 0, 1)), 'messages that it gave up on')
    : NO_LOSS
}
