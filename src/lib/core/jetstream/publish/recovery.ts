import {CliError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {getLink} from '#core/wire/link.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import {ELECTION_MS, type JetStreamApi} from '../api/api.ts'
import {getMessage} from '../read/get.ts'
import {toMessage} from '../read/stored-message.ts'
import {
  getMessageId,
  type InFlight,
  type PendingMessage,
  type PublishCondition,
} from './in-flight.ts'
import {
  AckTimeoutError,
  type PubAck,
  type StreamLookup,
  SUPERSEDED_HINT,
  SupersededError,
  UnknownOutcomeError,
} from './outcome.ts'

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
  condition: PublishCondition
  /** Whether anything may be sent again now. */
  retry(): boolean
  /** Whether a message may be stored after others that were sent later. */
  outOfOrder: boolean
  isConnected(): boolean
  publish(message: PendingMessage<T>): void
  stored(message: PendingMessage<T>, ack: PubAck): void
  refuse(message: PendingMessage<T>, why?: CliError): void
}

/**
 * Sends held messages again if that can neither store a message twice nor change the order, and
 * refuses the others. It runs when all messages in flight are held.
 */
export function createRecovery<T extends Outgoing>(options: RecoveryOptions<T>) {
  const {
    api,
    inFlight,
    streams,
    condition,
    retry,
    outOfOrder,
    isConnected,
    publish,
    stored,
    refuse,
  } = options

  let isRunning = false
  let end = 0

  async function run(): Promise<void> {
    isRunning = true
    streams.refresh()
    extendTime()

    try {
      const [oldest] = inFlight
      const reason = 'messages are sent again if the connection or the stream recovers'
      await explainIfLate(api.connection, reason, resend(), oldest?.firstSent)
    } finally {
      isRunning = false
    }
  }

  /** Restarts the time limit: at the start, after progress, and after a reconnect. */
  function extendTime(): void {
    const hasStream = inFlight.lastStored > 0 || streams.isCertain
    end = performance.now() + (hasStream ? Math.max(api.timeout, ELECTION_MS) : api.timeout)
  }

  async function resend(): Promise<void> {
    for (let pause = MIN_PAUSE_MS; inFlight.size > 0; pause = Math.min(2 * pause, MAX_PAUSE_MS)) {
      await condition.until(isConnected, end - performance.now())
      await findStored()
      await refuseSome()
      const [oldest] = inFlight
      if (!oldest) return

      if ((await resendOne(oldest)) && (await isAnswered(oldest))) {
        extendTime()
        pause = MIN_PAUSE_MS
        const [next] = inFlight

        // Send the messages one by one: if a new leader loses acknowledgements again, no later
        // message is stored before them.
        if (next?.unknown && !outOfOrder && hasTimeForEach()) continue
        for (const message of inFlight) if (!(await resendOne(message))) break
        return
      }

      await condition.until(() => false, pause)
    }
  }

  /** From far away, a round trip for each message would outlast the duplicate window. */
  const hasTimeForEach = () => inFlight.size * getLink(api.connection).roundTrip <= ONE_BY_ONE_MS

  const isInTime = () => isConnected() && performance.now() < end

  /**
   * Whether sending a message again would store it after a later one. If the stream has another
   * message with its id, it is not stored again.
   */
  const wasOvertaken = ({number, isKnown}: PendingMessage<T>) =>
    number < inFlight.lastStored && !outOfOrder && !isKnown

  /**
   * Looks in the streams for superseded messages: a new leader does not acknowledge what the old
   * one stored.
   */
  async function findStored(): Promise<void> {
    for (const [stream, {before: after, highest: before}] of inFlight.sequences) {
      const missing = [...inFlight].flatMap((message) =>
        message.unknown && message.id && wasOvertaken(message) ? [{id: message.id, message}] : [],
      )
      if (missing.length === 0 || after === undefined) continue

      const ids = new Set(missing.map(({id}) => id))
      const found = await findIds(api, stream, {after, before}, ids, isInTime)
      for (const {id, message} of missing) {
        const ack = found.get(id)
        if (ack && inFlight.has(message)) stored(message, ack)
      }
    }
  }

  /** Refuses what must not be sent again, or everything when there is no time left. */
  async function refuseSome(): Promise<void> {
    const inTime = isInTime()
    // One error for all, so that they are reported as one range. It includes the time of the recovery.
    let timedOut: AckTimeoutError | undefined
    for (const message of inFlight) {
      if (message.unknown instanceof AckTimeoutError) {
        timedOut ??= new AckTimeoutError(api, message.firstSent)
        message.unknown = timedOut
      }
      const {unknown, id, error} = message
      const isSuperseded = wasOvertaken(message)
      if (inTime && retry() && !isSuperseded && (!unknown || id)) continue

      if (unknown) {
        const why = `${unknown.why}, and later messages are stored already`
        refuse(
          message,
          isSuperseded && id
            ? new UnknownOutcomeError(why, unknown.exitCode, SUPERSEDED_HINT)
            : unknown,
        )
      } else {
        const stream = inTime
          ? await streams.find(message.item.subject, inFlight.lastStored > 0)
          : undefined
        refuse(
          message,
          isSuperseded && !(stream instanceof CliError) ? new SupersededError(error) : undefined,
        )
      }
    }
  }

  /**
   * Waits until a message that was sent again, alone, is answered or held. Returns whether it was
   * answered.
   */
  async function isAnswered(message: PendingMessage<T>): Promise<boolean> {
    await condition.until(() => message.held || !inFlight.has(message))
    return !message.held
  }

  /**
   * Sends a message again, or refuses it if that could store it twice. Returns false if neither is
   * possible yet.
   */
  async function resendOne(message: PendingMessage<T>): Promise<boolean> {
    const stream = await streams.find(message.item.subject, inFlight.lastStored > 0)
    // A message that is published without a connection is lost.
    if (!isConnected() || (message.unknown && !stream && !message.isKnown)) return false

    const age = performance.now() - message.firstSent
    const isForgotten =
      message.unknown &&
      stream &&
      'duplicateWindow' in stream &&
      age + api.timeout > stream.duplicateWindow

    if (stream instanceof CliError || isForgotten) {
      refuse(message)
    } else {
      message.isBehind = message.number < inFlight.lastStored
      inFlight.release(message)
      publish(message)
    }

    return true
  }

  return {run, extendTime, isRunning: () => isRunning}
}

/**
 * Finds messages by id between two sequences of a stream, while `goOn` returns true and this user
 * may read it.
 */
async function findIds(
  api: JetStreamApi,
  stream: string,
  {after, before}: {after: Integer; before: Integer},
  ids: Set<string>,
  goOn: () => boolean,
): Promise<Map<string, PubAck>> {
  const found = new Map<string, PubAck>()
  for (
    let next = plus(after, 1);
    next < before && found.size < ids.size && goOn();
    next = plus(next, FETCH_COUNT)
  ) {
    const first = next
    const sequences = Array.from({length: FETCH_COUNT}, (_, i) => plus(first, i)).filter(
      (seq) => seq < before,
    )
    const messages = await Promise.all(
      sequences.map((seq) => getMessage(api.asOptional, stream, {seq})),
    ).catch(() => undefined)
    if (!messages) break

    for (const message of messages) {
      const id = message && getMessageId(toMessage(message))
      if (id && ids.has(id)) found.set(id, {stream, seq: message.seq})
    }
  }
  return found
}
