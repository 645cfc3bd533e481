// Consumers decide what interest streams and work queues keep, so changing one can delete messages.
// Two kinds of messages stay only until the server next checks the stream. A message is unwanted if
// no consumer has a filter that selects it. It is given up, or dead, if it has reached the
// `max_deliver` of a consumer.
import {type Integer, maxInteger, minInteger, minus, plus} from '#core/base/integers.ts'
import {covers, matcher} from '#core/message/subject.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ConsumerConfig, consumerInfo, listFilters} from '../api/consumers.ts'
import {
  addLosses,
  type Loss,
  lossOfAtMost,
  lossOfExactly,
  lossOfInactiveConsumers,
  mergeLosses,
  NO_LOSS,
} from '../api/destructive/loss.ts'
import type {ConsumerOperation, ConsumerReset} from '../api/destructive/operation.ts'
import type {LeaderInfo} from '../api/streams.ts'
import {keepsDeadMessages} from '../read/method.ts'
import {isLower} from './limits.ts'
import {
  countSelected,
  estimateGivenUp,
  estimateUnwanted,
  GIVEN_UP,
  listConsumersOnce,
  NO_INTEREST,
} from './retention.ts'

const SKIPPED = 'waiting messages that the consumer skips (a new consumer would get them)'

type ConsumerUpdate = ConsumerOperation & {before: ConsumerConfig; after: ConsumerConfig}

/** What a server removes because of a change of a consumer. */
export async function estimateConsumerLoss(
  api: JetStreamApi,
  operation: ConsumerOperation | ConsumerReset,
  stream: LeaderInfo,
): Promise<Loss> {
  switch (operation.action) {
    case 'create':
      if (!isTemporaryConsumer(operation.after)) return NO_LOSS
      return {...(await estimateTemporaryConsumer(api, stream)), isDelayed: true}
    case 'update':
      return estimateUpdate(api, operation, stream)
    case 'reset': {
      const losses = [
        await estimateUnwanted(api, stream),
        await estimateReset(api, operation, stream),
      ]
      return mergeLosses(losses, stream.state.messages)
    }
    case 'recreate':
    case 'delete':
      return estimateDeletedConsumers(stream, 1)
  }
}

/** Whether the server deletes the consumer when it is inactive. */
export const isTemporaryConsumer = ({durable_name, inactive_threshold}: ConsumerConfig): boolean =>
  !durable_name || Boolean(inactive_threshold)

/**
 * The data that is deleted with `count` consumers: their positions, and in a stream with retention
 * `interest` the messages that only they need.
 */
export function estimateDeletedConsumers({config, state}: LeaderInfo, count: number): Loss {
  if (config.retention !== 'interest') return {messages: 0, positions: count}
  const loss =
    state.consumer_count === count
      ? lossOfExactly(state.messages)
      : lossOfAtMost(state.messages, NO_INTEREST)
  return {...loss, positions: count}
}

/**
 * When any consumer of a stream with retention `interest` is deleted, servers delete the messages
 * that no consumer selects. Old servers also delete those that other consumers gave up on.
 */
export async function estimateTemporaryConsumer(
  api: JetStreamApi,
  stream: LeaderInfo,
): Promise<Loss> {
  const {config, state} = stream
  if (config.retention !== 'interest' || state.messages === 0) return NO_LOSS
  const unwanted = await estimateUnwanted(api, stream)
  if (unwanted.messages > 0 || (await keepsDeadMessages(api))) return unwanted

  const {items, missing: unreachable} = await listConsumersOnce(api, stream)
  const canGiveUp =
    unreachable.length > 0 || items.some(({config: {max_deliver = -1}}) => max_deliver > 0)
  return canGiveUp ? lossOfAtMost(state.messages, GIVEN_UP) : NO_LOSS
}

/**
 * An update can delete messages through new filters, through another number of replicas, and later
 * through a lower inactive threshold, after which the consumer is deleted.
 */
async function estimateUpdate(
  api: JetStreamApi,
  operation: ConsumerUpdate,
  stream: LeaderInfo,
): Promise<Loss> {
  const {before, after} = operation
  const threshold = after.inactive_threshold || stream.config.consumer_limits?.inactive_threshold
  const isDeletedSooner =
    isLower(threshold, before.inactive_threshold) ||
    (isTemporaryConsumer(after) && !isTemporaryConsumer(before))
  // A new replica of a consumer treats the messages that were given up as acknowledged.
  const changesReplicas = (before.num_replicas ?? 0) !== (after.num_replicas ?? 0)
  const losses = [
    await estimateFilterChange(api, operation, stream),
    changesReplicas ? await estimateGivenUp(api, stream) : NO_LOSS,
  ]
  // Both `losses` can count the same messages. The deletion of the consumer comes on top of them.
  return addLosses([
    mergeLosses(losses, stream.state.messages),
    lossOfInactiveConsumers(isDeletedSooner ? 1 : 0, stream),
  ])
}

async function estimateFilterChange(
  api: JetStreamApi,
  update: ConsumerUpdate,
  stream: LeaderInfo,
): Promise<Loss> {
  const {config, state} = stream
  if (config.retention === 'limits' || state.messages === 0) return NO_LOSS
  return config.retention === 'interest'
    ? estimateInterestFilterChange(api, update, stream)
    : estimateWorkQueueFilterChange(api, update, stream)
}

/**
 * Since server 2.10, a change of the filters deletes the messages that are unwanted already, and
 * those that only the old filters select.
 */
async function estimateInterestFilterChange(
  api: JetStreamApi,
  {before, after}: ConsumerUpdate,
  stream: LeaderInfo,
): Promise<Loss> {
  const gainsSubjects = selectsSubjectsBeyond(after, before)
  const losesSubjects = selectsSubjectsBeyond(before, after)
  if (gainsSubjects || losesSubjects) {
    const unwanted = await estimateUnwanted(api, stream)
    if (unwanted.messages > 0) return unwanted
  }
  if (!losesSubjects) return NO_LOSS
  return lossOfAtMost(await countSelected(api, stream, selectedOnlyBy(before, after)), NO_INTEREST)
}

/**
 * A consumer does not go back for new subjects. The work queue treats their messages as
 * acknowledged when it next checks, as after an election.
 */
async function estimateWorkQueueFilterChange(
  api: JetStreamApi,
  {stream: name, consumer, before, after}: ConsumerUpdate,
  stream: LeaderInfo,
): Promise<Loss> {
  const gainsSubjects = selectsSubjectsBeyond(after, before)
  if (!gainsSubjects) return NO_LOSS
  const {delivered} = await consumerInfo(api, name, consumer)
  if ((delivered?.stream_seq ?? 0) < stream.state.first_seq) return NO_LOSS
  return lossOfAtMost(await countSelected(api, stream, selectedOnlyBy(after, before)), SKIPPED)
}

/** Returns the test for the subjects that `one` selects, and `other` does not. */
function selectedOnlyBy(one: ConsumerConfig, other: ConsumerConfig) {
  const isSelected = matcher(listFilters(one))
  const isSelectedByOther = matcher(listFilters(other))
  return (subject: string) => isSelected(subject) && !isSelectedByOther(subject)
}

/** Whether `one` has a filter that no filter of `other` covers. This can be true both ways. */
function selectsSubjectsBeyond(one: ConsumerConfig, other: ConsumerConfig): boolean {
  const selected = listFilters(other)
  return listFilters(one).some((filter) => !selected.some((wider) => covers(wider, filter)))
}

/**
 * After a reset, all messages before the new position count as acknowledged, also those that the
 * consumer gave up on. An interest stream deletes them at once, a work queue when the server next
 * checks it.
 */
async function estimateReset(
  api: JetStreamApi,
  reset: ConsumerReset,
  {config, state}: LeaderInfo,
): Promise<Loss> {
  if (config.retention === 'limits' || state.messages === 0) return NO_LOSS
  const countBefore = (sequence: Integer) =>
    maxInteger(0, minInteger(minus(sequence, state.first_seq), state.messages))
  if (reset.sequence) {
    return lossOfAtMost(countBefore(reset.sequence), `messages before sequence ${reset.sequence}`)
  }

  const {config: consumer, delivered} = await consumerInfo(api, reset.stream, reset.consumer)
  const canGiveUp = (consumer.max_deliver ?? -1) > 0
  return canGiveUp
    ? lossOfAtMost(countBefore(plus(delivered?.stream_seq ?? 0, 1)), 'messages that it gave up on')
    : NO_LOSS
}
