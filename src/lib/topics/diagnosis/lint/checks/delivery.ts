// Checks of how consumers deliver messages, and clients acknowledge them.

import {maxInteger, maxOfList, minus} from '#core/base/integers.ts'
import {
  advise,
  adviseOnLimit,
  adviseOnTimeouts,
  describeHigherLimit,
  LIMIT_BUFFERS_ADVICE,
  mayBufferTooMuch,
} from '#core/jetstream/health/advice.ts'
import {countRedeliveries, isAcknowledging} from '#core/jetstream/health/consumer.ts'
import {
  counted,
  duration,
  formatNumber,
  isTime,
  nanoDuration,
  serverClock,
} from '#core/output/human.ts'
import {formatNames} from '../../thresholds/status.ts'
import type {Consumer, StreamFacts} from '../setup.ts'
import {
  adviseWithGuide,
  type ConsumerSituation,
  consumerCommand,
  forConsumer,
  inEachConsumer,
  inState,
  type LintCheck,
  showWaiting,
} from './check.ts'

const MINUTE_MS = 60_000

/**
 * Whether the ack wait can have expired: the consumer and a message are old enough. The server does
 * not say whether it did. A backoff replaces the ack wait.
 */
function mayHaveTimedOut(consumer: Consumer, stream: StreamFacts['stream']): boolean {
  const {config, created} = consumer
  const starts = [created, stream.state.first_ts].filter(isTime).map((time) => Date.parse(time))
  const age = serverClock(consumer) - maxOfList(starts)
  return config.backoff.length === 0 && age >= Number(config.ack_wait) / 1e6
}

const LIMIT_DELIVERIES_ADVICE = adviseWithGuide(
  '--max-deliver gives up on messages that fail, and during an outage on all of them',
  'poison-messages',
)

/** A reset delivers everything after the ack floor again. Only a work queue deletes finished work. */
function repeatsFinishedWork({stream: {config, state}, consumer}: ConsumerSituation): boolean {
  const {delivered, ack_floor: floor, num_ack_pending: unacknowledged} = consumer
  // Both count what came after the ack floor. Each alone can be too high: sequences include
  // messages that the filter skips, and deliveries include redeliveries.
  const sequences = minus(
    delivered.stream_seq,
    maxInteger(floor.stream_seq, minus(state.first_seq, 1)),
  )
  const deliveries = minus(delivered.consumer_seq, floor.consumer_seq)
  return (
    config.retention !== 'workqueue' && sequences > unacknowledged && deliveries > unacknowledged
  )
}

/** Advice for a consumer that has reached max ack pending. */
export function adviseOnMaxAckPending({stream: {config}, consumer}: ConsumerSituation) {
  const allowed = config.consumer_limits.max_ack_pending
  return adviseOnLimit(config.name, consumer, allowed > 0 ? allowed : Infinity)
}

export const DELIVERY_CHECKS = {
  blocked: {
    severity: 'critical',
    title: 'Consumers that are blocked by unacknowledged messages',
    why: 'They deliver no new messages until their clients acknowledge some.',
    isAboutState: true,
    find: inState('blocked'),
    explainedBy: ['ack-pending'],
    command: showWaiting,
    advice: forConsumer((situation) => {
      const {consumer, has} = situation
      return [
        adviseOnMaxAckPending(situation),
        has('consumerReset') &&
          !isAcknowledging(consumer) &&
          !repeatsFinishedWork(situation) &&
          advise(
            'This redelivers the unacknowledged messages now. Some may be processed twice.',
            consumerCommand(situation, 'reset'),
          ),
      ]
    }),
  },

  'no-client': {
    severity: 'warning',
    title: 'Consumers with waiting messages and no active client',
    why: 'The messages wait until a client asks for them.',
    isAboutState: true,
    find: inState('no-client'),
    generalAdvice: advise(
      'start the clients, and check in their logs which consumer and queue group they use, and whether it refuses their requests',
    ),
    explainedBy: ['unused'],
  },

  redelivered: {
    severity: 'warning',
    title: 'Consumers that deliver messages again',
    why: '`nats consumer watch` shows why these messages were not acknowledged.',
    isAboutState: true,
    find: inState('redelivered'),
    command: showWaiting,
    advice: forConsumer(({stream, consumer}) => [
      advise('if clients reject these messages or fail on them, fix the clients'),
      (mayHaveTimedOut(consumer, stream) || mayBufferTooMuch(consumer)) &&
        adviseOnTimeouts(stream.config.name, consumer),
      consumer.config.max_deliver <= 0 && !mayBufferTooMuch(consumer) && LIMIT_DELIVERIES_ADVICE,
    ]),
  },

  paused: {
    severity: 'warning',
    title: 'Paused consumers',
    why: 'They deliver nothing until the pause ends.',
    isAboutState: true,
    find: inState('paused'),
    command: forConsumer((situation) => consumerCommand(situation, 'resume')),
  },

  'max-deliver': {
    severity: 'warning',
    title: 'Work queue consumers without a delivery limit',
    why: 'A message that no client can process is redelivered forever, and delays others.',
    find: inEachConsumer((consumer, stream) => {
      if (stream.config.retention !== 'workqueue' || consumer.config.max_deliver > 0) return
      return {evidence: 'has no delivery limit'}
    }),
    advice: () => [LIMIT_DELIVERIES_ADVICE],
  },

  /** Finds redeliveries to clients that do acknowledge other messages. */
  'ack-wait': {
    severity: 'warning',
    title: 'Consumers whose ack wait may be too short',
    why: '`nats consumer watch` shows whether clients reject these messages, fail, or need longer.',
    find: inEachConsumer((consumer, stream) => {
      const {config, ack_floor, num_ack_pending: unacknowledged} = consumer
      const redelivered = countRedeliveries(consumer)
      const waitNanos = Number(config.ack_wait)
      if (config.ack_policy === 'none' || redelivered === 0 || !mayHaveTimedOut(consumer, stream)) {
        return
      }

      // The last acknowledgement must be recent: within ten ack waits, or within a minute.
      const silence = serverClock(consumer) - Date.parse(ack_floor.last_active)
      if (!isTime(ack_floor.last_active) || silence > Math.max(MINUTE_MS, (10 * waitNanos) / 1e6)) {
        return
      }

      const messages = `${formatNumber(redelivered)} of ${counted(unacknowledged, 'unacknowledged message')}`
      const evidence = `redelivered ${messages}; its ack wait is ${nanoDuration(waitNanos)}`
      return {evidence, commands: adviseOnTimeouts(stream.config.name, consumer).commands}
    }),
    // This check only guesses at the cause: an expired ack wait cannot be observed.
    explainedBy: ['redelivered'],
    advice: ({problem}) => [
      problem.commands ? advise('with a longer wait, retries come later') : LIMIT_BUFFERS_ADVICE,
    ],
  },

  'ack-pending': {
    severity: 'warning',
    title: 'Consumers that deliver fewer messages than clients may request',
    why: 'At the limit, clients wait for acknowledgements although messages are pending.',
    find: inEachConsumer((consumer) => {
      const {config, num_ack_pending: unacknowledged, num_waiting: waiting, num_pending} = consumer

      const {max_ack_pending: limit, max_batch: batch} = config
      if (limit <= 0) return

      if (batch > limit) {
        const evidence = `allows pulls of ${formatNumber(batch)} messages, but only ${counted(limit, 'unacknowledged one')}`
        // A limit of 1 keeps the order, and a higher one does not help clients that fail.
        const shouldKeepLimit = limit === 1 || countRedeliveries(consumer) > 0
        return shouldKeepLimit ? {evidence} : [evidence, '--max-pending', String(batch)]
      }
      // A limit of 1 keeps the order, so requests are meant to wait.
      if (limit === 1 || unacknowledged < limit || waiting === 0 || num_pending === 0) return
      // A higher limit does not help clients that fail.
      if (countRedeliveries(consumer) > 0 || !isAcknowledging(consumer)) return

      const evidence = `reached its limit of ${counted(unacknowledged, 'unacknowledged message')}`
      return {evidence: `${evidence}, with ${counted(waiting, 'request')} waiting`}
    }),
    isAlwaysWrong: true,
    advice: forConsumer((situation) => {
      const {config} = situation.consumer
      const isPullTooLarge = config.max_batch > config.max_ack_pending
      return [
        isPullTooLarge ? advise(describeHigherLimit(config)) : adviseOnMaxAckPending(situation),
      ]
    }),
  },

  push: {
    severity: 'warning',
    title: 'Push consumers that distribute work',
    why: 'They deliver to busy clients as well. Change the clients to a pull consumer, from which they request what they can process.',
    find: inEachConsumer(({config: {deliver_subject: subject, deliver_group: group}}) =>
      subject && group ? {evidence: `pushes to ${subject} for the group ${group}`} : undefined,
    ),
    advice: () => [
      adviseWithGuide(
        'replace it with a pull consumer at the same position; its clients stop until they use that one',
      ),
    ],
  },

  'shared-target': {
    severity: 'warning',
    title: 'Push consumers that share a delivery subject',
    why: 'Each client gets the messages of both.',
    find: ({stream, consumers, pushConsumers}) =>
      consumers.flatMap(({name, config: {deliver_subject: subject, deliver_group: group}}) => {
        const others = (pushConsumers.get(subject) ?? [])
          .filter((other) => other.stream_name !== stream.config.name || other.name !== name)
          .filter(({config: {deliver_group: other}}) => !group || !other || other === group)
          .map((other) => `${other.stream_name} > ${other.name}`)
        const evidence = `delivers to ${subject}, like ${formatNames(others.sort())}`
        return others.length > 0 ? [{consumer: name, evidence}] : []
      }),
    advice: () => [
      advise(
        'give each its own subject with `nats consumer edit --target`, while its clients are stopped',
      ),
    ],
  },

  unused: {
    severity: 'warning',
    title: 'Unused durable consumers',
    why: 'Servers keep their state, and interest streams and work queues keep their messages.',
    find: inEachConsumer((consumer, _, {idle}) => {
      const {config, delivered, ack_floor, push_bound, num_waiting, num_pending, paused} = consumer
      if (!config.durable_name || push_bound || num_waiting > 0 || paused) return

      const times = [consumer.created, delivered.last_active, ack_floor.last_active].filter(isTime)
      // A server forgets the time of deliveries when it restarts.
      const isLastActivityKnown = delivered.consumer_seq === 0 || times.length > 1
      const silence = serverClock(consumer) - maxOfList(times.map((time) => Date.parse(time)))
      // The negation also skips a silence that is not a number.
      if (!isLastActivityKnown || !(silence >= idle)) return

      const pending = num_pending > 0 ? ` and has ${counted(num_pending, 'pending message')}` : ''
      return {evidence: `had no activity for ${duration(silence)}${pending}`}
    }),
    advice: () => [
      adviseWithGuide(
        'if you remove it, its position is lost, and an interest stream deletes its messages',
      ),
    ],
  },
} satisfies Record<string, LintCheck>
