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
// So a loss is proven only if the consumer wanted a message of the gap, and the state of the stream
// shows a limit that deletes. If a limit only may have been reached, the loss is possible.

/** The `size` sequences that a consumer has not delivered, and that its stream no longer has. */
type Gap = {info: StreamInfo; consumer: ConsumerInfo; size: number}

/** Finds the consumers whose next messages a limit has deleted. */
export const findSkipped = (sample: Sample): HealthProblem[] =>
  listGaps(sample).flatMap((gap) => {
    const cause = describeProvenLoss(gap)
    if (!cause) return []

    const messages = `${isCountExact(gap) ? '' : 'up to '}${counted(gap.size, 'message')}`
    const evidence = `has missed ${messages} since its last delivery, because the stream deleted them; ${cause}`
    return [{...critical('skipped', evidence), consumer: gap.consumer.name}]
  })

/** Finds the consumers for which the figures allow a loss, but do not prove it. */
export const findPossiblySkipped = (sample: Sample): {consumer: string; evidence: string}[] =>
  listGaps(sample).flatMap((gap) => {
    const {info, consumer, size} = gap
    // With a filter, the position stays behind other subjects while there is nothing to deliver.
    const hasBacklogWithoutClient = Boolean(consumer.num_pending) && !hasClient(consumer)
    if (!receivesAll(info, consumer) && !hasBacklogWithoutClient) return []
    if (describeProvenLoss(gap) || !mayHaveReachedAnyLimit(gap)) return []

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
function describeProvenLoss(gap: Gap): string | undefined {
  if (!containsMessageForConsumer(gap) || mayHaveOutdatedPosition(gap)) return undefined
  // A limit per subject leaves gaps by replacing old values, which is no loss. Only the expiry of
  // the last message is proof in spite of such a limit, so it is checked first.
  if (hasLastMessageExpired(gap)) return describeMaxAge(gap.info)
  if (mayBeAtSubjectLimit(gap.info)) return undefined
  return describeReachedLimit(gap) ?? describeIfOnlyLimitsDelete(gap)
}

/** Whether the gap has a message that the consumer would have delivered. */
function containsMessageForConsumer({info, consumer, size}: Gap): boolean {
  const {mirror} = info.config
  // A mirror leaves out the sequences that it does not copy.
  const isFilteredMirror = mirror?.filter_subject || mirror?.subject_transforms?.length
  if (isFilteredMirror || (mirror && info.state.num_deleted) || !receivesAll(info, consumer)) {
    return false
  }

  const isOlderThanAllMessages =
    info.state.messages === 0 || wasCreatedBefore(consumer, info.state.first_ts)
  switch (consumer.config.deliver_policy) {
    case 'last_per_subject':
      // Such a consumer skips old messages on purpose, but not those from after its creation.
      return isOlderThanAllMessages
    case 'last':
      // Server 2.10 starts at the last sequence even if that is gone, and with replicas reports
      // position 0 until the first delivery. So neither a gap of 1 nor position 0 is proof alone.
      if (hasDelivered(consumer)) return true
      return size > 1 && (isOlderThanAllMessages || Boolean(consumer.delivered?.stream_seq))
    case 'by_start_time':
      // A new consumer whose start is after the last message has skipped the gap on purpose.
      return (
        hasDelivered(consumer) ||
        wasCreatedBefore(consumer, info.state.last_ts) ||
        Date.parse(consumer.config.opt_start_time ?? '') <= Date.parse(info.state.last_ts ?? '')
      )
    default:
      return true
  }
}

const wasCreatedBefore = ({created = ''}: ConsumerInfo, time = ''): boolean =>
  Date.parse(created) < Date.parse(time)

/** Whether a busy consumer was looked up before its stream, and may have moved on since. */
const mayHaveOutdatedPosition = ({info, consumer}: Gap): boolean =>
  serverClock(consumer) < Date.parse(info.state.last_ts ?? '') &&
  isTime(consumer.delivered?.last_active) &&
  measureAge(consumer, consumer.delivered.last_active) < INTERVAL_MS

/** Whether a subject can be at its limit, where each new message replaces an older one. */
function mayBeAtSubjectLimit({config, state}: StreamInfo): boolean {
  const {max_msgs_per_subject: limit = 0, discard_new_per_subject: refusesNew} = config
  // Every other subject has at least one message.
  const mostOnOneSubject = subtract(state.messages, state.num_subjects || 1) + 1
  return limit > 0 && !refusesNew && (state.messages === 0 || mostOnOneSubject >= limit)
}

/** Whether the consumer would have delivered every message of the gap. */
const isCountExact = ({info, consumer, size}: Gap): boolean =>
  size === 1 ||
  (!mayBeAtSubjectLimit(info) && consumer.config.deliver_policy !== 'last_per_subject')

/** Whether the max age (in nanoseconds) has passed since a time. */
const hasMaxAgePassed = (info: StreamInfo, time: string | undefined): boolean =>
  Boolean(info.config.max_age) &&
  isTime(time) &&
  measureAge(info, time) * 1e6 >= Number(info.config.max_age)

const describeMaxAge = ({config}: StreamInfo) =>
  `the max age is ${nanoDuration(config.max_age ?? 0)}`

/** Whether even the last message has expired, which no newer one can have replaced. */
function hasLastMessageExpired({info, consumer}: Gap): boolean {
  const {config, state} = info
  // With other retentions, messages from before the creation of this consumer may have been removed
  // because other consumers acknowledged them.
  const cannotBeAckedByOthers =
    config.retention === 'limits' ||
    !hasDelivered(consumer) ||
    wasCreatedBefore(consumer, state.last_ts)
  return state.messages === 0 && hasMaxAgePassed(info, state.last_ts) && cannotBeAckedByOthers
}

/** Describes a limit on messages, bytes or age at which the stream is deleting messages. */
function describeReachedLimit({info, consumer, size}: Gap): string | undefined {
  const {config, state} = info
  const {max_msgs: maxMessages = 0, max_bytes: maxBytes = 0} = config
  if (state.messages === 0) return undefined

  if (config.discard !== 'new') {
    if (maxMessages > 0 && state.messages >= maxMessages) {
      return `the stream is at its limit of ${counted(maxMessages, 'message')}`
    }
    // The free space is less than the last deleted message, whose size is not known. Near the
    // limit, assume as many average messages as the gap has. Otherwise, assume one.
    const assumedCount = isNearLimit(state.bytes, maxBytes) ? size : 1
    if (wouldExceedMaxBytes(info, assumedCount)) {
      return `the stream is at its limit of ${bytes(maxBytes)}`
    }
  }

  // The gap is older than the first message, so it has expired if that one is about to. A consumer
  // that was away for the whole max age has also left its next messages time to expire.
  const firstAgeNs = measureAge(info, state.first_ts) * 1e6
  const isFirstExpiring = isNearLimit(firstAgeNs, config.max_age) && mayHaveReachedMaxAge(info)
  const idleSince = hasDelivered(consumer) ? consumer.delivered?.last_active : consumer.created
  return isFirstExpiring || hasMaxAgePassed(info, idleSince) ? describeMaxAge(info) : undefined
}

/** Whether this many more messages of the average size would exceed the limit on bytes. */
function wouldExceedMaxBytes(
  {config: {max_bytes: limit = 0}, state}: StreamInfo,
  count: number,
): boolean {
  const needed = (count * Number(state.bytes)) / Number(state.messages)
  return limit > 0 && needed > subtract(limit, state.bytes)
}

/**
 * Whether any message can have expired so far: the stream is older than its max age, or it is a
 * mirror or was restored, so that its messages can be older than the stream.
 */
const mayHaveReachedMaxAge = (info: StreamInfo): boolean =>
  hasMaxAgePassed(info, info.created) ||
  Boolean(info.config.max_age && (info.config.mirror || hasOlderMessages(info)))

/** Whether the messages of the gap would exceed max_msgs or max_bytes, or can have expired. */
function mayHaveReachedAnyLimit({info, size}: Gap): boolean {
  const {config, state} = info
  const {max_msgs: maxMessages = 0} = config
  const exceedsSizeLimit =
    (maxMessages > 0 && size > subtract(maxMessages, state.messages)) ||
    wouldExceedMaxBytes(info, size)
  return (
    (exceedsSizeLimit && config.discard !== 'new') ||
    mayHaveReachedMaxAge(info) ||
    config.allow_msg_ttl === true
  )
}

/** If clients may not delete messages, only a limit can have done so. */
function describeIfOnlyLimitsDelete(gap: Gap): string | undefined {
  const {deny_delete, retention, mirror, max_msgs_per_subject: perSubject = 0} = gap.info.config
  const onlyLimitsDelete = deny_delete && retention === 'limits' && !mirror && perSubject <= 0
  return onlyLimitsDelete && mayHaveReachedAnyLimit(gap)
    ? 'only limits can delete messages'
    : undefined
}
