import {counted, duration, formatNumber, isTime} from '#core/output/human.ts'
import {type ConsumerInfo, isAtMaxAckPending} from '../../api/consumers.ts'
import type {StreamInfo} from '../../api/streams.ts'
import {critical, type HealthProblem, isLeftToExpire, warning} from '../health.ts'
import {isNearLimit} from '../stream.ts'
import {type Backlog, measureBacklog} from './backlog.ts'
import {type Deletion, findCapacity, predictDeletion} from './deletion.ts'
import {measureAge, type StreamObservation} from './sample.ts'

// A number of messages says nothing about health: a fast consumer finishes a million in seconds.
// These rules compare times.

/** A younger backlog is a burst. A deletion within this time is reported even for a burst. */
const BURST_MS = 5000
/** Messages may wait this long, or for the ack wait of their consumer if that is longer. */
const MAX_WAIT_MS = 30_000
/** A deletion within this time is critical. */
const SOON_MS = 3_600_000

/** Whether one sample leaves it possible that a consumer is behind. */
export function mayBeBehind(observation: StreamObservation, consumer: ConsumerInfo): boolean {
  const {info} = observation
  if (!consumer.num_pending || !isTime(consumer.created)) return false
  // A connected mirror or source reports its own lag.
  if (consumer.config.sourcing && consumer.push_bound) return false
  if (isLeftToExpire(consumer)) return false
  // Server 2.9 can count a pending message that the stream no longer has.
  if (info.state.messages === 0) return false

  // The backlog may be older than a burst, or near a limit on the size or the age of the stream.
  const {age, distance} = measureBacklog(observation, consumer)
  const ageBoundMs = age.precision === 'exactly' ? age.ms : measureAge(info, info.state.first_ts)
  return (
    Math.min(ageBoundMs, measureAge(consumer, consumer.created)) >= BURST_MS ||
    isNearLimit(distance, findCapacity(info)?.messages) ||
    isNearLimit(ageBoundMs * 1e6, info.config.max_age)
  )
}

/** Finds the consumers whose messages wait too long, or are deleted before their delivery. */
export function findBehind(observation: StreamObservation): HealthProblem[] {
  const {info, consumers} = observation
  return consumers.flatMap((consumer) => {
    if (!mayBeBehind(observation, consumer)) return []

    const backlog = measureBacklog(observation, consumer)
    const deletion = predictDeletion(info, backlog)
    const isLosing = deletion !== undefined && deletion.ms < BURST_MS
    if (!isLosing && !waitsTooLong(consumer, backlog)) return []

    const isUrgent = deletion !== undefined && deletion.ms < SOON_MS
    if (!isUrgent && isSlowOnPurpose(consumer)) return []

    const evidence = `${describeBacklog(backlog)}; ${describeDeletionRisk(info, backlog, deletion)}`
    const problem = isUrgent ? critical('behind', evidence) : warning('behind', evidence)
    return [{...problem, consumer: consumer.name}]
  })
}

const isSlowOnPurpose = (consumer: ConsumerInfo) => {
  const {paused, config, num_waiting: waiting = 0} = consumer
  // The requests of an overflow consumer wait until its backlog reaches their threshold.
  const awaitsOverflow =
    config.priority_policy === 'overflow' && waiting > 0 && !isAtMaxAckPending(consumer)
  return paused || config.replay_policy === 'original' || awaitsOverflow
}

/** Whether messages wait too long for their delivery, or will at the present rate. */
function waitsTooLong(consumer: ConsumerInfo, {messages, age, rates}: Backlog): boolean {
  const maxWait = Math.max(MAX_WAIT_MS, Number(consumer.config.ack_wait ?? 0) / 1e6)
  // Messages from before the creation of a consumer did not wait for it.
  const waited = Math.min(age.ms, measureAge(consumer, consumer.created))
  if (waited < BURST_MS) return false
  if (!rates || rates.processed === 0) return waited >= maxWait

  const catchesUpSoon = rates.growth < 0 && (1000 * messages) / -rates.growth < maxWait
  if (catchesUpSoon) return false

  // The newest message waits until the whole backlog is processed. For a consumer that works, an
  // estimated age, which may be too high, is not enough for a finding.
  const waitOfNewest = (1000 * messages) / rates.processed
  return waitOfNewest >= maxWait || (age.precision !== 'about' && waited >= maxWait)
}

function describeBacklog(backlog: Backlog): string {
  const {ms, precision} = backlog.age
  const age = precision === 'exactly' ? duration(ms) : `${precision} ${duration(ms)}`
  const size = counted(backlog.messages, 'message')
  return `is ${size} behind${describeGrowth(backlog)}, the oldest undelivered is ${age} old`
}

function describeGrowth({messages, rates}: Backlog): string {
  if (!rates) return ''
  if (rates.growth === 0) return ' and not catching up'

  const speed = Math.abs(rates.growth)
  const rate =
    speed < 1
      ? `${formatNumber(Math.ceil(60 * speed))}/min`
      : `${formatNumber(Math.round(speed))}/s`
  if (rates.growth > 0) return ` and growing by ${rate}`
  return ` and shrinking by ${rate} (${duration((1000 * messages) / speed)} to go)`
}

/** Says when a limit deletes unread messages, or else which limit still could. */
function describeDeletionRisk(info: StreamInfo, backlog: Backlog, deletion?: Deletion): string {
  const {config} = info
  const {rates, distance, age} = backlog
  if (deletion) {
    const when = deletion.ms < 1000 ? 'now' : `in about ${duration(deletion.ms)}`
    return `the stream's ${deletion.limit} deletes unread messages ${when}`
  }
  if (!rates) return 'one sample does not show whether it grows, or reaches a limit of the stream'

  const capacity = findCapacity(info)
  if (capacity && isNearLimit(distance, capacity.messages)) {
    return `the stream's limit of ${capacity.limit} deletes unread messages when more arrive`
  }
  // TTLs are only ruled out if the next message was read, and never expires.
  if (config.allow_msg_ttl && (backlog.ttl !== Infinity || age.precision !== 'exactly')) {
    return 'messages with a TTL can expire unread'
  }

  const {max_msgs_per_subject: perSubject = 0, discard_new_per_subject: refuses} = config
  return perSubject > 0 && !refuses
    ? `the stream keeps only ${counted(perSubject, 'message')} per subject, read or not`
    : 'no limit deletes them at this rate'
}
