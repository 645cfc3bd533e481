import {SHORT_AGE} from './generate.ts'
import type {ConsumerRecord, StreamRecord} from './record.ts'

/** Clients that fetch nothing for this long have stopped. */
const SILENCE_MS = 60_000
/** The largest message of a history, with what the server adds. */
const MAX_SIZE = 250

/** The checks that have a reason to report a stream or one of its consumers. */
export function listReasons(record: StreamRecord, consumer?: string): string[] {
  const consumers = [...record.consumers.values()].filter(
    ({plan}) => plan.name === (consumer ?? plan.name),
  )
  const reasons = [
    findStreamReasons(record),
    ...consumers.map((one) => findConsumerReasons(record, one)),
  ]
  return reasons.flatMap((one) => Object.entries(one).flatMap(([check, is]) => (is ? check : [])))
}

function findStreamReasons({history, stored, bytes, consumers}: StreamRecord) {
  const {retention, discard, max_msgs = Infinity, max_bytes = Infinity} = history.settings
  const isStuck = (seq: number) =>
    [...consumers.values()].every(
      ({waiting, unacknowledged, plan}) =>
        !waiting.has(seq) && (unacknowledged.get(seq) ?? Infinity) >= (plan.maxDeliver ?? Infinity),
    )

  const hasNoRoom = bytes + bytes / stored.size > max_bytes
  const isNearlyFull = stored.size >= 0.9 * max_msgs || bytes >= 0.9 * max_bytes || hasNoRoom
  return {
    full: isNearlyFull && (discard === 'new' || retention !== 'limits'),
    interest: retention === 'interest' && consumers.size === 0,
    'stuck-messages': retention === 'workqueue' && [...stored.keys()].some(isStuck),
  }
}

function findConsumerReasons(record: StreamRecord, consumer: ConsumerRecord) {
  const {plan, waiting, unacknowledged, givenUp, lost} = consumer
  const open = [...unacknowledged].filter(([seq]) => !givenUp.has(seq))
  // The figures do not always show whether the message that was repeated is one of the open ones.
  const isRedelivering = open.length > 0 && [...unacknowledged.values()].some((count) => count > 1)
  return {
    skipped: lost.length > 0 || record.hasRace || looksLikeLoss(record, consumer),
    redelivered: isRedelivering || consumer.hasStaleCount,
    blocked: open.length >= (plan.maxPending ?? Infinity) && (waiting.size > 0 || isRedelivering),
    'no-client': waiting.size + open.length > 0 && Date.now() - record.began >= SILENCE_MS,
  }
}

/** Whether a message is still stored that has had its last delivery. */
export const hasExhausted = ({consumers}: StreamRecord): boolean =>
  [...consumers.values()].some(({plan, unacknowledged}) =>
    [...unacknowledged.values()].some((count) => count >= (plan.maxDeliver ?? Infinity)),
  )

/** The sequences between the position of a consumer and the first message of its stream. */
function listGap({stored, lastSeq}: StreamRecord, {position}: ConsumerRecord): number[] {
  const [first = lastSeq + 1] = stored.keys()
  return Array.from({length: Math.max(0, first - position - 1)}, (_, i) => position + 1 + i)
}

/**
 * A client deleted a message before its delivery, and the stream has reached a limit since. The
 * figures are the same as if the limit had deleted it.
 */
export function looksLikeLoss(record: StreamRecord, consumer: ConsumerRecord): boolean {
  const {max_msgs, max_bytes = Infinity, max_age} = record.history.settings
  const isReached =
    record.stored.size === max_msgs || record.bytes + MAX_SIZE > max_bytes || max_age === SHORT_AGE
  const isDeleted = (seq: number) => ['deleted', 'purged'].includes(record.removed.get(seq) ?? '')
  return isReached && consumer.takesAll && listGap(record, consumer).some(isDeleted)
}

/** Why the figures of a server need not prove the loss of a consumer; undefined if they do. */
export function findObstacle(record: StreamRecord, consumer: ConsumerRecord): string | undefined {
  const {kind, copies, settings} = record.history
  const {lost, passed, plan} = consumer
  const gap = listGap(record, consumer)
  const recent = lost.slice(passed).filter(({seq}) => gap.includes(seq))

  if (lost.length === passed) return 'a pull request or purge has moved the consumer since'
  if (record.hasRace) return 'messages expired during a step'
  if (recent.length === 0) return 'an older message is still stored'
  if (!consumer.takesAll) return 'the consumer has a filter'
  if (plan.filter && (kind === 'mirror' || kind === 'source')) return 'the consumer has a filter'
  if (kind === 'mirror' && copies) return 'the mirror has a filter'
  if (plan.policy === 'last_per_subject') return 'the consumer skips older messages'
  if (plan.policy === 'last' && gap.length === 1) return 'the consumer skips older messages'
  if (settings.max_age === SHORT_AGE) {
    const isLastLost = lost.some(({seq}) => seq === record.lastSeq)
    return isLastLost && settings.retention === 'limits' ? undefined : 'others removed messages too'
  }
  if ((settings.max_msgs_per_subject ?? Infinity) < 100) return 'newer messages replace older ones'
  if (recent.every(({cause}) => cause === 'ttl')) return 'a TTL leaves no trace'

  const {max_msgs, max_bytes = Infinity, discard} = settings
  const hasNoRoom = record.bytes + record.bytes / record.stored.size > max_bytes
  const isFull = discard === 'old' && (record.stored.size === max_msgs || hasNoRoom)
  return isFull ? undefined : 'the stream is below its limits'
}

/** The number that a finding must state, if limits have deleted everything in the gap. */
export function countMissed(record: StreamRecord, consumer: ConsumerRecord): number | undefined {
  const gap = listGap(record, consumer)
  const recent = consumer.lost.slice(consumer.passed).map(({seq}) => seq)
  const isAllLost = gap.every((seq) => recent.includes(seq))
  return isAllLost && !record.history.settings.max_msgs_per_subject ? gap.length : undefined
}
