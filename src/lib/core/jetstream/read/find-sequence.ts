import {type Integer, plus} from '#core/base/integers.ts'
import {serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isAfterLast, waitForState} from '../api/stream-state.ts'
import {checkPosition} from './check-sequence.ts'
import {stateIfPermitted} from './method.ts'
import type {Position} from './position.ts'
import {readSlice} from './reader.ts'

/**
 * The sequence of the first message from a position on; the next one if there is none yet. An
 * age counts from the server's clock, because the result can decide what is deleted or skipped.
 *
 * @throws as checkPosition
 */
export async function findSequence(
  api: JetStreamApi,
  stream: string,
  start: Position,
  reporter: Reporter,
): Promise<Integer> {
  if ('sequence' in start) {
    const state = await stateIfPermitted(api, stream)
    checkPosition(start, {stream, last: state?.lastSequence}, reporter)
    return start.sequence
  }

  const state = await waitForState(api, stream)
  const time = start.age === undefined ? start.time : serverClock(state) - start.age
  let found = plus(state.lastSequence, 1)
  if (state.messages === 0 || isAfterLast(time, state)) return found

  const message: Receiver['message'] = (_, {sequence}) => {
    found = sequence
    return true
  }
  const end = state.lastSequence
  const slice = {stream, subjects: [], start: {time}, end, state, headersOnly: true}
  await readSlice(api, slice, {message}, {reporter})
  return found
}
