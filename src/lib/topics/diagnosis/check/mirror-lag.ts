// A server takes the lag of a mirror from the last message that has arrived. Behind a narrow link,
// that is 0 while most messages are still in transit.
import {greatest, type Integer, least, minus} from '../../../core/base/integers.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {readOrigin, type StreamInfo, streamInfo} from '../../../core/jetstream/api/streams.ts'
import {readSettled} from '../replicas.ts'

/** The messages of its origin that a mirror lacks; undefined if the two cannot be compared. */
export async function measureMirrorLag(
  api: JetStreamApi,
  info: StreamInfo,
  limit: Integer,
): Promise<Integer | undefined> {
  const {name, mirror} = info.config
  const isFiltered = mirror?.filter_subject || mirror?.subject_transforms?.length
  const isBeforeStart = mirror?.opt_start_time && info.state.last_seq === 0
  const origin = isFiltered || isBeforeStart ? undefined : await readOrigin(api, info)
  if (!origin) return undefined

  const countMissing = ({state}: StreamInfo) => {
    const copied = greatest(state.last_seq, minus(mirror?.opt_start_seq ?? 1, 1))
    return greatest(0, least(minus(origin.state.last_seq, copied), origin.state.messages))
  }
  if (countMissing(info) < limit) return countMissing(info)

  // A fast mirror has these messages a moment later, however busy its origin is.
  const readAgain = async () => countMissing(await streamInfo(api, name))
  return readSettled(readAgain, (missing) => missing >= limit)
}
