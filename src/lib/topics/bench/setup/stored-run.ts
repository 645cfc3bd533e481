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
  /** The number in the stamps of the run. */
  run: number
  /** Milliseconds since the run began. */
  elapsed: number
}

/** For the time between the end of the run and the response, and for clocks that differ. */
const MARGIN_MS = 60_000

/**
 * Reads the messages of a run from the stream.
 *
 * @returns undefined if the stream does not keep delivered messages, or only some of each subject
 * @throws as readSlice
 */
export async function readStoredRun(
  api: JetStreamApi,
  {stream, subjects, run, elapsed}: Search,
  interrupt: AbortSignal,
): Promise<StoredMessages | undefined> {
  const began = performance.now()
  const info = await streamInfo(api, stream)
  const {retention = 'limits', max_msgs_per_subject: perSubject = 0} = info.config
  if (retention !== 'limits' || perSubject > 0) return undefined

  const recorder = new SubscriberRecorder()
  let largest = 0
  const message: Receiver['message'] = ({chunk, subjectStart, start, end}, {sequence, time}) => {
    recorder.addDelivery({sequence, time, deliveries: 1})
    largest = Math.max(largest, end - subjectStart)
    if (!isStamp(chunk, start, end, run)) return
    recorder.addMessage(readPublisher(chunk, start), readIndex(chunk, start))
  }

  const state = toStreamSummary(info)
  const start = {time: serverClock(info) - elapsed - MARGIN_MS}
  const slice = {stream, subjects, start, end: state.lastSequence, state}
  if (state.messages > 0) await readSlice(api, slice, {message}, {reporter: SILENT, interrupt})
  if (interrupt.aborted) return undefined

  const age = elapsed + performance.now() - began
  return {record: recorder.toRecord(), isTrimmed: isAtLimit(info, age, largest)}
}

/** The bytes that a store adds to each message, at most. */
const OVERHEAD = 64

/**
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
