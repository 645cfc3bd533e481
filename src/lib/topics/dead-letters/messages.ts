import {mapConcurrently} from '#core/base/concurrent.ts'
import {CliError} from '#core/base/errors.ts'
import {groupBy} from '#core/base/group.ts'
import {compareValues, type Integer, minus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {isNotFound} from '#core/jetstream/api/api-error.ts'
import {storedToFrame} from '#core/jetstream/read/direct-message.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type StreamMessage, toStreamMessage} from '#topics/stream/messages.ts'
import {HeldMessages} from './held.ts'
import {CLOCK_MS, type Letter} from './letters.ts'
import {findDomain, findOrigin, type LetterOrigin} from './origin.ts'
import type {RemovalTarget} from './remove.ts'

/** Bytes of messages that are in memory at the same time. */
const MAX_BYTES = 32 * 1024 * 1024
/**
 * Reading this many times as many messages in one go is still faster than a request for each wanted
 * message.
 */
const DENSITY = 10

export const GONE = 'no longer stored'
const DELETED = 'stream deleted'
const REPLACED = 'stream restored or created again'

/**
 * A letter with its message, or the reason why that cannot be read. `held` is where a replay has
 * put the message.
 */
export type LetterWithMessage = {letter: Letter} & (
  | {origin: LetterOrigin; message: StreamMessage; held?: RemovalTarget; problem?: undefined}
  | {origin?: undefined; message?: undefined; held?: undefined; problem: string}
)

/**
 * Whether a message may still be stored, given the problem of reading it, if there was one. Three
 * problems mean that it is gone for good. Others, such as a stream without a leader, can pass.
 */
export const mayBeStored = (problem: string | undefined): boolean =>
  problem !== GONE && problem !== DELETED && problem !== REPLACED

/** Reads the messages of letters, in the order in which each stream has them. */
export async function* readMessages(
  api: JetStreamApi,
  letters: Letter[],
  reporter: Reporter,
): AsyncGenerator<LetterWithMessage> {
  if (letters.length === 0) return
  const ourDomain = await findDomain(api)
  const held = new HeldMessages(api, ourDomain)
  const groups = groupBy(letters, ({domain, stream}) => `${domain} ${stream}`)
  const streams = await mapConcurrently(
    [...groups.values()],
    CONCURRENCY.requests,
    async (group) => ({
      group: group.sort((a, b) => compareValues(a.sequence, b.sequence)),
      origin: await orProblem(() => findOrigin(api, ourDomain, group[0])),
    }),
  )

  for (const {group, origin} of streams) {
    if (typeof origin === 'string') yield* group.map((letter) => ({letter, problem: origin}))
    else yield* readStream(origin, group, held, reporter)
  }
}

/**
 * Returns the message of an expected error instead of throwing it, because other messages may still
 * be readable.
 */
async function orProblem<T>(work: () => Promise<T>): Promise<T | string> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return isNotFound(error) ? DELETED : error.message
  }
}

/** @param letters sorted by sequence */
async function* readStream(
  origin: LetterOrigin,
  letters: Letter[],
  held: HeldMessages,
  reporter: Reporter,
): AsyncGenerator<LetterWithMessage> {
  const bySequence = groupBy(letters, ({sequence}) => sequence)
  const sequences = [...bySequence.keys()]
  const listLetters = (start: number, end: number) =>
    sequences.slice(start, end).flatMap((sequence) => bySequence.get(sequence) ?? [])

  for (let next = 0; next < sequences.length;) {
    const batch = await orProblem(() => readBatch(origin, sequences, next, reporter))
    if (typeof batch === 'string') {
      // Further requests would fail in the same way, each after the timeout.
      yield* listLetters(next, sequences.length).map((letter) => ({letter, problem: batch}))
      return
    }

    const batchLetters = listLetters(next, next + batch.count)
    yield* await mapConcurrently(batchLetters, CONCURRENCY.requests, (letter) =>
      findMessage(letter, origin, batch, held),
    )
    next += batch.count
  }
}

/** If the batch lacks a message of a work queue or interest stream, it may be in HELD_STREAM. */
async function findMessage(
  letter: Letter,
  origin: LetterOrigin,
  {messages}: Batch,
  held: HeldMessages,
): Promise<LetterWithMessage> {
  const message = messages.get(letter.sequence)
  if (message) return matchMessage(letter, origin, message)
  if (origin.config.retention === 'limits') return {letter, problem: GONE}

  const found = await orProblem(() => held.read(letter, origin))
  if (typeof found === 'string') return {letter, problem: found}
  return found ? matchMessage(letter, origin, found.message, found.place) : {letter, problem: GONE}
}

/**
 * Returns a letter with the message at its sequence, or with a problem if that may be a different
 * message: a stream that was created again uses the same sequences.
 */
function matchMessage(
  letter: Letter,
  origin: LetterOrigin,
  message: StreamMessage,
  held?: RemovalTarget,
): LetterWithMessage {
  const givenUp = Date.parse(letter.given_up)
  const created = Date.parse(origin.created ?? '')
  // A restored stream is newer than the letter too, but its messages are older than the stream.
  const isOfNewStream = created > givenUp && message.time >= created
  // A stream in memory starts again with its server, but keeps its time of creation. Then only the
  // time of the message shows that it is newer than the letter.
  if (isOfNewStream || message.time > givenUp + CLOCK_MS) return {letter, problem: GONE}
  // Messages of a mirror have the times of another stream, so a new mirror looks restored.
  if (created > givenUp && origin.config.mirror) return {letter, problem: REPLACED}
  return {letter, origin, message, held}
}

/** Messages by their sequence. `count` wanted sequences were tried, including deleted ones. */
type Batch = {messages: Map<Integer, StreamMessage>; count: number}

/** Reads some messages, beginning with the one whose sequence is at `start` in the list. */
function readBatch(
  origin: LetterOrigin,
  sequences: Integer[],
  start: number,
  reporter: Reporter,
): Promise<Batch> {
  const range = {from: sequences[start] ?? 0, to: sequences.at(-1) ?? 0}
  const isDense = minus(range.to, range.from) < DENSITY * (sequences.length - start)
  // Work queues allow no other consumer, and with old servers it would delete messages of an
  // interest stream.
  return isDense && origin.config.retention === 'limits'
    ? readWithConsumer(origin, sequences, start, range, reporter)
    : readWithRequests(origin, sequences.slice(start, start + CONCURRENCY.requests))
}

/** Reads a range with a consumer, and keeps the wanted messages until they fill MAX_BYTES. */
async function readWithConsumer(
  {api, config}: LetterOrigin,
  sequences: Integer[],
  start: number,
  {from, to}: {from: Integer; to: Integer},
  reporter: Reporter,
): Promise<Batch> {
  const messages = new Map<Integer, StreamMessage>()
  // The index of the first wanted sequence that the consumer has not passed yet.
  let next = start
  let bytes = 0

  // Returning true ends the reading.
  const message: Receiver['message'] = (frame, delivered) => {
    while ((sequences[next] ?? Infinity) < delivered.sequence) next++
    if (sequences[next] !== delivered.sequence) return false
    next++

    const stored = toStreamMessage(frame, delivered)
    // The network buffer is reused.
    stored.message.data = Buffer.from(stored.message.data)
    messages.set(stored.sequence, stored)
    bytes += stored.message.data.length
    return bytes >= MAX_BYTES
  }

  await readSlice(
    api,
    {stream: config.name, subjects: [], start: {sequence: from}, end: to},
    {message},
    {reporter},
  )
  return {messages, count: (bytes >= MAX_BYTES ? next : sequences.length) - start}
}

async function readWithRequests({api, config}: LetterOrigin, sequences: Integer[]): Promise<Batch> {
  const messages = new Map<Integer, StreamMessage>()
  const read = async (seq: Integer) => {
    const stored = await getMessage(api, config.name, {seq})
    if (stored) messages.set(seq, toStreamMessage(...storedToFrame(stored)))
  }
  await Promise.all(sequences.map(read))
  return {messages, count: sequences.length}
}
