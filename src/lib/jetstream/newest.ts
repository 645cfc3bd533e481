import {isDenied} from '../base/errors.ts'
import {greatest, type Integer, plus} from '../base/integers.ts'
import type {Receiver} from '../wire/receiver.ts'
import type {JetStreamApi} from './api.ts'
import {toReceived} from './read/direct-message.ts'
import {getMessage} from './read/get.ts'
import type {Start} from './read/position.ts'
import {readSlice} from './read/reader.ts'
import {getLastSequence, type ReadContext, retryRead, type Slice} from './read/slice.ts'
import {currentEnd} from './read/start.ts'
import {subjectPages} from './streams.ts'

/** How often to read newly stored messages before missing subjects are fetched one by one. */
const ROUNDS = 3
/** Concurrent requests for single messages. */
const FETCHES = 100

/** A receiver that passes everything on, except that `message` receives the messages. */
export const intercept = (receiver: Receiver, message: Receiver['message']): Receiver => ({
  message,
  chunk: () => receiver.chunk?.(),
  get busy() {
    return receiver.busy
  },
})

/**
 * Reads the newest message of each subject. No subject that had a message at the beginning is
 * missed, even if the stream is written to meanwhile; some are reported more than once.
 *
 * A consumer alone does not guarantee this: a message that is overwritten before its delivery is
 * gone, and the new one is stored after the end. So the messages that were stored meanwhile are
 * read, too. Each round takes less time than the one before. If writers are still ahead after the
 * last round, the subjects that `isKnown` does not know are fetched one by one.
 *
 * @param context `lastSequence` is the last sequence of the stream if it is known
 * @throws as readSlice
 */
export async function readNewest(
  api: JetStreamApi,
  {
    stream,
    subjects,
    headersOnly,
    retention,
  }: Pick<Slice, 'stream' | 'subjects' | 'headersOnly' | 'retention'>,
  receiver: Receiver,
  isKnown: (subject: string) => boolean,
  {lastSequence = 0, ...context}: ReadContext & {lastSequence?: Integer},
): Promise<void> {
  const {interrupt, warn} = context
  let position: Integer = 0
  let count = 0
  const inner = intercept(receiver, (frame, delivered) => {
    position = delivered.sequence
    count++
    return receiver.message(frame, delivered)
  })

  const read = (start: Start, end: Slice['end'], resumes: boolean) =>
    readSlice(api, {stream, subjects, start, end, headersOnly, retention}, inner, {
      ...context,
      resumes,
    })

  const presentEnd = async () => (await currentEnd(api, stream, warn)).end
  // After the first reading, a missing server or leader is no reason to give up.
  const insist = <T>(work: () => Promise<T>) =>
    retryRead(api, {stream, subjects, start: {sequence: 1}, end: position}, position, work)

  let end = lastSequence || (await presentEnd())
  if (end === 0) return

  await read({lastPerSubject: true}, end, false)
  for (let round = 0; !interrupt?.aborted; round++) {
    const sequence = plus(greatest(position, end === 'pending' ? 0 : end), 1)
    const before = count
    if (end !== 'pending') end = await insist(presentEnd)
    if (getLastSequence(end) < sequence) return
    if (round === ROUNDS) break
    await read({sequence}, end, true)
    if (end === 'pending' && count === before) return
  }

  if (end === 'pending') return

  const fetch = async (subject: string) => {
    const message = await getMessage(api, stream, {last_by_subj: subject})
    if (message) receiver.message(...toReceived(message))
  }

  const fetchMissing = async (filter: string) => {
    for await (const page of subjectPages(api, stream, filter)) {
      const missing = page.filter((subject) => !isKnown(subject))
      while (missing.length > 0 && !interrupt?.aborted) {
        await Promise.all(missing.splice(0, FETCHES).map(fetch))
        receiver.chunk?.()
        await receiver.busy
      }
    }
  }

  for (const filter of subjects) {
    if (interrupt?.aborted) return
    await insist(() => fetchMissing(filter)).catch((error) => {
      if (!isDenied(error)) throw error
      warn(`${(error as Error).message}: what is overwritten all the time may be missing`)
    })
  }
}

/**
 * Reads the last message of each subject up to `end`, and then every message after it, until it is
 * interrupted. These are two slices, because a consumer with the deliver policy last_per_subject
 * skips messages if it has to be replaced.
 *
 * @throws as readSlice
 */
export async function followNewest(
  api: JetStreamApi,
  source: Pick<Slice, 'stream' | 'subjects'>,
  end: Integer | 'pending',
  receiver: Receiver,
  context: ReadContext,
): Promise<void> {
  let position: Integer = 0
  const inner = intercept(receiver, (frame, delivered) => {
    position = delivered.sequence
    return receiver.message(frame, delivered)
  })

  if (end !== 0) {
    await readSlice(api, {...source, start: {lastPerSubject: true}, end}, inner, context)
  }

  if (context.interrupt?.aborted) return
  const last = end === 'pending' ? position : greatest(position, getLastSequence(end))
  await readSlice(api, {...source, start: {sequence: plus(last, 1)}}, receiver, {
    ...context,
    resumes: true,
  })
}
