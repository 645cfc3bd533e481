import {type Integer, maxInteger, minus, plus} from '#core/base/integers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ConsumerInfo, listFilters} from '../api/consumers.ts'
import {jetstreamHas} from '../api/requirements.ts'
import {waitForState} from '../api/stream-state.ts'
import {findSequence} from './find-sequence.ts'
import {startOfLast} from './last.ts'
import {parseExactTime} from './position.ts'

/**
 * The first sequence that a consumer may not have finished. Until the first acknowledgement, older
 * servers report an ack floor of 0, wherever the consumer starts.
 */
export async function findFirstUnfinished(
  api: JetStreamApi,
  info: ConsumerInfo,
  reporter: Reporter,
): Promise<Integer> {
  const {config, ack_floor: floor, delivered, num_ack_pending: unacknowledged = 0} = info
  if (unacknowledged === 0) return plus(delivered?.stream_seq ?? 0, 1)
  if (floor?.stream_seq) return maxInteger(plus(floor.stream_seq, 1), config.opt_start_seq ?? 1)

  // If a server reports the start as the ack floor, a floor of 0 means sequence 1. A search for
  // `created` could be wrong there, because that can also be the time of a restore.
  const startsAtCreation = config.deliver_policy === 'new' || config.deliver_policy === 'last'
  if (startsAtCreation && (await jetstreamHas(api, 'reportsStartAsFloor'))) return 1

  // Without a valid time, the search finds the first message.
  const findSequenceAt = (time = '') =>
    findSequence(api, info.stream_name, {time: parseExactTime(time) ?? 0}, reporter)
  switch (config.deliver_policy) {
    case 'by_start_time':
      return findSequenceAt(config.opt_start_time)
    case 'new':
      return findSequenceAt(info.created)
    case 'last':
      return findLastBefore(api, info, await findSequenceAt(info.created))
    default:
      return config.opt_start_seq ?? 1
  }
}

/** The sequence of the last message of a consumer's filters before `next`. */
async function findLastBefore(
  api: JetStreamApi,
  {stream_name: stream, config}: ConsumerInfo,
  next: Integer,
): Promise<Integer> {
  const state = await waitForState(api, stream)
  if (next <= state.firstSequence) return next

  const subjects = listFilters(config).filter((filter) => filter !== '>')
  // Searches the part of the stream before `next`. The number of its messages is not known, and
  // with 0, `startOfLast` does not assume that it has no gaps.
  return startOfLast(api, stream, subjects, 1, {
    ...state,
    lastSequence: minus(next, 1),
    messages: 0,
  })
}
