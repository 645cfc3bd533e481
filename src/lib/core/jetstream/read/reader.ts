// `readSlice` is the entry for reading a stream. It opens a `ReadSession`, turns the start into a
// sequence if a consumer could begin at the wrong message, and runs a method:
// - an ordered consumer (ADR-17), which is the fastest, and is pushed or pulled (`attempts.ts`)
// - gets, where a consumer could delete messages or is not permitted (`method.ts`, `walk.ts`)
// - batched direct gets (ADR-31), if the caller passes `readDirect`

import {type Integer, maxInteger, minus, plus} from '#core/base/integers.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {readWithConsumers} from './attempts.ts'
import {canSearchByTime, type FindNext, findTime} from './find-time.ts'
import {Getter} from './getter.ts'
import {StreamReplacedError} from './identity.ts'
import {chooseMethod, fallBackToGetter} from './method.ts'
import type {Start} from './position.ts'
import {ReadSession} from './session.ts'
import type {ReadContext, Slice} from './slice.ts'
import {walk} from './walk.ts'

/** Reads a slice from the position of the session on. */
export type ReadMethod = (session: ReadSession, slice: Slice, receiver: Receiver) => Promise<void>

type ReadOptions = ReadContext & {
  /** By default a temporary consumer, or gets. */
  method?: ReadMethod
  /** Fail if a stream that is followed is replaced, because sequences must not repeat. */
  needsOneStream?: boolean
}

/**
 * Reads a part of a stream in order, without gaps or duplicates, and without changing the stream.
 * A slice without an end starts again if the stream is created again, or goes back to an earlier
 * sequence.
 *
 * Resolves at the end of the slice, when the receiver wants no more, or when it is interrupted.
 *
 * @throws NotFoundError if the stream does not exist, or is deleted; StreamReplacedError (9);
 *   CliError if it is unavailable for too long, or reading is not permitted
 */
export async function readSlice(
  api: JetStreamApi,
  given: Slice,
  receiver: Receiver,
  {method = readWithBestMethod, needsOneStream, ...context}: ReadOptions,
): Promise<void> {
  const isFollowing = given.end === undefined
  for (let slice = given; ;) {
    const {stream, state, retention} = slice
    const isRestart = slice !== given
    const options = {...context, stream, state, retention, isFollowing, resumes: isRestart}
    try {
      return await ReadSession.run(api, options, (session) =>
        readInSession(session, slice, receiver, method),
      )
    } catch (error) {
      if (!(error instanceof StreamReplacedError) || !isFollowing || needsOneStream) throw error
      context.reporter.inform(`Reading starts again: ${error.message}`)
      slice = {...given, state: undefined, start: chooseRestart(given.start)}
    }
  }
}

/** Sequences of the old stream mean nothing in the new one, whose messages are all new. */
const chooseRestart = (start: Start): Start =>
  'lastPerSubject' in start || 'time' in start ? start : {sequence: 1}

/** Reads one of several slices of a session, which must be in the order of the stream. */
export async function readInSession(
  session: ReadSession,
  slice: Slice,
  receiver: Receiver,
  method: ReadMethod = readWithBestMethod,
): Promise<void> {
  const {api, state} = session
  const {start} = slice
  const readFrom = (sequence: Integer) =>
    readInSession(session, {...slice, start: {sequence}}, receiver, method)

  if ('sequence' in start) skipTo(session, minus(start.sequence, 1))
  if ('time' in start) {
    const canSearch = await session.retryOrFailEarly(() =>
      canSearchByTime(api, slice.subjects, state),
    )
    if (!canSearch) {
      const sequence = await session.retryOrFailEarly(() => startOfTime(session, slice, start.time))
      // The sequence means nothing in a stream that replaces this one, so that must be checked.
      session.hasBegun = true
      return readFrom(sequence)
    }
  }
  if ('new' in start && state) return readFrom(plus(state.lastSequence, 1))
  if ('lastPerSubject' in start && slice.end === undefined) {
    return followLastPerSubject(session, slice, receiver, method)
  }
  return method(session, slice, receiver)
}

/** Counts the messages up to a sequence as read. */
function skipTo(session: ReadSession, sequence: Integer): void {
  session.position = maxInteger(session.position, sequence)
}

/**
 * Reads the last message of each subject, and then every new message. One consumer for both would
 * skip messages if it had to be replaced.
 */
async function followLastPerSubject(
  session: ReadSession,
  slice: Slice,
  receiver: Receiver,
  method: ReadMethod,
): Promise<void> {
  const last = session.state?.lastSequence
  if (last !== 0) await method(session, {...slice, end: last ?? 'pending'}, receiver)
  if (session.isSatisfied) return
  skipTo(session, last ?? 0)
  await method(session, {...slice, start: {sequence: plus(session.position, 1)}}, receiver)
}

/** The first sequence from a time on. It uses gets, or else a consumer for each step. */
async function startOfTime(session: ReadSession, {subjects}: Slice, time: number) {
  const {api, stream, state, signal} = session
  const getter = new Getter(session, {needsCurrent: true})
  // The result is right with or without the subjects. The consumers keep them, because the user may
  // be permitted only these filters.
  const findWithGet: FindNext = async (seq) =>
    (await getter.get({seq, next_by_subj: '>'}))?.delivered

  const findWithConsumer: FindNext = async (sequence) => {
    let next: Awaited<ReturnType<FindNext>>
    const message: Receiver['message'] = (_, delivered) => {
      next = {sequence: delivered.sequence, time: delivered.time}
      return true
    }

    const end = state?.lastSequence ?? 'pending'
    const slice: Slice = {stream, subjects, start: {sequence}, end, state, headersOnly: true}
    // Reading the messages afterwards prints the same warnings.
    await readSlice(api, slice, {message}, {reporter: SILENT, interrupt: signal})
    signal.throwIfAborted()
    return next
  }

  try {
    // --minimal-requests avoids gets, for which the user may lack the permission.
    return await findTime(
      api.hasMinimalRequests ? findWithConsumer : findWithGet,
      time,
      state?.lastSequence,
    )
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    return findTime(findWithConsumer, time, state?.lastSequence)
  }
}

/**
 * Uses a temporary consumer, or gets where that could delete messages or is not permitted. When an
 * interest stream is followed, a consumer can take over from the gets.
 */
async function readWithBestMethod(session: ReadSession, slice: Slice, receiver: Receiver) {
  const {getter, untilOldMessagesGone} = await session.retryOrFailEarly(() =>
    chooseMethod(session, slice, session.reporter),
  )

  let rest = slice
  if (getter) {
    const sequence = await walk(session, getter, slice, receiver, untilOldMessagesGone)
    if (sequence === undefined) return
    // The old messages are gone, so a consumer continues.
    session.position = minus(sequence, 1)
    rest = {...slice, start: {sequence}}
  }

  try {
    await readWithConsumers(session, rest, receiver)
  } catch (error) {
    await walk(session, await fallBackToGetter(session, error), rest, receiver)
  }
}
