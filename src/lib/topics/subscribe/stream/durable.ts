// `subscribe --durable` finds or creates a durable consumer (`openDurable`), and receives its
// messages (`readDurable`). An `Intake` counts the messages and passes them on to the output.
// A reader that does not acknowledge may never reach the last message: the consumer is blocked at
// its max ack pending, and repeats messages after its ack wait.

import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {
  type ConsumerInfo,
  consumerInfo,
  consumerInfoIfPermitted,
  isPush,
} from '#core/jetstream/api/consumers.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {sendConsumer} from '#core/jetstream/api/destructive/requests.ts'
import {isAtEnd} from '#core/jetstream/consume/look-up.ts'
import {refuseIfDeliveryDeletes} from '#core/jetstream/consume/no-ack.ts'
import {Pull} from '#core/jetstream/consume/pull.ts'
import {Push} from '#core/jetstream/consume/push.ts'
import {byServerClock} from '#core/jetstream/read/position.ts'
import {deliverPolicy} from '#core/jetstream/read/temporary.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {onlyCountsMessages, START_FLAGS, type SubscribeFlags} from '../flags.ts'
import type {Intake} from './intake.ts'
import {describeStartForStream, startFromFlags} from './source.ts'

/** How often to check whether a push consumer is empty. */
const EMPTY_CHECK_MS = 500

/**
 * Finds the consumer of --durable, or creates a pull consumer that starts where the flags say.
 *
 * @returns `acknowledged` if its messages are to be acknowledged; `leavesPending` if they are not,
 *   although the consumer expects it
 * @throws UsageError if --ack does not fit the consumer
 */
export async function openDurable(
  api: JetStreamApi,
  stream: string,
  name: string,
  flags: SubscribeFlags,
  reporter: Reporter,
): Promise<{info: ConsumerInfo; acknowledged: boolean; leavesPending: boolean}> {
  // Undefined if there is no such consumer. If the user may not look it up, it is assumed to exist.
  const existing = await ifFound(consumerInfoIfPermitted(api, stream, name))
  const info = existing ?? (await createDurable(api, stream, name, flags))
  const {ack_policy: policy = 'explicit'} = info.config
  const expectsAcks = policy === 'explicit' || policy === 'all'
  if (flags.ack && !expectsAcks) {
    throw new UsageError(
      `--ack and the consumer ${stream} > ${name} contradict each other: its ack policy is ${policy}`,
      'leave out --ack',
    )
  }

  if (flags.backup !== undefined && info.config.headers_only) {
    throw new UsageError(
      `--backup: the consumer ${stream} > ${name} delivers only headers, so the backup would lack the bodies`,
      'use another consumer, or nats backup stream',
    )
  }
  const onlyCounts = onlyCountsMessages(flags)
  if (flags.ack === false || onlyCounts) {
    await refuseIfDeliveryDeletes(api, info, reporter, {onlyCounts})
  }
  if (onlyCounts && info.config.max_deliver === 1) {
    throw new UsageError(
      `counting would use up the only delivery of the messages of ${stream} > ${name}`,
      'omit --durable',
    )
  }

  const acknowledged = expectsAcks && flags.ack !== false && !onlyCounts
  const subscribing = `Subscribing to JetStream Stream "${stream}" using`
  if (existing) {
    reporter.notice(`${subscribing} ${describeExisting(existing, name)}`)
    reportIgnoredStart(existing, flags, reporter)
  } else {
    reporter.notice(`${subscribing} new pull consumer "${name}" ${describeStartForStream(flags)}`)
  }
  const leavesPending = expectsAcks && !acknowledged
  if (leavesPending) reporter.notice('Messages are not acknowledged, and will be delivered again')
  return {info, acknowledged, leavesPending}
}

/** If the user may not look up a consumer, its information has only the names. */
const wasLookedUp = ({created}: ConsumerInfo) => Boolean(created)

function describeExisting(info: ConsumerInfo, name: string): string {
  if (!wasLookedUp(info)) return `consumer "${name}"`
  return `existing ${isPush(info.config) ? 'push' : 'pull'} consumer "${name}"`
}

/** A flag such as --last applies only to a new consumer. */
function reportIgnoredStart(info: ConsumerInfo, flags: SubscribeFlags, reporter: Reporter): void {
  const ignored = START_FLAGS.find((start) => flags[start] !== undefined && flags[start] !== false)
  if (!ignored) return
  const reason = wasLookedUp(info)
    ? 'The consumer exists and continues from its position'
    : 'Not permitted to look up the consumer'
  reporter.inform(`${reason}: --${ignored} is ignored`)
}

async function createDurable(
  api: JetStreamApi,
  stream: string,
  name: string,
  flags: SubscribeFlags,
) {
  const start = await byServerClock(api, stream, startFromFlags(flags))
  // The server requires a filter for the deliver policy last_per_subject.
  const filter = 'lastPerSubject' in start ? {filter_subject: '>'} : {}
  const config = {
    name,
    durable_name: name,
    ack_policy: 'explicit',
    ...deliverPolicy(start),
    ...filter,
  }
  // `sendConsumer` requires an announcement, but a new consumer needs no warning or question.
  return sendConsumer(api, stream, config, Announcement.forOwnData(stream), 'create')
}

/**
 * The number of messages that a reader can get without acknowledging one. After max ack pending,
 * the consumer would only repeat them, and use up their deliveries.
 *
 * @param count the number that the user wants; here and in the result, 0 means no limit
 */
export function limitToMaxAckPending({config}: ConsumerInfo, count: number): number {
  const maxAckPending = Number(config.max_ack_pending ?? 0)
  const hasLimit = maxAckPending > 0 && config.ack_policy !== 'none'
  const isWithinLimit = count > 0 && count <= maxAckPending
  return !hasLimit || isWithinLimit ? count : maxAckPending
}

/** @throws CliError (9) if a read without acknowledgements has ended before the last message */
export async function failIfUnread(
  api: JetStreamApi,
  {stream_name: stream, name}: ConsumerInfo,
  {received, pending}: Intake,
): Promise<void> {
  if (received > 0 && pending === 0) return

  // Another reader may have taken the rest.
  const current = await ifSuccessful(consumerInfo(api.asOptional, stream, name))
  const unread = current?.num_pending ?? pending
  if (unread === 0) return

  throw new CliError(
    `Consumer ${stream} > ${name} has ${counted(unread, 'more message')}, but without acknowledgements, reading ends at its max ack pending or ack wait`,
    {
      exitCode: ExitCode.Partial,
      hint: `to read the whole backlog without consuming it, run: ${shellLine`nats stream cat ${stream} --consumer ${name}`}`,
    },
  )
}

/**
 * Warns of --count with a push consumer that has a max deliver. It sends messages without a
 * request, so those beyond the count use up a delivery, even if the subscription has a limit.
 *
 * @throws UsageError if a program would never get some messages
 */
export function checkPushCount(
  {stream_name: stream, name, config, num_pending: pending = 0}: ConsumerInfo,
  {count, hasCommand}: {count: number; hasCommand: boolean},
  reporter: Reporter,
): void {
  const maxDeliver = Number(config.max_deliver)
  const limitsDeliveries = maxDeliver > 0
  if (!isPush(config) || count === 0 || !limitsDeliveries) return

  const cause = `${stream} > ${name} is a push consumer, so it sends more messages than --count`
  if (hasCommand && maxDeliver === 1 && pending > count) {
    throw new UsageError(
      `${cause}, and never delivers them again`,
      'use --terminate-at-end instead of --count, or a pull consumer',
    )
  }
  reporter.warn(`${cause}: each one counts as a delivery attempt (max deliver is ${maxDeliver})`)
}

export type DurableOptions = {
  /** Stop after this number of messages; 0 for never. */
  count: number
  /** End when the consumer has no more messages. */
  untilEmpty?: boolean
  /** With `untilEmpty`: also end at max ack pending, and before a message is repeated. */
  untilBlocked?: boolean
  /** Request one message at a time, because processing takes long. */
  oneByOne?: boolean
  /** Ends reading after the messages that are requested or on their way. */
  drain?: AbortSignal
  reporter: Reporter
}

/**
 * Receives messages of a consumer until the intake stops, or the options end the reading.
 *
 * @param intake passes the messages to the sink, and applies --count and --wait
 * @throws as Pull.run and Push.run
 */
export async function readDurable(
  api: JetStreamApi,
  info: ConsumerInfo,
  intake: Intake,
  {count, untilEmpty, untilBlocked, oneByOne, drain, reporter}: DurableOptions,
): Promise<void> {
  const interrupt = intake.signal
  // If the reader of stdout is slow, the ack wait can expire, and redeliveries arrive.
  intake.endsAtRedelivery = untilBlocked === true
  if (!isPush(info.config)) {
    const limits = {
      count: count || Infinity,
      timeout: Infinity,
      untilEmpty,
      untilBlocked,
      batch: oneByOne ? 1 : undefined,
    }
    return new Pull(api, info, intake, {...limits, interrupt, drain, reporter}).run()
  }

  if (untilEmpty && !info.num_pending) return
  // With `untilBlocked`, the last message ends this at once, because `endWhenEmpty` takes longer
  // than a short ack wait.
  intake.endsAtLast = untilBlocked === true
  const stopChecking = untilEmpty ? endWhenEmpty(api, info, intake, untilBlocked) : undefined
  try {
    await new Push(api, info, intake, {untilEmpty, interrupt, drain, reporter}).run()
  } finally {
    stopChecking?.()
  }
}

/**
 * Stops the intake when a push consumer is empty, which is checked until the returned function
 * is called.
 */
function endWhenEmpty(
  api: JetStreamApi,
  {stream_name, name}: ConsumerInfo,
  intake: Intake,
  untilBlocked?: boolean,
): () => void {
  let receivedAtLastCheck = intake.received
  let emptyChecksInARow = 0
  const checkEmpty = async () => {
    const isEmpty = await api
      .ifPermitted((api) => consumerInfo(api, stream_name, name))
      .then(
        // If the user is not permitted to read it, the consumer counts as empty when no more messages
        // arrive. `Push` reports a deleted one.
        (info) => !info || isAtEnd(info, untilBlocked),
        () => false,
      )
    emptyChecksInARow =
      isEmpty && intake.received === receivedAtLastCheck ? emptyChecksInARow + 1 : 0
    receivedAtLastCheck = intake.received

    // The first time, a message may still be in flight.
    if (emptyChecksInARow > 1) intake.stopReceiving()
  }

  const timer = setInterval(checkEmpty, EMPTY_CHECK_MS)
  return () => clearInterval(timer)
}
