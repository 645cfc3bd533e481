import {bytes, counted, isTime, nanoDuration, serverClock} from '#core/output/human.ts'
import type {ConsumerInfo} from '../../api/consumers.ts'
import {hasOlderMessages, type StreamInfo} from '../../api/streams.ts'
import {critical, type HealthProblem, isLeftToExpire} from '../health.ts'
import {isNearLimit} from '../stream.ts'
import {receivesAll} from './backlog.ts'
import {hasPosition, INTERVAL_MS, measureAge, type Sample, subtract} from './sample.ts'

// Servers do not count what a consumer has missed. They only show a gap between its position and
// the first message of the stream. Newer values of a key, deletions by clients and messages on
// other subjects leave such a gap, too. A purge does not: it moves the consumers.

/** The sequences that a consumer has not delivered, and that its stream no longer has. */
type Gap = {info: StreamInfo; consumer: ConsumerInfo; size: number}

/** Finds the consumers whose next messages a limit has deleted. */
export const findSkipped = (sample: Sample): HealthProblem[] =>
  listGaps(sample).flatMap((gap) => {
    const limit = proveLoss(gap)
    if (!limit) return []

    const messages = `${isCountExact(gap) ? '' : 'up to '}${counted(gap.size, 'message')}`
    const evidence = `has missed ${messages} since its last delivery, because the stream deleted them; ${limit}`
    return [{...critical('skipped', evidence), consumer: gap.consumer.name}]
  })

/** Finds the consumers for which the figures allow a loss, but do not prove it. */
export const findPossiblySkipped = (sample: Sample): {consumer: string; evidence: string}[] =>
  listGaps(sample).flatMap((gap) => {
    const {info, consumer, size} = gap
    // With a filter, the position stays behind other subjects while there is nothing to deliver.
    const isUnread = Boolean(consumer.num_pending) && !hasClient(consumer)
    if (!receivesAll(info, consumer) && !isUnread) return []
    if (proveLoss(gap) || !mayHaveReachedLimit(gap)) return []

    const evidence = `may have missed up to ${counted(size, 'message')} that the stream no longer has`
    return [{consumer: consumer.name, evidence}]
  })

const hasClient = ({num_waiting, push_bound}: ConsumerInfo) => Boolean(num_waiting || push_bound)
const hasDelivered = ({delivered}: ConsumerInfo) => Boolean(delivered?.consumer_seq)

function listGaps({info, consumers}: Sample): Gap[] {
  return consumers.filter(hasPosition).flatMap((consumer) => {
    const size = subtract(info.state.first_seq, consumer.delivered?.stream_seq) - 1
    const isUpToDate = hasClient(consumer) && !consumer.num_pending
    return size > 0 && !isUpToDate && !isLeftToExpire(consumer) ? [{info, consumer, size}] : []
  })
}

/** Describes the limit that has deleted a message of the consumer, if their state shows that. */
function proveLoss(gap: Gap): string | undefined {
  if (!wantedAny(gap) || isOutdated(gap)) return undefined
  if (hasExpiredAll(gap)) return describeAge(gap.info)
  if (mayHaveReplaced(gap.info)) return undefined
  return findReachedLimit(gap) ?? findOnlyCause(gap)
}

/** Whether the gap has a message that the consumer would have delivered. */
function wantedAny({info, consumer, size}: Gap): boolean {
  const {mirror} = info.config
  // A mirror leaves out the sequences that it does not copy.
  const hasOwnGaps = mirror?.filter_subject || mirror?.subject_transforms?.length
  if (hasOwnGaps || (mirror && info.state.num_deleted) || !receivesAll(info, consumer)) return false

  const isOlderThanMessages = info.state.messages === 0 || isOlder(consumer, info.state.first_ts)
  switch (consumer.config.deliver_policy) {
    case 'last_per_subject':
      return isOlderThanMessages
    case 'last':
      // Server 2.10 starts at the last sequence even if that is gone, and with replicas reports
      // position 0 until the first delivery.
      if (hasDelivered(consumer)) return true
      return size > 1 && (isOlderThanMessages || Boolean(consumer.delivered?.stream_seq))
    case 'by_start_time':
      return (
        hasDelivered(consumer) ||
        isOlder(consumer, info.state.last_ts) ||
        Date.parse(consumer.config.opt_start_time ?? '') <= Date.parse(info.state.last_ts ?? '')
      )
    default:
      return true
  }
}

const isOlder = ({created = ''}: ConsumerInfo, time = ''): boolean =>
  Date.parse(created) < Date.parse(time)

/** Whether a busy consumer was asked before its stream, and may have moved on since. */
const isOutdated = ({info, consumer}: Gap): boolean =>
  serverClock(consumer) < Date.parse(info.state.last_ts ?? '') &&
  isTime(consumer.delivered?.last_active) &&
  measureAge(consumer, consumer.delivered.last_active) < INTERVAL_MS

/** Whether a subject can be at its limit, where each new message replaces an older one. */
function mayHaveReplaced({config, state}: StreamInfo): boolean {
  const {max_msgs_per_subject: limit = 0, discard_new_per_subject: refuses} = config
  const mostOnOneSubject = subtract(state.messages, state.num_subjects || 1) + 1
  return limit > 0 && !refuses && (state.messages === 0 || mostOnOneSubject >= limit)
}

const isCountExact = ({info, consumer, size}: Gap): boolean =>
  size === 1 || (!mayHaveReplaced(info) && consumer.config.deliver_policy !== 'last_per_subject')

/** Whether the max age has passed since a time. */
const isExpired = (info: StreamInfo, time: string | undefined): boolean =>
  Boolean(info.config.max_age) &&
  isTime(time) &&
  measureAge(info, time) * 1e6 >= Number(info.config.max_age)

const describeAge = ({config}: StreamInfo) => `the max age is ${nanoDuration(config.max_age ?? 0)}`

/** Whether even the last message has expired, which no newer one can have replaced. */
function hasExpiredAll({info, consumer}: Gap): boolean {
  const {config, state} = info
  // Other consumers may have finished the messages from before this one.
  const wasForConsumer =
    config.retention === 'limits' || !hasDelivered(consumer) || isOlder(consumer, state.last_ts)
  return state.messages === 0 && isExpired(info, state.last_ts) && wasForConsumer
}

function findReachedLimit({info, consumer, size}: Gap): string | undefined {
  const {config, state} = info
  const {max_msgs: maxMessages = 0, max_bytes: maxBytes = 0} = config
  if (state.messages === 0) return undefined

  if (config.discard !== 'new') {
    if (maxMessages > 0 && state.messages >= maxMessages) {
      return `the stream is at its limit of ${counted(maxMessages, 'message')}`
    }
    // The free space is less than the last message that was deleted, whose size is not known.
    if (hasNoRoom(info, isNearLimit(state.bytes, maxBytes) ? size : 1)) {
      return `the stream is at its limit of ${bytes(maxBytes)}`
    }
  }

  const isFirstExpiring = isNearLimit(measureAge(info, state.first_ts) * 1e6, config.max_age)
  const {last_active: lastDelivery} = consumer.delivered ?? {}
  const wasAway = isExpired(info, hasDelivered(consumer) ? lastDelivery : consumer.created)
  return (isFirstExpiring && mayHaveExpired(info)) || wasAway ? describeAge(info) : undefined
}

/** Whether this many more messages of the average size would exceed the limit on bytes. */
function hasNoRoom({config: {max_bytes: limit = 0}, state}: StreamInfo, count: number): boolean {
  const needed = (count * Number(state.bytes)) / Number(state.messages)
  return limit > 0 && needed > subtract(limit, state.bytes)
}

/** The messages of a mirror or a restored stream can be older than the stream. */
const mayHaveExpired = (info: StreamInfo): boolean =>
  isExpired(info, info.created) ||
  Boolean(info.config.max_age && (info.config.mirror || hasOlderMessages(info)))

function mayHaveReachedLimit({info, size}: Gap): boolean {
  const {config, state} = info
  const {max_msgs: maxMessages = 0} = config
  const isOverflow =
    (maxMessages > 0 && size > subtract(maxMessages, state.messages)) || hasNoRoom(info, size)
  return (
    (isOverflow && config.discard !== 'new') ||
    mayHaveExpired(info) ||
    config.allow_msg_ttl === true
  )
}

/** If clients may not delete messages, only a limit can have done so. */
function findOnlyCause(gap: Gap): string | undefined {
  const {deny_delete, retention, mirror, max_msgs_per_subject: perSubject = 0} = gap.info.config
  const hasNoOther = deny_delete && retention === 'limits' && !mirror && perSubject <= 0
  return hasNoOther && mayHaveReachedLimit(gap) ? 'only limits can delete messages' : undefined
}
