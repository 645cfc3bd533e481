import {type Integer, largest} from '../../../../core/base/integers.ts'
import {formatNanoseconds} from '../../../../core/base/units.ts'
import {findBucketKind, KV} from '../../../../core/jetstream/bucket/kind.ts'
import {isAcknowledging} from '../../../../core/jetstream/health/consumer.ts'
import {
  adviseOnLimit,
  adviseOnTimeouts,
  describeHigherLimit,
  LIMIT_BUFFERS,
  mayBufferTooMuch,
  type Remedy,
} from '../../../../core/jetstream/health/remedies.ts'
import {mayHaveTimedOut} from '../consumer-rules.ts'
import {type Consumer, command, listOwnFilters} from '../setup.ts'
import {keepLonger} from './stream-ways.ts'
import {type ConsumerSituation, LIMIT_DELIVERIES, riskyWay, type Ways, way} from './way.ts'

const onConsumer = ({stream, consumer}: ConsumerSituation, verb: string, ...flags: string[]) =>
  command('consumer', verb, [stream.config.name, consumer.name], ...flags)

/** The command that moves a consumer to a sequence; undefined if the server would refuse it. */
export function resetTo(situation: ConsumerSituation, sequence: Integer): string[] | undefined {
  const {deliver_policy: policy, opt_start_seq: start} = situation.consumer.config
  const isAllowed = policy === 'all' || (policy === 'by_start_sequence' && sequence >= start)
  if (!isAllowed || !situation.has('consumerReset')) return undefined
  return onConsumer(situation, 'reset', '--sequence', String(sequence))
}

const toWay = (situation: ConsumerSituation, {text, flags}: Remedy) =>
  flags ? way(text, onConsumer(situation, 'edit', ...flags)) : way(text)

function endLimit(situation: ConsumerSituation) {
  const allowed = situation.stream.config.consumer_limits.max_ack_pending
  return toWay(situation, adviseOnLimit(situation.consumer, allowed > 0 ? allowed : Infinity))
}

export function adviseOnAckPending(situation: ConsumerSituation): Ways {
  const {config} = situation.consumer
  const isPullTooLarge = config.max_batch > config.max_ack_pending
  return [isPullTooLarge ? way(describeHigherLimit(config)) : endLimit(situation)]
}

export const adviseOnAckWait = ({problem}: ConsumerSituation): Ways => [
  problem.fix ? way('with a longer wait, retries come later') : LIMIT_BUFFERS,
]

export function adviseOnBlocked(situation: ConsumerSituation): Ways {
  const {consumer, has} = situation
  return [
    endLimit(situation),
    has('consumerReset') &&
      !isAcknowledging(consumer) &&
      way('delivers them again now; some may be processed twice', onConsumer(situation, 'reset')),
  ]
}

export function adviseOnRedelivered(situation: ConsumerSituation): Ways {
  const {stream, consumer} = situation
  return [
    way('if clients reject these messages or fail on them, fix the clients'),
    (mayHaveTimedOut(consumer, stream) || mayBufferTooMuch(consumer)) &&
      toWay(situation, adviseOnTimeouts(consumer)),
    consumer.config.max_deliver <= 0 && !mayBufferTooMuch(consumer) && LIMIT_DELIVERIES,
  ]
}

const RAISE_PULL_LIMITS = way(
  'if it refuses the requests of its clients, raise --max-pull-batch, --max-pull-bytes or --max-pull-expire',
)

export function adviseOnBehind(situation: ConsumerSituation): Ways {
  const {stream, consumer, problem} = situation
  const limit = consumer.config.max_ack_pending
  const isBlocked = limit > 0 && consumer.num_ack_pending >= limit
  const {max_batch: batch, max_bytes: bytes, max_expires: expires} = consumer.config
  const isIdle = consumer.num_waiting === 0 && consumer.num_ack_pending === 0
  return [
    isIdle && largest([batch, bytes, expires]) > 0 && RAISE_PULL_LIMITS,
    isBlocked ? endLimit(situation) : way('start more clients, or make them faster'),
    ...(problem.severity === 'critical' ? keepLonger(stream) : []),
    riskyWay('a consumer that starts at a later sequence never processes the backlog'),
  ]
}

export function adviseOnSkipped({stream}: ConsumerSituation): Ways {
  const kind = findBucketKind(stream.config.name)
  if (kind) {
    const content = kind === KV ? 'values' : 'objects'
    return [way(`restart its client, so that it reads the current ${content}`)]
  }
  return [
    way('start or add clients; publish the missed messages again if they are needed'),
    ...keepLonger(stream),
  ]
}

/** The messages that were stored after its last delivery are new to the consumer. */
const findLastDelivery = ({consumer}: ConsumerSituation) =>
  consumer.delivered.last_active || consumer.created

/** With another deliver policy, the server refuses a position before the start, or any position. */
const canRewind = ({consumer, has}: ConsumerSituation) =>
  has('consumerReset') && consumer.config.deliver_policy === 'all'

const rewind = (situation: ConsumerSituation, ...flags: string[]) =>
  onConsumer(situation, 'reset', '--from', findLastDelivery(situation), ...flags)

export const showAhead = (situation: ConsumerSituation): string[] =>
  canRewind(situation) ? rewind(situation, '--dry-run') : onConsumer(situation, 'info')

/** Returns the flags that create a consumer with the same filters, ack wait and limits. */
function toFlags({config}: Consumer): string[] {
  const wanted = listOwnFilters({config})
  return [
    ...(wanted.length > 0 ? ['--filter', wanted.join(',')] : []),
    ...(config.backoff.length > 0 ? [] : ['--wait', formatNanoseconds(config.ack_wait)]),
    '--max-deliver',
    String(config.max_deliver),
    '--max-pending',
    String(config.max_ack_pending),
  ]
}

export function adviseOnAhead(situation: ConsumerSituation): Ways {
  const {stream, consumer} = situation
  const cost = 'some messages may be processed twice'
  if (canRewind(situation)) return [way(cost, rewind(situation))]
  if (!consumer.config.durable_name) return [way('restart its client, which creates it again')]

  const remove = onConsumer(situation, 'rm')
  // A work queue allows no second consumer for the same messages, but keeps them for the new one.
  if (stream.config.retention === 'workqueue') {
    const {deliver_subject: subject, deliver_group: group} = consumer.config
    const mode = subject
      ? ['--target', subject, ...(group ? ['--deliver-group', group] : [])]
      : ['--pull']
    const add = onConsumer(situation, 'add', ...mode, ...toFlags(consumer), '--defaults')
    return [way(`creates it again, with defaults for other settings; ${cost}`, remove, add)]
  }

  // The copy has all settings, and makes an interest stream keep its messages.
  const at = stream.config.name
  const copy = `${consumer.name}_COPY`
  const start = findLastDelivery(situation)
  // The copy of a push consumer must not deliver to its clients.
  const {deliver_subject: target} = consumer.config
  const toTarget = (subject: string) => (target ? ['--target', subject] : [])
  return [
    way(
      `creates it again; ${cost}`,
      command(
        'consumer',
        'copy',
        [at, consumer.name, copy],
        '--deliver',
        start,
        ...toTarget(`_INBOX.${copy}`),
      ),
      remove,
      command('consumer', 'copy', [at, copy, consumer.name], ...toTarget(target)),
      command('consumer', 'rm', [at, copy]),
    ),
  ]
}
