// A mirror has the sequences of its origin. If it is ahead, it skips the messages that reuse them.
// A restore can prevent that by raising the last sequence of the origin to that of the mirror.

import {type Integer, maxInteger, minInteger, minus, plus} from '#core/base/integers.ts'
import type {StreamState} from '#core/jetstream/api/streams.ts'
import {hasMessagesOfFormerOrigin, isBefore} from '#core/jetstream/health/mirror.ts'
import {counted} from '#core/output/human.ts'
import type {BackupDescription} from '../folder.ts'
import {copiesFrom} from '../order.ts'

type Stream = Pick<BackupDescription, 'config' | 'state'>

/** A mirror that waits for its start sequence has the one before it, without any message. */
export const hasStarted = ({config, state}: Stream): boolean =>
  state.last_seq >= (config.mirror?.opt_start_seq ?? 0)

/**
 * Finds the mirror to whose last sequence an origin is raised: the one that is furthest ahead. This
 * is done for work queues and interest streams, which are saved before their copies. Raising other
 * streams, such as buckets, would hide that the mirror has other data.
 */
export function findMirrorAhead(origin: Stream, others: Stream[]): Stream | undefined {
  if ((origin.config.retention ?? 'limits') === 'limits' || origin.config.mirror) return undefined

  const isAhead = (mirror: Stream) =>
    mirror.config.mirror &&
    copiesFrom(mirror.config, origin.config) &&
    hasStarted(mirror) &&
    mirror.state.last_seq > origin.state.last_seq &&
    // The times show if the mirror has copied an earlier stream of the same name.
    !hasMessagesOfFormerOrigin(mirror, origin) &&
    !isBefore(mirror.state.last_ts, origin.state.last_ts)
  return others.filter(isAhead).sort((a, b) => (a.state.last_seq > b.state.last_seq ? -1 : 1))[0]
}

/** Lets a stream continue after a sequence. The server refuses a first sequence of 0 then. */
export const raiseEnd = (state: StreamState, end: Integer): StreamState => ({
  ...state,
  first_seq: state.first_seq || plus(end, 1),
  last_seq: end,
})

export function describeRaised(origin: Stream, mirror: Stream): string {
  const sequences = `${plus(origin.state.last_seq, 1)} to ${mirror.state.last_seq}`
  return `the sequences ${sequences} are only in its mirror ${mirror.config.name}, and its consumers will not get them. It continues after them`
}

/** @param end the last sequence of the origin that the mirror can have */
export function describeSkipping(mirror: Stream, origin: Stream, end: Integer): string {
  const skipped = minus(mirror.state.last_seq, end)
  const {messages} = mirror.state
  // There are two estimates of what only the mirror has: its messages after `end`, and how many
  // more messages it has than the origin.
  const lost = maxInteger(minInteger(skipped, messages), minus(messages, origin.state.messages))
  return `it will skip the next ${counted(skipped, 'message')} of ${origin.config.name}. A new mirror would get them, but deleting this one loses about ${counted(lost, 'message')} stored nowhere else`
}
