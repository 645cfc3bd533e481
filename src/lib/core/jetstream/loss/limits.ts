import {half, type Integer, isInteger, minInteger, minus, plus} from '#core/base/integers.ts'
import {serverClock} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {
  type Loss,
  lossOfAtMost,
  lossOfExactly,
  lossOfInactiveConsumers,
  mergeLosses,
  NO_LOSS,
} from '../api/destructive/loss.ts'
import {jetstreamHas} from '../api/requirements.ts'
import type {LeaderInfo, StreamConfig} from '../api/streams.ts'
import {sameValue} from '../config/fields.ts'
import {getMessage} from '../read/get.ts'
import {listSubjectsIfCheap} from '../read/subjects.ts'
import {estimateMove} from './retention.ts'
import {estimateOldTtls} from './ttl.ts'

/** Messages that expire within this time (ms) of planning are announced, too. */
const EXPIRING_SOON = 10 * 60_000

/** What servers delete from a stream after its update, as tested with 2.9, 2.10 and 2.15. */
export async function estimateNewLimits(
  api: JetStreamApi,
  info: LeaderInfo,
  after: StreamConfig,
): Promise<Loss> {
  const {config, state} = info
  const {messages} = state

  // Consumers without a threshold get that of the stream, at the latest when the server starts
  // again.
  const isLimited = isLower(
    after.consumer_limits?.inactive_threshold,
    config.consumer_limits?.inactive_threshold,
  )
  const found: Loss[] = [
    lossOfInactiveConsumers(isLimited ? state.consumer_count : 0, {...info, config: after}),
  ]
  if (messages === 0) return mergeLosses(found, messages)

  const {max_msgs: maxMessages = -1} = after
  const hasTooMany = isExceeded(maxMessages, messages)
  const isTooLarge = isExceeded(after.max_bytes, state.bytes)
  if ((hasTooMany || isTooLarge) && (await discardsOld(api, after))) {
    if (hasTooMany) found.push(lossOfExactly(minus(messages, maxMessages)))
    if (isTooLarge) found.push(lossOfAtMost(messages, 'older messages'))
  }

  // Older servers delete these later: when the next message of the subject arrives, or when they
  // start.
  if (isLower(after.max_msgs_per_subject, config.max_msgs_per_subject)) {
    const excess = await countAboveLimit(api, info, after.max_msgs_per_subject)
    const unchecked = 'how many messages each subject has: there are too many subjects'
    found.push(
      excess === undefined
        ? {...lossOfAtMost(messages, 'older messages'), unchecked}
        : lossOfExactly(excess),
    )
  }

  if (isLower(after.max_age, config.max_age)) {
    found.push(await estimateExpiring(api, info, after.max_age))
  }

  if (after.retention === 'interest' && config.retention !== 'interest') {
    found.push(
      state.consumer_count === 0
        ? lossOfExactly(messages)
        : lossOfAtMost(messages, 'messages without interest'),
    )
  }

  if (after.allow_msg_ttl && !config.allow_msg_ttl) found.push(await estimateOldTtls(api, info))
  if (isMoved(config, after)) found.push(await estimateMove(api, info))
  return mergeLosses(found, messages)
}

const isMoved = (before: StreamConfig, after: StreamConfig): boolean =>
  (before.num_replicas || 1) !== (after.num_replicas || 1) ||
  !sameValue(before.placement ?? {}, after.placement ?? {})

/** Whether `max_msgs` and `max_bytes` delete stored messages. */
export async function discardsOld(api: JetStreamApi, {discard}: StreamConfig): Promise<boolean> {
  return discard !== 'new' || !(await jetstreamHas(api, 'keepsWithDiscardNew'))
}

const isExceeded = (limit: Integer | undefined, value: Integer) =>
  isInteger(limit) && limit > 0 && value > limit
/** Whether a limit is lower than before. 0 and -1 mean no limit. */
export const isLower = (
  limit: Integer | undefined,
  before: Integer | undefined,
): limit is Integer =>
  isInteger(limit) && limit > 0 && !(isInteger(before) && before > 0 && before <= limit)

/**
 * The number of messages above a limit for each subject; undefined if there are too many subjects
 * to count.
 */
async function countAboveLimit(
  api: JetStreamApi,
  info: LeaderInfo,
  limit: Integer,
): Promise<Integer | undefined> {
  const {state} = info
  const subjects = Number(state.num_subjects ?? 0)
  if (isInteger(state.num_subjects) && minus(state.messages, subjects) < limit) return 0
  if (limit === 1 && subjects > 0) return minus(state.messages, subjects)

  const counts = await listSubjectsIfCheap(api, info)
  return counts
    ?.filter(({messages}) => messages > limit)
    .reduce<Integer>((sum, {messages}) => plus(sum, minus(messages, limit)), 0)
}

/**
 * The messages that expire now or soon. Counts sequences, so it can include deleted messages.
 */
async function estimateExpiring(
  api: JetStreamApi,
  {config, state, ts}: LeaderInfo,
  maxAge: Integer,
): Promise<Loss> {
  const expiredBefore = serverClock({ts}) - Number(maxAge) / 1e6
  const oldest = expiredBefore + EXPIRING_SOON
  const firstTime = Date.parse(state.first_ts ?? '')
  if (firstTime >= oldest) return NO_LOSS

  // The first message to keep is between these sequences.
  let from = state.first_seq
  let to = plus(state.last_seq, 1)
  while (from < to) {
    const middle = half(plus(from, to))
    const message = await getMessage(api, config.name, {seq: middle, next_by_subj: '>'})
    if (message && Date.parse(message.time) < oldest) from = plus(message.seq, 1)
    else to = middle
  }

  const count = minInteger(minus(from, state.first_seq), state.messages)
  return {...lossOfAtMost(count, 'older messages'), isDelayed: firstTime > expiredBefore}
}
