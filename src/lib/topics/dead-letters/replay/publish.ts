// Carries out the plan of a replay in chunks of up to 500 copies. It publishes a chunk, reads the
// copies back, deletes their originals from work queues and interest streams, and at last deletes
// their dead letters. If a run ends in between, the letters show a later run what is left to do.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError, withErrorPrefix} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {type PubAck, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {HELD_STREAM, HeldMessages} from '../held.ts'
import type {Letter} from '../letters.ts'
import {type LetterWithMessage, readMessages} from '../messages.ts'
import {findDomain} from '../origin.ts'
import {checkMayRemove, type RemovalTarget, removeMessage, toLetterTarget} from '../remove.ts'
import {listLetters, listOriginalsToDelete, type ReplayCopy} from './copies.ts'
import {copyHeaders} from './headers.ts'
import {digestBody, type OriginalMessage} from './originals.ts'
import {listDeleted, type Plan} from './plan.ts'
import {readBack, readEnds} from './read-back.ts'

/**
 * Letters are removed each time that this many messages are published, so a command that is killed
 * leaves at most this many.
 */
const CHUNK = 500
const CHUNK_BYTES = 16 * 2 ** 20
/**
 * Exit codes of errors after a long wait. Publishing stops, because all other messages would take
 * as long.
 */
const SLOW_EXIT_CODES: number[] = [ExitCode.Unreachable, ExitCode.Timeout, ExitCode.NoResponders]

const NOT_FOUND = 'the stream has acknowledged the copy, but does not have it'
const NOT_FOUND_AGAIN = 'an earlier run has published a copy, which the stream no longer has'

/** What became of a copy whose letters remain. */
export type Unresolved = {published: 'yes' | 'no' | 'unknown'; problem: string}

export type Replayed = {
  /** The number of copies that were published and read back. */
  published: number
  /** The originals that were deleted from their streams. */
  deletedOriginals: Set<OriginalMessage>
  /** The number of dead letters that were deleted. */
  deletedLetters: number
  unresolved: Map<ReplayCopy, Unresolved>
  /** Originals that could not be deleted, and have no letters any more. */
  undeletedOriginals: {original: OriginalMessage; problem: string}[]
  /** Whether messages may remain in HELD_STREAM. */
  isHolding: boolean
  /**
   * Why the command ended before it tried all messages: it was interrupted, or the connection did
   * not come back.
   */
  stopped?: unknown
}

type Context = {announcement: Announcement; reporter: Reporter; interrupt: AbortSignal}
type Item = Outgoing & {copy: ReplayCopy}

/**
 * Publishes the copies of a plan, reads them back, and then deletes their originals and letters.
 * Stops after a failure that affects all messages.
 *
 * @throws CliError (4) before anything is changed, if the user may not complete the work
 */
export async function performReplay(
  api: JetStreamApi,
  plan: Plan,
  context: Context,
): Promise<Replayed> {
  await checkMayDelete(api, plan, context.announcement)
  return new Replay(api, plan, context).run()
}

/**
 * Checks that the user may delete the originals, and the letters of copies that disappear when they
 * are acknowledged. A later run could not find such a copy, and would publish it again.
 */
async function checkMayDelete(
  api: JetStreamApi,
  plan: Plan,
  announcement: Announcement,
): Promise<void> {
  const origins = new Set(listDeleted(plan).map(({origin}) => origin))
  const disappearing = plan.copies.filter((copy) => !staysAfterAck(copy))
  const stores = new Set(disappearing.flatMap(listLetters).map(({store}) => store))
  const checks = [
    ...[...origins].map((origin) => checkMayRemove(origin.api, origin.config.name, announcement)),
    ...[...stores].map((store) => checkMayRemove(api, store, announcement)),
  ]
  await withErrorPrefix('nothing was published', Promise.all(checks))
}

/** Whether a copy stays in its entry stream after consumers have acknowledged it. */
const staysAfterAck = ({places}: ReplayCopy) => places[0].stream.config.retention === 'limits'

/**
 * A problem with a single copy is recorded in `result.unresolved`. If it is likely to affect other
 * copies too, it also sets `mustStop`. An error that interrupts the work itself, such as a lost
 * connection, ends the run and is returned in `result.stopped`.
 */
class Replay {
  private readonly api: JetStreamApi
  private readonly plan: Plan
  private readonly context: Context
  private readonly result: Replayed = {
    published: 0,
    deletedOriginals: new Set(),
    deletedLetters: 0,
    unresolved: new Map(),
    undeletedOriginals: [],
    isHolding: false,
  }
  /** The copies that were neither published nor refused yet. */
  private readonly waiting: Set<ReplayCopy>
  /** The positions in HELD_STREAM of the originals that this run has put there. */
  private readonly held = new Map<OriginalMessage, RemovalTarget>()
  /** If set, the current chunk is completed, but no further one is begun. */
  private mustStop = false

  constructor(api: JetStreamApi, plan: Plan, context: Context) {
    this.api = api
    this.plan = plan
    this.context = context
    this.waiting = new Set(plan.copies)
  }

  async run(): Promise<Replayed> {
    const {plan, result} = this
    try {
      await this.removeAll(plan.earlierCopies)
      await this.makeRoom()
      for await (const chunk of this.readChunks(plan.copies, (copy) => copy.originals[0])) {
        await this.publish(chunk)
      }
    } catch (error) {
      result.stopped = error
    }

    const problem = result.stopped
      ? describeError(result.stopped).message
      : 'stopped after another failure'
    for (const copy of this.waiting) result.unresolved.set(copy, {published: 'no', problem})
    result.isHolding = result.unresolved
      .keys()
      .some(({originals}) => originals.some((original) => original.held || this.held.has(original)))
    return result
  }

  /**
   * Reads the originals of the items again, because the plan has no bodies. Ends early if
   * `mustStop` is set.
   *
   * @throws Interrupted
   */
  private async *readChunks<T>(
    items: T[],
    toOriginal: (item: T) => OriginalMessage,
  ): AsyncGenerator<[T, LetterWithMessage][]> {
    const {reporter, interrupt} = this.context
    const byLetter = new Map<Letter, T>(items.map((item) => [toOriginal(item).letters[0], item]))
    let chunk: [T, LetterWithMessage][] = []
    let bytes = 0
    let left = byLetter.size
    if (this.mustStop) return

    for await (const found of readMessages(this.api, [...byLetter.keys()], reporter)) {
      const item = byLetter.get(found.letter)
      if (item) chunk.push([item, found])
      bytes += found.message?.message.data.length ?? 0
      left--
      if (chunk.length < CHUNK && bytes < CHUNK_BYTES && left > 0) continue

      interrupt.throwIfAborted()
      yield chunk
      if (this.mustStop) return
      chunk = []
      bytes = 0
    }
  }

  /**
   * Moves the originals that fill their streams to HELD_STREAM.
   *
   * @throws CliError unless all of them are moved
   */
  private async makeRoom(): Promise<void> {
    const [first] = this.plan.originalsToHold
    if (!first || this.mustStop) return

    const stream = new HeldMessages(this.api, await findDomain(this.api))
    await stream.prepare(first.origin, this.context.announcement)
    await checkMayRemove(this.api, HELD_STREAM, this.context.announcement)

    const move = async ([original, {letter, message, held, problem}]: [
      OriginalMessage,
      LetterWithMessage,
    ]) => {
      if (!message) {
        throw new CliError(`cannot read message ${letter.sequence} of ${letter.stream}: ${problem}`)
      }
      this.held.set(original, held ?? (await stream.add(letter, message)))
      await this.removeOriginal(original)
    }

    for await (const chunk of this.readChunks(this.plan.originalsToHold, (original) => original)) {
      const outcomes = await Promise.allSettled(chunk.map(move))
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
    }
  }

  /** Sends the copies, and deletes the originals and letters of those that have arrived. */
  private async publish(chunk: [ReplayCopy, LetterWithMessage][]): Promise<void> {
    const {unresolved} = this.result
    const ends = await readEnds(chunk.map(([copy]) => copy))
    const acks = await this.send(chunk)

    let arrived: Set<ReplayCopy>
    try {
      arrived = await readBack(acks, ends, this.plan.consumers, this.context.reporter)
    } catch (error) {
      const problem = `cannot read the copy back: ${describeError(error).message}`
      for (const copy of acks.keys()) unresolved.set(copy, {published: 'unknown', problem})
      throw error
    }

    for (const [copy, {duplicate}] of acks) {
      if (arrived.has(copy)) continue
      unresolved.set(copy, {published: 'unknown', problem: duplicate ? NOT_FOUND_AGAIN : NOT_FOUND})
      this.mustStop ||= !duplicate
    }
    this.result.published += arrived.size
    await this.removeAll([...arrived])
  }

  /**
   * Returns the acknowledgements, also if the connection is lost half-way. Each copy is entered in
   * `unresolved` before it is sent, so that it is reported if no response comes. An acknowledgement
   * removes that entry, and a refusal replaces it.
   */
  private async send(chunk: [ReplayCopy, LetterWithMessage][]): Promise<Map<ReplayCopy, PubAck>> {
    const {unresolved} = this.result
    const acks = new Map<ReplayCopy, PubAck>()
    const publisher = new StreamPublisher<Item>(this.api, {
      onStored: ({copy}, ack) => {
        // A subscriber that is no stream can answer without a body.
        if (!ack) return
        acks.set(copy, ack)
        unresolved.delete(copy)
      },
      onRefused: ({copy}, error) => {
        unresolved.set(copy, {
          published: isNotStored(error) ? 'no' : 'unknown',
          problem: error.message,
        })
        this.mustStop ||= SLOW_EXIT_CODES.includes(error.exitCode)
      },
    })

    try {
      // Only a message that cannot be read has a `problem`. The default is for a changed body.
      for (const [copy, {message, problem = 'the message has changed'}] of chunk) {
        if (publisher.full) await publisher.ready()
        this.waiting.delete(copy)
        if (!message || digestBody(message.message.data) !== copy.originals[0].digest) {
          unresolved.set(copy, {published: 'no', problem})
          continue
        }

        const {headers, data} = message.message
        unresolved.set(copy, {published: 'unknown', problem: 'no stream has acknowledged the copy'})
        publisher.send({subject: copy.subject, headers: copyHeaders(headers, copy.id), data, copy})
      }
      await publisher.answeredAll()
    } catch (error) {
      this.result.stopped = error
      this.mustStop = true
    } finally {
      publisher.close()
    }

    return acks
  }

  private async removeAll(copies: ReplayCopy[]): Promise<void> {
    await forEachConcurrently(copies, CONCURRENCY.messages, async (copy) => {
      try {
        await this.remove(copy)
      } catch (error) {
        this.result.unresolved.set(copy, {published: 'yes', problem: describeError(error).message})
        this.mustStop = true
      }
    })
  }

  /** Deletes the originals first, so that the letters let a later run complete the work. */
  private async remove(copy: ReplayCopy): Promise<void> {
    for (const original of listOriginalsToDelete(copy).filter((one) => !this.held.has(one))) {
      try {
        await this.removeOriginal(original)
      } catch (error) {
        if (staysAfterAck(copy)) throw error
        // A later run might not find the copy, and would publish the message again if it had a
        // letter.
        this.result.undeletedOriginals.push({original, problem: describeError(error).message})
        this.mustStop = true
      }
    }

    for (const original of copy.originals) {
      const held = original.held ?? this.held.get(original)
      if (held) await removeMessage(held, this.context.announcement)
    }

    for (const letter of listLetters(copy)) {
      await removeMessage(toLetterTarget(this.api, letter), this.context.announcement)
      this.result.deletedLetters++
    }
  }

  private async removeOriginal(original: OriginalMessage): Promise<void> {
    const {origin, config, sequence, time} = original
    const target = {api: origin.api, stream: config.name, sequence, storedBefore: time + 1}
    await removeMessage(target, this.context.announcement)
    this.result.deletedOriginals.add(original)
  }
}

/**
 * Whether a message is certainly not stored. A subscriber that is no stream can answer before the
 * stream does.
 */
function isNotStored(error: CliError): boolean {
  if (error instanceof UnknownOutcomeError) return false
  return error instanceof ApiError || error.exitCode !== ExitCode.Failed
}
