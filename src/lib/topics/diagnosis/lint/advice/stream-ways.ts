import {greatest, type Integer, times} from '../../../../core/base/integers.ts'
import {formatBytes, formatNanoseconds} from '../../../../core/base/units.ts'
import {findBucketKind} from '../../../../core/jetstream/bucket/kind.ts'
import {hasOnlyDeadLetters} from '../../../../core/jetstream/health/dead-letters.ts'
import {isNearLimit, isNearMaxBytes} from '../../../../core/jetstream/health/stream.ts'
import {command, type LintedStream} from '../setup.ts'
import {riskyWay, type Situation, type Ways, way} from './way.ts'

const double = (limit: Integer, used: Integer = 0) => times(2, greatest(limit, used))

/** The flags that double the limits on messages and bytes: all that are set, or those that are near. */
function raiseSize({config, state}: LintedStream, which: 'all' | 'near'): string[] {
  const {max_msgs: messages, max_bytes: bytes} = config
  const raisesMessages = which === 'all' ? messages > 0 : isNearLimit(state.messages, messages)
  const raisesBytes = which === 'all' ? bytes > 0 : isNearMaxBytes(state, bytes)
  return [
    ...(raisesMessages ? ['--max-msgs', String(double(messages, state.messages))] : []),
    ...(raisesBytes ? ['--max-bytes', formatBytes(double(bytes, state.bytes))] : []),
  ]
}

/** Undefined without flags, and for a sealed stream, whose configuration is final. */
const edit = ({config}: LintedStream, flags: string[]) =>
  flags.length > 0 && !config.sealed
    ? command('stream', 'edit', [config.name], ...flags)
    : undefined

/** Gives consumers more time. In a bucket, the TTL says how long values are valid, so it stays. */
export function keepLonger(stream: LintedStream): Ways {
  const {name, max_age: age} = stream.config
  const fix = edit(stream, [
    ...raiseSize(stream, 'all'),
    ...(age > 0 && !findBucketKind(name) ? ['--max-age', formatNanoseconds(double(age))] : []),
  ])
  return fix ? [way('gives clients more time; needs more storage', fix)] : []
}

export function adviseOnFull(situation: Situation): Ways {
  const {stream, problem} = situation
  if (problem.evidence.includes('consumer')) return allowConsumers(situation)

  const fix = edit(stream, raiseSize(stream, 'near'))
  return [fix !== undefined && way('needs more storage', fix), ...makeRoom(stream)]
}

function makeRoom({config}: LintedStream): Ways {
  if (config.sealed) return [way('it is sealed: store new messages in another stream')]
  // Deleting a key or an object stores a marker, for which a full bucket has no room.
  if (findBucketKind(config.name)) return []
  if (hasOnlyDeadLetters(config)) return [way('replay or drop what `nats dead-letters ls` lists')]
  if (config.retention !== 'limits') {
    return [way('start or add clients: acknowledged messages are removed')]
  }

  return [!config.deny_purge && riskyWay('a purge makes room, but deletes unread messages too')]
}

function allowConsumers({stream, has}: Situation): Ways {
  const limit = double(stream.config.max_consumers, stream.state.consumer_count)
  const fix = has('changesMaxConsumers') && edit(stream, ['--max-consumers', String(limit)])
  return [
    fix ? way('more consumers need more memory', fix) : false,
    way('remove consumers that are not needed; `nats consumer report` shows their activity'),
  ]
}

export const adviseOnDeadLetters = ({stream}: Situation): Ways => {
  const replay = ['dead-letters', 'replay', '--all', '--store', stream.config.name]
  return [
    way('all consumers of their subjects get them', replay),
    riskyWay('dead letters that you drop are never processed', 'dead-letters'),
  ]
}

export const adviseOnStuckMove = ({stream, problem, has}: Situation): Ways => [
  way('start the server that it waits for, or read its log'),
  !problem.consumer &&
    has('moveControl') &&
    way('it stays on its old servers', [
      'stream',
      ...command('cluster', 'cancel-move', [stream.config.name]),
    ]),
]
