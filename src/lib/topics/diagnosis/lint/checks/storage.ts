// Checks of the limits of streams, and of what takes their storage.

import {type Integer, maxInteger, times} from '#core/base/integers.ts'
import {formatBytes, formatNanoseconds} from '#core/base/units.ts'
import {findBucketKind, KV} from '#core/jetstream/bucket/kind.ts'
import {DUPLICATE_WINDOW} from '#core/jetstream/config/stream-fields.ts'
import {adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import {hasOnlyDeadLetters} from '#core/jetstream/health/dead-letters.ts'
import {isNearLimit, isNearMaxBytes} from '#core/jetstream/health/stream.ts'
import {
  bytes,
  counted,
  formatNumber,
  isTime,
  nanoDuration,
  serverClock,
} from '#core/output/human.ts'
import type {LintedStream} from '../setup.ts'
import {
  type AdviceList,
  adviseWithGuide,
  describeMoreWork,
  inState,
  inStream,
  type LintCheck,
  type Situation,
} from './check.ts'

/** Fewer abandoned consumers are normal: they remain for a while after their clients have ended. */
const MANY_CONSUMERS = 100

/** Fewer old revisions do not matter. */
const MANY_REVISIONS = 1000

const doubleLimit = (limit: Integer, used: Integer = 0) => times(2, maxInteger(limit, used))

/** Flags that double the message and byte limits: all that are set, or those nearly reached. */
function listRaiseFlags({config, state}: LintedStream, which: 'all' | 'near'): string[] {
  const {max_msgs: messages, max_bytes: bytes} = config
  const raisesMessages = which === 'all' ? messages > 0 : isNearLimit(state.messages, messages)
  const raisesBytes = which === 'all' ? bytes > 0 : isNearMaxBytes(state, bytes)
  return [
    ...(raisesMessages ? ['--max-msgs', String(doubleLimit(messages, state.messages))] : []),
    ...(raisesBytes ? ['--max-bytes', formatBytes(doubleLimit(bytes, state.bytes))] : []),
  ]
}

/** Undefined without flags, and for a sealed stream, whose configuration is final. */
const editCommand = ({config}: LintedStream, flags: string[]) =>
  flags.length > 0 && !config.sealed
    ? adviceCommand('stream', 'edit', [config.name], ...flags)
    : undefined

/** Gives consumers more time. In a bucket, the TTL says how long values are valid, so it stays. */
export function keepLonger(stream: LintedStream): AdviceList {
  const {name, max_age: age} = stream.config
  const raise = editCommand(stream, [
    ...listRaiseFlags(stream, 'all'),
    ...(age > 0 && !findBucketKind(name) ? ['--max-age', formatNanoseconds(doubleLimit(age))] : []),
  ])
  return raise
    ? [advise('Clients then have more time, but the stream needs more storage.', raise)]
    : []
}

function adviseOnMakingRoom({stream: {config}, consumers}: Situation): AdviceList {
  if (config.sealed) return [advise('it is sealed: store new messages in another stream')]
  // Deleting a key or an object stores a marker, for which a full bucket has no room.
  const kind = findBucketKind(config.name)
  if (kind) {
    const compact =
      'if it has many deleted keys, remove their history: `nats kv compact BUCKET --older-than 0s --dry-run` shows what that deletes'
    return [kind === KV && advise(compact)]
  }
  if (hasOnlyDeadLetters(config)) {
    return [advise('replay or drop what `nats dead-letters ls` lists')]
  }
  if (config.retention !== 'limits') {
    return [advise(`${describeMoreWork(consumers)}: acknowledged messages are removed`)]
  }

  return [
    !config.deny_purge && adviseWithGuide('a purge makes room, but deletes unread messages too'),
  ]
}

function adviseOnMaxConsumers({stream, has}: Situation): AdviceList {
  const limit = doubleLimit(stream.config.max_consumers, stream.state.consumer_count)
  const raise =
    has('changesMaxConsumers') && editCommand(stream, ['--max-consumers', String(limit)])
  return [
    raise ? advise('More consumers need more memory on the server.', raise) : false,
    advise('remove consumers that are not needed; `nats consumer report` shows their activity'),
  ]
}

export const STORAGE_CHECKS = {
  full: {
    severity: 'warning',
    title:
      'Streams near a limit that stops new messages or consumers, or drops unprocessed messages',
    why: 'At the limit, messages are refused or lost.',
    isAboutState: true,
    find: inState('full'),
    advice: (situation) => {
      const {stream, problem} = situation
      if (problem.causes?.includes('max consumers')) return adviseOnMaxConsumers(situation)

      const raise = editCommand(stream, listRaiseFlags(stream, 'near'))
      return [
        raise !== undefined &&
          advise('With the higher limit, the stream needs more storage.', raise),
        ...adviseOnMakingRoom(situation),
      ]
    },
  },

  /** Skips buckets (`KV_…`, `OBJ_…`), which are meant to keep the last value of each key. */
  limits: {
    severity: 'warning',
    title: 'Streams without a limit on age, size or number of messages',
    why: 'They grow until the storage is full and no stream can store messages.',
    find: inStream(({config, state}) => {
      const all = [config.max_age, config.max_msgs, config.max_bytes, config.max_msgs_per_subject]
      if (/^(KV|OBJ)_/.test(config.name) || all.some((limit) => limit > 0)) return

      const content = `has ${counted(state.messages, 'message')}, ${bytes(state.bytes)}`
      return [state.messages > 0 ? content : 'is still empty']
    }),
    advice: () => [
      adviseWithGuide(
        'set --max-age or --max-bytes; the stream then deletes its oldest messages, read or not',
      ),
    ],
  },

  ephemerals: {
    severity: 'warning',
    title: 'Streams with many abandoned ephemeral consumers',
    why: 'Clients create new ones instead of reusing one. Each takes memory on the servers.',
    find: inStream(({config}, {consumers}) => {
      const abandoned = consumers.filter(
        (consumer) =>
          !consumer.config.durable_name && !consumer.push_bound && consumer.num_waiting === 0,
      )
      if (abandoned.length < MANY_CONSUMERS || config.max_consumers > 0) return
      return [`has ${formatNumber(abandoned.length)} without a client`]
    }),
    advice: () => [
      adviseWithGuide(
        'change the clients to reuse their consumers: at max_consumers, a stream refuses any new one',
      ),
    ],
  },

  /** Finds streams whose limits removed messages that are younger than the window. */
  'duplicate-window': {
    severity: 'warning',
    title: 'Duplicate windows that are longer than the age of messages',
    why: 'After a restart, servers only know the IDs of stored messages.',
    find: inStream((stream) => {
      const {config, state} = stream
      const window = config.duplicate_window
      const isFull =
        isNearLimit(state.messages, config.max_msgs) || isNearLimit(state.bytes, config.max_bytes)
      if (config.retention !== 'limits' || !isFull || !isTime(state.first_ts)) return

      const oldestAgeNanos =
        Math.max(0, Math.floor((serverClock(stream) - Date.parse(state.first_ts)) / 1000)) * 1e9
      if (window <= Math.max(DUPLICATE_WINDOW, oldestAgeNanos)) return
      return [
        `remembers IDs for ${nanoDuration(window)}, and keeps messages for ${nanoDuration(oldestAgeNanos)}`,
      ]
    }),
    advice: () => [
      adviseWithGuide(
        'with a shorter --dupe-window, a message that is repeated later is stored twice',
      ),
    ],
  },

  history: {
    severity: 'warning',
    title: 'Buckets with mostly old revisions',
    why: 'They use storage on each replica and slow down reading the history.',
    find: inStream(({config, state}) => {
      const values = Number(state.messages)
      const keys = Number(state.num_subjects)
      const old = values - keys
      if (!config.name.startsWith('KV_') || old < MANY_REVISIONS || values < 10 * keys) return

      const evidence = `keeps ${formatNumber(config.max_msgs_per_subject)} revisions of a key`
      return [`${evidence}: ${formatNumber(old)} of its ${formatNumber(values)} values are old`]
    }),
    advice: () => [adviseWithGuide('a lower --history deletes the older revisions')],
  },

  orphans: {
    severity: 'warning',
    title: 'Object stores with chunks of interrupted uploads',
    why: 'They use storage but belong to no object.',
    find: ({orphans}) => {
      if (orphans.length === 0) return []
      const chunks = orphans.reduce((sum, orphan) => sum + orphan.chunks, 0)
      const size = orphans.reduce((sum, orphan) => sum + orphan.size, 0)
      return [{evidence: `has ${counted(chunks, 'orphaned chunk')} (${bytes(size)})`}]
    },
    advice: () => [
      adviseWithGuide(
        '`object del --orphans` deletes them, which breaks an upload that is only stalled',
      ),
    ],
  },
} satisfies Record<string, LintCheck>
