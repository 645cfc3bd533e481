// After a run of `js pubsub`, finds out which of its messages the stream still has. Each body
// begins with a stamp: a hash that identifies the run, the publisher, and the number of the
// message.

import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {serverClock} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type StoredMessages, SubscriberRecorder} from '../measure/delivery/records.ts'
import {isStamp, readIndex, readPublisher} from '../workload/messages.ts'

type Search = {
  stream: string
  subjects: string[]
  /** Identifies the run in the stamps. */
  runHash: number
  /** Milliseconds since the run began. */
  elapsed: number
}

/** For the time between the end of the run and the response, and for clocks that differ. */
const MARGIN_MS = 60_000

/**
 * Reads the messages of a run from the stream.
 *
 * @returns undefined after an interrupt, or if the stream removes delivered messages or keeps only
 *   some of each subject
 * @throws as readSlice
 */
export async function readStoredRun(
  api: JetStreamApi,
  {stream, subjects, runHash, elapsed}: Search,
  interrupt: AbortSignal,
): Promise<StoredMessages | undefined> {
  const began = performance.now()
  const info = await streamInfo(api, stream)
  const {retention = 'limits', max_msgs_per_subject: perSubject = 0} = info.config
  if (retention !== 'limits' || perSubject > 0) return undefined

  // The stream is recorded like a subscriber that gets each message once: the sequences of all
  // messages, and the numbers of those of this run.
  const recorder = new SubscriberRecorder()
  let largestSize = 0
  const message: Receiver['message'] = ({chunk, subjectStart, start, end}, {sequence, time}) => {
    recorder.addBySequence({sequence, time, deliveries: 1})
    largestSize = Math.max(largestSize, end - subjectStart)
    if (!isStamp(chunk, start, end, runHash)) return
    recorder.addByNumber(readPublisher(chunk, start), readIndex(chunk, start))
  }

  // Skip what was stored before the run, by the server's clock.
  const state = toStreamSummary(info)
  const start = {time: serverClock(info) - elapsed - MARGIN_MS}
  const slice = {stream, subjects, start, end: state.lastSequence, state}
  if (state.messages > 0) await readSlice(api, slice, {message}, {reporter: SILENT, interrupt})
  if (interrupt.aborted) return undefined

  const age = elapsed + performance.now() - began
  return {record: recorder.toRecord(), isTrimmed: isAtLimit(info, age, largestSize)}
}

/** The bytes that a store adds to each message, at most. */
const OVERHEAD = 64

/**
 * Whether a limit of the stream may have removed messages of the run.
 *
 * @param age of the oldest message of the run, in milliseconds
 * @param size of the largest message
 */
function isAtLimit({config, state}: StreamInfo, age: number, size: number): boolean {
  const reaches = (value: number, limit: unknown) => Number(limit) > 0 && value >= Number(limit)
  return (
    reaches(Number(state.messages), config.max_msgs) ||
    reaches(Number(state.bytes) + size + OVERHEAD, config.max_bytes) ||
    reaches(age * 1e6, config.max_age)
  )
}
