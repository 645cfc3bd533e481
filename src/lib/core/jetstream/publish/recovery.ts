import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {getLink} from '#core/wire/link.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import {ELECTION_MS, type JetStreamApi} from '../api/api.ts'
import {getMessage} from '../read/get.ts'
import {toMessage} from '../read/stored-message.ts'
import type {PublishCondition} from './condition.ts'
import {getMessageId, type InFlight, type InFlightMessage} from './in-flight.ts'
import {
  AckTimeoutError,
  type PubAck,
  SUPERSEDED_HINT,
  SupersededError,
  UnknownOutcomeError,
} from './outcome.ts'
import type {StreamLookup} from './stream-lookup.ts'

const MIN_PAUSE_MS = 50
const MAX_PAUSE_MS = 500
/** How long sending messages again one by one may take: a quarter of the usual duplicate window. */
const ONE_BY_ONE_MS = 30_000
/** Messages that are fetched at a time to look for ids. */
const FETCH_COUNT = 64

type RecoveryOptions<T extends Outgoing> = {
  api: JetStreamApi
  inFlight: InFlight<T>
  streams: StreamLookup
  /** The publisher wakes it after each answer, and regularly. */
  condition: PublishCondition
  /** Whether anything may be sent again now. */
  mayRetry(): boolean
  /** Whether a message may be stored after others that were sent later. */
  outOfOrder: boolean
  isConnected(): boolean
  publish(message: InFlightMessage<T>): void
  reportStored(message: InFlightMessage<T>, ack: PubAck): void
  /** Gives up a message. Without `why`, the publisher reports why the last attempt failed. */
  refuse(message: InFlightMessage<T>, why?: CliError): void
}

/**
 * Sends held messages again if that can neither store a message twice nor change the order, and
 * refuses the others. It runs when all messages in flight are held.
 *
 * A message is held if the stream could not take it, or if its acknowledgement is missing. In the
 * second case it has an `unknownOutcomeError`: it may be stored, so only its ID makes it safe to
 * send again. A message is superseded if a later one is stored already.
 *
 * Each round of `resendAll` has these steps, and their order matters:
 *
 * 1. Wait for the connection.
 * 2. Look in the stream for superseded messages, which may be stored after all.
 * 3. Refuse what is not safe to send again.
 * 4. Send the oldest message alone. If it is answered, send the rest. Otherwise pause, and repeat.
 */
export class Recovery<T extends Outgoing> {
  isRunning = false
  private readonly options: RecoveryOptions<T>
  /** The `performance.now()` after which all held messages are refused. */
  private deadline = 0

  constructor(options: RecoveryOptions<T>) {
    this.options = options
  }

  async run(): Promise<void> {
    const {api, inFlight, streams} = this.options
    this.isRunning = true
    streams.forgetStreams()
    this.restartTimeLimit()

    try {
      const [oldest] = inFlight
      const reason = 'messages are sent again if the connection or the stream recovers'
      await explainIfLate(api.connection, reason, this.resendAll(), oldest?.firstSent)
    } finally {
      this.isRunning = false
    }
  }

  /** Restarts the time limit: at the start, after progress, and after a reconnect. */
  restartTimeLimit(): void {
    const {api, streams} = this.options
    const hasStream = this.hasStoredAny() || streams.isCertain
    this.deadline =
      performance.now() + (hasStream ? Math.max(api.timeout, ELECTION_MS) : api.timeout)
  }

  private async resendAll(): Promise<void> {
    const {inFlight, condition, outOfOrder, isConnected} = this.options
    for (let pause = MIN_PAUSE_MS; inFlight.size > 0; pause = Math.min(2 * pause, MAX_PAUSE_MS)) {
      await condition.until(isConnected, this.deadline - performance.now())
      await this.findSupersededInStream()
      await this.refuseUnsafe()
      const [oldest] = inFlight
      if (!oldest) return

      const isOldestHandled = await this.resendOrRefuse(oldest)
      const isOldestAnswered = isOldestHandled && (await this.waitForAnswer(oldest))
      if (isOldestAnswered) {
        this.restartTimeLimit()
        pause = MIN_PAUSE_MS
        const [next] = inFlight

        // Send the messages one by one: if a new leader loses acknowledgements again, no later
        // message is stored before them.
        if (next?.unknownOutcomeError && !outOfOrder && this.hasTimeForOneByOne()) continue
        for (const message of inFlight) {
          const isHandled = await this.resendOrRefuse(message)
          if (!isHandled) break
        }
        return
      }

      await this.pauseFor(pause)
    }
  }

  /** Unlike a timer, it rejects when the publisher fails. */
  private pauseFor(ms: number) {
    return this.options.condition.until(() => false, ms)
  }

  /** From far away, a round trip for each message would outlast the duplicate window. */
  private hasTimeForOneByOne(): boolean {
    const {api, inFlight} = this.options
    return inFlight.size * getLink(api.connection).roundTrip <= ONE_BY_ONE_MS
  }

  private hasStoredAny(): boolean {
    return this.options.inFlight.lastStoredNumber > 0
  }

  private isConnectedAndInTime(): boolean {
    return this.options.isConnected() && performance.now() < this.deadline
  }

  /**
   * Whether sending a message again would store it after a later one, and that is not allowed. With
   * `isIdInProcess` it would only be reported as a duplicate.
   */
  private isSuperseded({number, isIdInProcess}: InFlightMessage<T>): boolean {
    const {inFlight, outOfOrder} = this.options
    return number < inFlight.lastStoredNumber && !outOfOrder && !isIdInProcess
  }

  /**
   * Looks in the streams for superseded messages: a new leader does not acknowledge what the old
   * one stored.
   */
  private async findSupersededInStream(): Promise<void> {
    const {api, inFlight, reportStored} = this.options
    // They can only lie between the last message before those in flight and the highest sequence.
    for (const [stream, {beforeInFlight, highest}] of inFlight.sequencesByStream) {
      const candidates = [...inFlight].flatMap((message) =>
        message.unknownOutcomeError && message.id && this.isSuperseded(message)
          ? [{id: message.id, message}]
          : [],
      )
      if (candidates.length === 0 || beforeInFlight === undefined) continue

      const ids = new Set(candidates.map(({id}) => id))
      const range = {after: beforeInFlight, before: highest}
      const found = await findIds(api, stream, range, ids, () => this.isConnectedAndInTime())
      for (const {id, message} of candidates) {
        const ack = found.get(id)
        if (ack && inFlight.has(message)) reportStored(message, ack)
      }
    }
  }

  /** Refuses what must not be sent again, or everything when there is no time left. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: one decision, with all its cases
  private async refuseUnsafe(): Promise<void> {
    const {api, inFlight, streams, mayRetry, refuse} = this.options
    const mayContinue = this.isConnectedAndInTime()
    // All overdue messages get the same error, so that they are reported as one range. It is
    // created anew, so that the time in its text includes the recovery.
    let sharedTimeoutError: AckTimeoutError | undefined
    for (const message of inFlight) {
      if (message.unknownOutcomeError instanceof AckTimeoutError) {
        sharedTimeoutError ??= new AckTimeoutError(api, message.firstSent)
        message.unknownOutcomeError = sharedTimeoutError
      }
      const {unknownOutcomeError, id, notStoredError} = message
      const wouldReorder = this.isSuperseded(message)
      const mayDuplicate = unknownOutcomeError && !id
      if (mayContinue && mayRetry() && !wouldReorder && !mayDuplicate) continue

      if (unknownOutcomeError) {
        const why = `${unknownOutcomeError.why}, and later messages are stored already`
        refuse(
          message,
          wouldReorder && id
            ? new UnknownOutcomeError(why, unknownOutcomeError.exitCode, SUPERSEDED_HINT)
            : unknownOutcomeError,
        )
      } else {
        const probablyExists = this.hasStoredAny()
        const stream = mayContinue
          ? await streams.find(message.item.subject, probablyExists)
          : undefined
        if (!inFlight.has(message)) continue
        const hasNoStream = stream instanceof CliError
        refuse(
          message,
          wouldReorder && !hasNoStream ? new SupersededError(notStoredError) : undefined,
        )
      }
    }
  }

  /**
   * Waits until a message that was sent again, alone, is answered or held. Returns whether it was
   * answered.
   */
  private async waitForAnswer(message: InFlightMessage<T>): Promise<boolean> {
    const {inFlight, condition} = this.options
    await condition.until(() => message.isHeld || !inFlight.has(message))
    return !message.isHeld
  }

  /**
   * Sends a message again, or refuses it if it has no stream or could be stored twice. Returns
   * false if neither is possible yet.
   */
  private async resendOrRefuse(message: InFlightMessage<T>): Promise<boolean> {
    const {api, inFlight, streams, isConnected, publish, refuse} = this.options
    const probablyExists = this.hasStoredAny()
    const stream = await streams.find(message.item.subject, probablyExists)
    // A late answer can arrive during the search.
    if (!inFlight.has(message)) return true
    // A message that is published without a connection is lost. One that may be stored has to wait
    // until the duplicate window of its stream is known.
    const needsDuplicateWindow = message.unknownOutcomeError && !message.isIdInProcess
    if (!isConnected() || (needsDuplicateWindow && !stream)) return false

    // The stream must still know the ID when the message arrives, which can take the whole timeout.
    const age = performance.now() - message.firstSent
    const isPastDuplicateWindow =
      message.unknownOutcomeError &&
      stream &&
      'duplicateWindow' in stream &&
      age + api.timeout > stream.duplicateWindow

    if (stream instanceof CliError || isPastDuplicateWindow) {
      refuse(message)
    } else {
      message.isResentOutOfOrder = message.number < inFlight.lastStoredNumber
      inFlight.markResent(message)
      publish(message)
    }

    return true
  }
}

/**
 * Finds messages by id between two sequences of a stream, while `shouldContinue` returns true and
 * this user may read it.
 */
async function findIds(
  api: JetStreamApi,
  stream: string,
  {after, before}: {after: Integer; before: Integer},
  ids: Set<string>,
  shouldContinue: () => boolean,
): Promise<Map<string, PubAck>> {
  const found = new Map<string, PubAck>()
  for (
    let next = plus(after, 1);
    next < before && found.size < ids.size && shouldContinue();
    next = plus(next, FETCH_COUNT)
  ) {
    const first = next
    const sequences = Array.from({length: FETCH_COUNT}, (_, i) => plus(first, i)).filter(
      (seq) => seq < before,
    )
    const messages = await ifSuccessful(
      Promise.all(sequences.map((seq) => getMessage(api.asOptional, stream, {seq}))),
    )
    if (!messages) break

    for (const message of messages) {
      const id = message && getMessageId(toMessage(message))
      if (id && ids.has(id)) found.set(id, {stream, seq: message.seq})
    }
  }
  return found
}
