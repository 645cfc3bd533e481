import {largest} from '../../../core/base/integers.ts'
import {correctFilters, isOutside} from '../../../core/jetstream/change/plausibility.ts'
import {countRedeliveries, isAcknowledging} from '../../../core/jetstream/health/consumer.ts'
import {adviseOnTimeouts} from '../../../core/jetstream/health/remedies.ts'
import {counted, duration, isTime, number, serverClock, span} from '../../../core/output/human.ts'
import {formatNames} from '../thresholds/status.ts'
import {
  type Consumer,
  command,
  type Find,
  type LintCheck,
  type LintProblem,
  type LintSetup,
  lintCheck,
  listOwnFilters,
} from './setup.ts'

const MINUTE_MS = 60_000

/** The evidence, and the flags that fix the consumer; or a problem with another solution. */
type Found = [evidence: string, ...flags: string[]] | LintProblem | undefined

const checkConsumers = (
  severity: LintCheck['severity'],
  title: string,
  why: string,
  find: (consumer: Consumer, stream: LintSetup['stream'], options: Parameters<Find>[1]) => Found,
): LintCheck =>
  lintCheck(severity, title, why, ({stream, consumers}, options) =>
    consumers.flatMap((consumer) => {
      const {name} = consumer
      const found = find(consumer, stream, options)
      if (!Array.isArray(found)) return found ? [{consumer: name, ...found}] : []

      const [evidence, ...flags] = found
      return [
        {
          consumer: name,
          evidence,
          fix: [command('consumer', 'edit', [stream.config.name, name], ...flags)],
        },
      ]
    }),
  )

/**
 * Whether the ack wait can have expired: the consumer and a message are old enough. The server does
 * not say whether it did. A backoff replaces the ack wait.
 */
export function mayHaveTimedOut(consumer: Consumer, stream: LintSetup['stream']): boolean {
  const {config, created} = consumer
  const starts = [created, stream.state.first_ts].filter(isTime).map((time) => Date.parse(time))
  const age = serverClock(consumer) - largest(starts)
  return config.backoff.length === 0 && age >= Number(config.ack_wait) / 1e6
}

/** Whether the stream stores none of the subjects of a consumer. */
export function receivesNothing(consumer: Consumer, {config}: LintSetup['stream']): boolean {
  const wanted = listOwnFilters(consumer)
  // The consumer still has messages from before a change of the stream.
  const isBusy = consumer.num_pending > 0 || consumer.num_ack_pending > 0
  return !isBusy && wanted.length > 0 && wanted.every((filter) => isOutside(filter, config))
}

export const CONSUMER_CHECKS = {
  filters: checkConsumers(
    'critical',
    'Consumers with subjects that their stream does not store',
    'They never receive a message.',
    (consumer, stream) => {
      if (!receivesNothing(consumer, stream)) return

      const wanted = listOwnFilters(consumer)
      const evidence = `filters on ${formatNames(wanted)}, but its stream stores ${formatNames(stream.config.subjects)}`
      const correction = correctFilters(wanted, stream.config)
      return correction ? [evidence, ...correction] : {evidence}
    },
  ),
  'max-deliver': checkConsumers(
    'warning',
    'Work queue consumers without a delivery limit',
    'A message that no client can process is redelivered forever, and delays others.',
    (consumer, stream) => {
      if (stream.config.retention !== 'workqueue' || consumer.config.max_deliver > 0) return
      return {evidence: 'has no delivery limit'}
    },
  ),
  /** Finds redeliveries to clients that do acknowledge other messages. */
  'ack-wait': checkConsumers(
    'warning',
    'Consumers whose ack wait may be too short',
    '`nats consumer watch` shows whether clients reject these messages, fail, or need longer.',
    (consumer, stream) => {
      const {config, ack_floor, num_ack_pending: all} = consumer
      const again = countRedeliveries(consumer)
      const wait = Number(config.ack_wait)
      if (config.ack_policy === 'none' || again === 0 || !mayHaveTimedOut(consumer, stream)) return

      const silence = serverClock(consumer) - Date.parse(ack_floor.last_active)
      if (!isTime(ack_floor.last_active) || silence > Math.max(MINUTE_MS, (10 * wait) / 1e6)) return

      const messages = `${number(again)} of ${counted(all, 'unacknowledged message')}`
      const evidence = `redelivered ${messages}; its ack wait is ${span(wait)}`
      const {flags} = adviseOnTimeouts(consumer)
      return flags ? [evidence, ...flags] : {evidence}
    },
  ),
  'ack-pending': checkConsumers(
    'warning',
    'Consumers that deliver fewer messages than clients may request',
    'At the limit, clients wait for acknowledgements although messages are pending.',
    (consumer) => {
      const {config, num_ack_pending: unacknowledged, num_waiting: waiting, num_pending} = consumer

      const {max_ack_pending: limit, max_batch: batch} = config
      if (limit <= 0) return

      if (batch > limit) {
        const evidence = `allows pulls of ${number(batch)} messages, but only ${counted(limit, 'unacknowledged one')}`
        const isRisky = limit === 1 || countRedeliveries(consumer) > 0
        return isRisky ? {evidence} : [evidence, '--max-pending', String(batch)]
      }
      if (unacknowledged < limit || waiting === 0 || num_pending === 0) return
      // A higher limit does not help clients that fail.
      if (countRedeliveries(consumer) > 0 || !isAcknowledging(consumer)) return

      const evidence = `reached its limit of ${counted(unacknowledged, 'unacknowledged message')}`
      return {evidence: `${evidence}, with ${counted(waiting, 'request')} waiting`}
    },
  ),
  push: checkConsumers(
    'warning',
    'Push consumers that distribute work',
    'They deliver to busy clients as well. Change the clients to a pull consumer, from which they request what they can process.',
    ({config: {deliver_subject: subject, deliver_group: group}}) =>
      subject && group ? {evidence: `pushes to ${subject} for the group ${group}`} : undefined,
  ),
  unused: checkConsumers(
    'warning',
    'Unused durable consumers',
    'Servers keep their state, and interest streams and work queues keep their messages.',
    (consumer, _, {idle}) => {
      const {config, delivered, ack_floor, push_bound, num_waiting, num_pending, paused} = consumer
      if (!config.durable_name || push_bound || num_waiting > 0 || paused) return

      const known = [consumer.created, delivered.last_active, ack_floor.last_active].filter(isTime)
      // A server forgets the time of deliveries when it restarts.
      const isKnown = delivered.consumer_seq === 0 || known.length > 1
      const silence = serverClock(consumer) - largest(known.map((time) => Date.parse(time)))
      if (!isKnown || !(silence >= idle)) return

      const pending = num_pending > 0 ? ` and has ${counted(num_pending, 'pending message')}` : ''
      return {evidence: `had no activity for ${duration(silence)}${pending}`}
    },
  ),
}
