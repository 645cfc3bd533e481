// A server takes the lag of a mirror from the last message that has arrived. Behind a narrow link,
// that is 0 while most messages are still in transit.
import {type Integer, maxInteger, minus, plus} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {readSettled} from '../thresholds/replicas.ts'

/**
 * Counts the messages of its origin that a mirror lacks, by comparing their sequences.
 *
 * @param limit the lag that raises an alert. A result below it may include deleted messages.
 * @returns undefined if the sequences cannot be compared, or if deleted messages may be the reason
 *   why the difference reaches the limit
 */
export async function measureMirrorLag(
  api: JetStreamApi,
  info: StreamInfo,
  origin: StreamInfo,
  limit: Integer,
): Promise<Integer | undefined> {
  const {name, mirror} = info.config
  const isFiltered = mirror?.filter_subject || mirror?.subject_transforms?.length
  const isBeforeStart = mirror?.opt_start_time && info.state.last_seq === 0
  if (isFiltered || isBeforeStart) return undefined

  const {first_seq: first, last_seq: last, messages} = origin.state
  /** The sequences of the origin after the last one of the mirror, and not before its start. */
  const countUncopied = ({state}: StreamInfo) => {
    const start = maxInteger(first, mirror?.opt_start_seq ?? 1)
    return maxInteger(0, minus(last, maxInteger(state.last_seq, minus(start, 1))))
  }
  if (countUncopied(info) < limit) return countUncopied(info)

  // A fast mirror has these messages a moment later, however busy its origin is.
  const readAgain = async () => countUncopied(await infoFromAnyReplica(api, name))
  const uncopied = await readSettled(readAgain, (count) => count >= limit)
  if (uncopied < limit) return uncopied

  // Any of these sequences can be those of deleted messages.
  const deleted = minus(plus(minus(last, first), 1), messages)
  const missing = minus(uncopied, deleted)
  return missing >= limit ? missing : undefined
}
