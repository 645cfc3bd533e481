import {maxOfList, minus} from '#core/base/integers.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import {counted, formatNumber, isTime, localTime, serverClock} from '#core/output/human.ts'
import {
  type ConsumerInfo,
  isAtMaxAckPending,
  isPush,
  type ListedConsumer,
} from '../api/consumers.ts'
import {isOnline} from '../api/offline.ts'
import {clusterProblems, critical, type HealthProblem, isLeftToExpire, warning} from './health.ts'

/**
 * Clients that acknowledge or fetch nothing for this long have stopped, unless the ack wait is
 * longer.
 */
export const SILENCE_MS = 60_000

/**
 * Finds problems in the state of a consumer.
 *
 * @param silence the time (ms) without a request after which it has no client
 */
export function consumerProblems(info: ListedConsumer, silence = SILENCE_MS): HealthProblem[] {
  if (!isOnline(info)) return clusterProblems(info)
  return [
    ...clusterProblems(info),
    ...(info.paused
      ? [warning('paused', `is paused until ${localTime(info.config.pause_until)}`)]
      : []),
    ...findBlocked(info),
    ...findRedelivered(info),
    ...findUnrequested(info, silence),
    ...findAbandoned(info),
  ]
}

/** Describes problems of a consumer: `ORDERS > DISPATCH is paused …`. */
export const consumerWarnings = (info: ListedConsumer): string[] =>
  consumerProblems(info).map(({evidence}) => `${info.stream_name} > ${info.name} ${evidence}`)

/** Whether clients acknowledged a message lately. */
export function isAcknowledging(info: Pick<ConsumerInfo, 'config' | 'ack_floor' | 'ts'>): boolean {
  const maxSilence = Math.max(SILENCE_MS, Number(info.config.ack_wait ?? 0) / 1e6)
  return measureSilence(info, [info.ack_floor?.last_active]) < maxSilence
}

/**
 * A consumer whose clients acknowledge messages may reach `max_ack_pending` at times. That is only
 * a warning, and only if other messages have to wait.
 */
function findBlocked(info: ConsumerInfo): HealthProblem[] {
  if (info.paused || !isAtMaxAckPending(info)) return []
  const {config, num_pending: pending = 0} = info
  // Reaching the limit is normal in two cases: one message in progress reaches a limit of 1, and
  // the server pushes a backlog to a client until it reaches any limit.
  if ((config.max_ack_pending === 1 || info.push_bound) && isFirstAttempt(info)) return []
  const isWorking = isAcknowledging(info)
  if (pending === 0 && (isWorking || isFirstAttempt(info))) return []
  const evidence = describeBlocked(info)
  return [isWorking ? warning('blocked', evidence) : critical('blocked', evidence)]
}

export const describeBlocked = ({config}: ConsumerInfo): string =>
  `is blocked: max ack pending (${formatNumber(config.max_ack_pending ?? 0)}) reached`

/**
 * Whether no message was redelivered, and the last delivery is within the ack wait. The consumers
 * of mirrors and sources have no ack wait, so SILENCE_MS replaces it.
 */
const isFirstAttempt = (info: ConsumerInfo): boolean =>
  countRedeliveries(info) === 0 &&
  measureSilence(info, [info.delivered?.last_active]) <
    (Number(info.config.ack_wait) / 1e6 || SILENCE_MS)

export type Deliveries = Pick<
  ConsumerInfo,
  'config' | 'delivered' | 'ack_floor' | 'num_redelivered' | 'num_ack_pending'
>

/**
 * The number of unacknowledged messages that were delivered more than once. `num_redelivered` also
 * counts those that reached `max_deliver`, for as long as the stream has them.
 */
export function countRedeliveries(info: Deliveries): number {
  const {config, delivered, ack_floor: floor} = info
  const reported = Number(info.num_redelivered ?? 0)
  const unacknowledged = Number(info.num_ack_pending ?? 0)
  // Older servers still count messages that were purged.
  if ((config.max_deliver ?? 0) <= 0) return Math.min(reported, unacknowledged)
  if (config.max_deliver === 1) return 0

  const deliveriesSinceFloor = Number(minus(delivered?.consumer_seq ?? 0, floor?.consumer_seq ?? 0))
  const sequencesSinceFloor = Number(minus(delivered?.stream_seq ?? 0, floor?.stream_seq ?? 0))

  // As many deliveries as sequences means that none was repeated. With a filter, or before the
  // first acknowledgement, the sequences can include messages that were never delivered.
  const isFiltered = Boolean(config.filter_subject || config.filter_subjects?.length)
  if (!isFiltered && floor?.consumer_seq && deliveriesSinceFloor === sequencesSinceFloor) return 0
  // One delivery of each unacknowledged message was its first. Only the rest can be repetitions.
  return Math.max(0, Math.min(reported, unacknowledged, deliveriesSinceFloor - unacknowledged))
}

/** The number of messages that have reached `max_deliver`, as far as `num_redelivered` shows. */
export const countExhausted = (info: Deliveries): number =>
  (info.config.max_deliver ?? 0) > 0
    ? Number(info.num_redelivered ?? 0) - countRedeliveries(info)
    : 0

export const describeGivingUp = (count: number): string =>
  `has given up on ${counted(count, 'message')} after the last delivery`

function findRedelivered(info: ConsumerInfo): HealthProblem[] {
  const count = countRedeliveries(info)
  if (count === 0) return []
  return [
    warning(
      'redelivered',
      `has ${formatNumber(count)} ${count === 1 ? 'redelivery' : 'redeliveries'}`,
    ),
  ]
}

/** Finds messages that nobody requests. Clients may pause between two requests. */
function findUnrequested(info: ConsumerInfo, silence: number): HealthProblem[] {
  const {config, created, delivered, ack_floor, num_pending: pending = 0} = info
  const isUsed = isPush(config)
    ? info.push_bound
    : (info.num_waiting ?? 0) > 0 || (info.num_ack_pending ?? 0) > 0
  if (pending === 0 || isUsed || info.paused || !isTime(created)) return []
  if (isLeftToExpire(info)) return []
  if (measureSilence(info, [created, delivered?.last_active, ack_floor?.last_active]) < silence) {
    return []
  }

  const evidence = `has ${counted(pending, 'message')} waiting, no active client`
  return [warning('no-client', evidence + describeGroup(config) + describePullLimits(config))]
}

/** Finds unacknowledged messages of a pull consumer whose clients have not come back for them. */
function findAbandoned(info: ConsumerInfo): HealthProblem[] {
  const {config, created, delivered, ack_floor, num_ack_pending: unacknowledged = 0} = info
  if (isPush(config) || unacknowledged === 0 || (info.num_waiting ?? 0) > 0) return []
  if (info.paused || findBlocked(info).length > 0 || !isTime(created)) return []

  const longestWait = maxOfList([config.ack_wait ?? 0, ...(config.backoff ?? [])].map(Number)) / 1e6
  const silence = measureSilence(info, [created, delivered?.last_active, ack_floor?.last_active])
  if (silence < Math.max(SILENCE_MS, 2 * longestWait)) return []

  const evidence = `has ${counted(unacknowledged, 'unacknowledged message')}, no active client${describePullLimits(config)}`
  return [
    warning(
      'no-client',
      `${evidence}; this is harmless if a client has delayed a nak, or works on a long job`,
    ),
  ]
}

/** A push consumer delivers only if its subscriber has the same queue group, or both have none. */
function describeGroup(config: ConsumerInfo['config']): string {
  if (!isPush(config)) return ''
  const {deliver_group: group} = config
  return group
    ? ` in the queue group ${group}`
    : '; it has no deliver group, so subscribers in a queue group do not count'
}

/** The server refuses a request above these at once, so that it never counts as waiting. */
function describePullLimits({max_batch, max_bytes, max_expires}: ConsumerInfo['config']): string {
  const limits = [
    Number(max_batch) > 0 && `--max-pull-batch ${max_batch}`,
    Number(max_bytes) > 0 && `--max-pull-bytes ${max_bytes}`,
    Number(max_expires) > 0 && `--max-pull-expire ${formatNanoseconds(max_expires!)}`,
  ].filter(Boolean)
  return limits.length > 0 ? `, or its requests exceed ${limits.join(' or ')}` : ''
}

/** Milliseconds since the last of these times; Infinity without one. */
const measureSilence = (info: {ts?: string}, times: (string | undefined)[]): number =>
  serverClock(info) - maxOfList(times.filter(isTime).map((time) => Date.parse(time)))
