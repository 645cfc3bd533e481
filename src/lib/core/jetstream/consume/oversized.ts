import {maxInteger, minus, plus} from '#core/base/integers.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ConsumerInfo, listFilters} from '../api/consumers.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {stateFromLeader} from '../api/stream-state.ts'
import {OversizedMessageError, refuseOversized} from '../read/oversized.ts'
import {readSlice} from '../read/reader.ts'

const MAX_SEQUENCES = 1000

/**
 * Reads the headers of the last unacknowledged messages of a consumer, to see whether one is too
 * large to arrive through a leaf node. Each redelivery would close that connection again. Without
 * bodies, the server adds a header with the size of each message.
 *
 * @throws OversizedMessageError
 */
export async function checkUnacknowledged(api: JetStreamApi, info: ConsumerInfo): Promise<void> {
  const {stream_name: stream, config, delivered, ack_floor: floor} = info
  const end = delivered?.stream_seq ?? 0
  const start = maxInteger(plus(floor?.stream_seq ?? 0, 1), minus(end, MAX_SEQUENCES))
  const checkSize: Receiver['message'] = (frame, {sequence}) =>
    refuseOversized(api, stream, frame, sequence)

  try {
    const state = await stateFromLeader(api, stream)
    // Reading needs a temporary consumer, which can delete messages unless the retention is limits.
    if (state.retention !== 'limits' || !mayCrossLeaf(api, state)) return
    const slice = {stream, state, subjects: listFilters(config), start: {sequence: start}, end}
    await readSlice(api, {...slice, headersOnly: true}, {message: checkSize}, {reporter: SILENT})
  } catch (error) {
    // `readSlice` passes on what `checkSize` throws. The caller deals with all other problems.
    if (error instanceof OversizedMessageError) throw error
  }
}
