// Checks of where a consumer is in its stream.

import {maxOfList} from '#core/base/integers.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import {isPush} from '#core/jetstream/api/consumers.ts'
import {findBucketKind, KV} from '#core/jetstream/bucket/kind.ts'
import {adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import {type Consumer, listOwnFilters} from '../setup.ts'
import {
  type AdviceList,
  type ConsumerSituation,
  consumerCommand,
  describeMoreWork,
  forConsumer,
  inState,
  type LintCheck,
  type Situation,
  showWaiting,
} from './check.ts'
import {adviseOnMaxAckPending} from './delivery.ts'
import {keepLonger} from './storage.ts'

const RAISE_PULL_LIMITS = advise(
  'if it refuses the requests of its clients, raise --max-pull-batch, --max-pull-bytes or --max-pull-expire',
)

/** The messages that were stored after its last delivery are new to the consumer. */
const findLastDelivery = ({consumer}: ConsumerSituation) =>
  consumer.delivered.last_active || consumer.created

/** With another deliver policy, the server refuses a position before the start, or any position. */
const canRewind = ({consumer, has}: ConsumerSituation) =>
  has('consumerReset') && consumer.config.deliver_policy === 'all'

const rewind = (situation: ConsumerSituation, ...flags: string[]) =>
  consumerCommand(situation, 'reset', '--from', findLastDelivery(situation), ...flags)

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

function adviseOnAhead(situation: ConsumerSituation): AdviceList {
  const {stream, consumer} = situation
  const cost = 'Some messages may be processed twice.'
  if (canRewind(situation)) {
    return [advise(`This moves the consumer back. ${cost}`, rewind(situation))]
  }
  if (!consumer.config.durable_name) return [advise('restart its client, which creates it again')]

  if (stream.config.retention === 'workqueue') {
    const text = `This creates the consumer again, with defaults for other settings. ${cost}`
    return [advise(text, ...recreateFromFlags(situation))]
  }
  return [advise(`This creates the consumer again. ${cost}`, ...recreateFromCopy(situation))]
}

/**
 * Removes the consumer and adds it again. A work queue allows no copy, which would receive the same
 * messages, but it keeps them for the new consumer.
 */
function recreateFromFlags(situation: ConsumerSituation): string[][] {
  const {consumer} = situation
  const {deliver_subject: subject, deliver_group: group} = consumer.config
  const mode = subject
    ? ['--target', subject, ...(group ? ['--deliver-group', group] : [])]
    : ['--pull']
  return [
    consumerCommand(situation, 'rm'),
    consumerCommand(situation, 'add', ...mode, ...toFlags(consumer), '--defaults'),
  ]
}

/**
 * Copies the consumer with a new start, removes it, and gives the copy its name by copying it back.
 * The temporary copy has all settings, and makes an interest stream keep its messages.
 */
function recreateFromCopy(situation: ConsumerSituation): string[][] {
  const stream = situation.stream.config.name
  const {name, config} = situation.consumer
  const copy = `${name}_COPY`
  const start = ['--deliver', findLastDelivery(situation)]
  // The copy of a push consumer must not deliver to its clients.
  const toTarget = (subject: string) => (config.deliver_subject ? ['--target', subject] : [])
  return [
    adviceCommand(
      'consumer',
      'copy',
      [stream, name, copy],
      ...start,
      ...toTarget(`_INBOX.${copy}`),
    ),
    consumerCommand(situation, 'rm'),
    adviceCommand('consumer', 'copy', [stream, copy, name], ...toTarget(config.deliver_subject)),
    adviceCommand('consumer', 'rm', [stream, copy]),
  ]
}

function adviseOnClients(situation: ConsumerSituation): AdviceList {
  const {consumer} = situation
  const limit = consumer.config.max_ack_pending
  const isBlocked = limit > 0 && consumer.num_ack_pending >= limit
  const {max_batch: batch, max_bytes: bytes, max_expires: expires} = consumer.config
  const isIdle = consumer.num_waiting === 0 && consumer.num_ack_pending === 0
  return [
    isIdle && maxOfList([batch, bytes, expires]) > 0 && RAISE_PULL_LIMITS,
    isBlocked ? adviseOnMaxAckPending(situation) : advise(describeFasterWork(consumer)),
  ]
}

function describeFasterWork(consumer: ConsumerSituation['consumer']): string {
  const {config} = consumer
  if (isPush(config) && !config.deliver_group) {
    return 'check that its client subscribes without a queue group, and make it faster: the consumer has no deliver group'
  }
  return config.max_ack_pending === 1
    ? describeMoreWork([consumer])
    : 'start more clients, or make them faster'
}

/**
 * Advice for a consumer of the server itself, which copies messages to another stream. Its metadata
 * may name that stream. Otherwise the text says "the copy it serves".
 */
function adviseOnSourcing({sourcing, problem}: Situation) {
  const {metadata} = sourcing.find(({name}) => name === problem.consumer)?.config ?? {}
  const read = (key: string) => metadata?.[`_nats.src.${key}`] ?? metadata?.[`_nats.mirror.${key}`]
  const copy = [read('stream'), read('domain')].filter(Boolean).join(' in domain ') || 'it serves'
  return advise(`the copy ${copy} is not connected: check its server and its leaf node connection`)
}

export const POSITION_CHECKS = {
  skipped: {
    severity: 'critical',
    title: 'Consumers that missed messages',
    why: 'A limit or a TTL deleted them unread. This disappears once the consumer receives a message.',
    isAboutState: true,
    find: inState('skipped'),
    advice: forConsumer(({stream, consumer}) => {
      const kind = findBucketKind(stream.config.name)
      if (kind) {
        const content = kind === KV ? 'values' : 'objects'
        return [advise(`restart its client, so that it reads the current ${content}`)]
      }
      return [
        advise(
          `${describeMoreWork([consumer])}; publish the missed messages again if they are needed`,
        ),
        ...keepLonger(stream),
      ]
    }),
  },

  ahead: {
    severity: 'critical',
    title: 'Consumers that are ahead of their stream',
    why: 'They skip new messages, as after a power cut or a restore.',
    isAboutState: true,
    find: inState('ahead'),
    command: forConsumer((situation) =>
      canRewind(situation) ? rewind(situation, '--dry-run') : undefined,
    ),
    advice: forConsumer(adviseOnAhead),
  },

  behind: {
    severity: 'warning',
    title: 'Consumers that are behind',
    why: 'Their messages are processed late, or deleted unread.',
    isAboutState: true,
    find: inState('behind'),
    explainedBy: ['no-client', 'unused'],
    command: showWaiting,
    advice: (situation) => [
      // `forConsumer` does not know the server's own consumers, which are in `sourcing`.
      ...(forConsumer(adviseOnClients)(situation) ?? [adviseOnSourcing(situation)]),
      ...(situation.problem.severity === 'critical' ? keepLonger(situation.stream) : []),
    ],
  },
} satisfies Record<string, LintCheck>
