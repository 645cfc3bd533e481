import {readOutcome} from '#core/jetstream/publish/outcome.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {Exchange, type ReplyVerdict} from './exchange.ts'
import {createTemplate} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/**
 * `bench js pub sync` and `async`.
 *
 * @param window maximum number of unacknowledged messages
 */
export function publishToStream(options: WorkloadOptions, window: number): Workload {
  const {plan, client} = options
  const exchange = new Exchange(client, plan, {window, isAnsweredOnce: true})
  const framed = exchange.prepareMessages(createTemplate(client, plan, getBody(options)))
  const judge = (frame: Frame) =>
    judgeAck(frame, framed.bytes, () => client.currentRun.tally.duplicates++)
  return {work: (run) => exchange.run(run, {...framed, judge})}
}

const [LETTER_S, LETTER_T, LETTER_E] = [...Buffer.from('ste')]
const DUPLICATE_END = '"duplicate":true}'

/**
 * Recognizes almost all acknowledgements by a few letters, without parsing them.
 *
 * @returns `bytes`, the size of the message, if it is stored; `again` after a temporary failure; or
 *   the error with which the stream refused it
 */
export function judgeAck(frame: Frame, bytes: number, onDuplicate = () => {}): ReplyVerdict {
  const {chunk, start, end} = frame
  // An acknowledgement, `{"stream":"S","seq":1}`, has `st` where an error has `er`.
  if (end - start > 12 && chunk[start + 2] === LETTER_S && chunk[start + 3] === LETTER_T) {
    // Test the `e` of `true` first, so that most acknowledgements need no string.
    const isDuplicate =
      chunk[end - 2] === LETTER_E &&
      chunk.toString('latin1', end - DUPLICATE_END.length, end) === DUPLICATE_END
    if (isDuplicate) onDuplicate()
    return bytes
  }

  const outcome = readOutcome(frame)
  if (outcome.kind === 'unavailable' || outcome.kind === 'pending') return 'again'
  return outcome.kind === 'refused' ? outcome.error : bytes
}
