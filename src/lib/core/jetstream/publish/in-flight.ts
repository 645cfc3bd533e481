// The bookkeeping of `StreamPublisher`. A message is in flight from its first attempt until it is
// stored or refused. Meanwhile it either waits for an answer, or is held: its last attempt has
// failed or got no answer, and the recovery decides whether to send it again.
import type {NatsConnection} from '@nats-io/nats-core'
import type {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {getLink, type Link} from '#core/wire/link.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {PubAck, PublishOutcome, UnknownOutcomeError} from './outcome.ts'

/** The message id, by which a stream recognizes duplicates. Servers ignore an empty one. */
export const getMessageId = ({headers}: {headers?: HeaderList}): string | undefined =>
  headers?.find(([name]) => name === 'Nats-Msg-Id')?.[1] || undefined

export type InFlightMessage<T> = {
  /** Counts the messages of a publisher from 1. It is no sequence of a stream. */
  readonly number: number
  readonly item: T
  readonly headerBlock?: Uint8Array
  readonly id?: string
  readonly size: number
  /** When it was first sent, and when last (performance.now()). */
  readonly firstSent: number
  lastSent: number
  /** Whether it waits to be sent again. */
  isHeld: boolean
  isResent: boolean
  /** It was sent again after later ones had been stored. */
  isResentOutOfOrder: boolean
  /** Set once it is unknown whether the message is stored: the error if that stays unknown. */
  unknownOutcomeError?: UnknownOutcomeError
  /** An attempt had no answer, so the duplicate that the stream reports may be this message. */
  hadUnansweredAttempt?: boolean
  /** Why the server did not store it at the last attempt; undefined for "no responders". */
  notStoredError?: CliError
  /** Held because the stream is about to store another message with the same id. */
  isIdInProcess?: boolean
  /** The responses to its last attempt, if several streams may respond. */
  responses?: PublishOutcome[]
}

/**
 * Maximum number of messages in flight. A server queues 10,000 for each stream, from all
 * publishers.
 */
const MAX_MESSAGES = 4096

/** The messages without an acknowledgement, in the order in which they were first sent. */
export class InFlight<T extends Outgoing> {
  /** The number of messages that wait to be sent again. */
  heldCount = 0
  /** The highest `number` of a stored message; 0 until one is stored. */
  lastStoredNumber = 0
  /**
   * `beforeInFlight` is the sequence of the last message that was the oldest in flight when it was
   * stored. `highest` is the highest acknowledged sequence. A message that is stored without an
   * acknowledgement, and before a later message, lies between the two.
   */
  readonly sequencesByStream = new Map<string, {beforeInFlight?: Integer; highest: Integer}>()
  /** How many messages are stored after others that were sent later. */
  reordered = 0
  /**
   * The acknowledgements of messages that were sent again and seem to be in order, each with the
   * `beforeInFlight` of that time. A duplicate can still show that they are not. The list is
   * emptied when a message is stored at its first attempt.
   */
  private resentAcks: {ack: PubAck; beforeInFlight: Integer}[] = []
  private readonly messages = new Map<number, InFlightMessage<T>>()
  private bytes = 0
  private lastAddedNumber = 0
  private readonly link: Link
  /** The bytes that may be in flight, as `updateMaxBytes` has last worked them out. */
  private maxBytes: number
  /** The message that `oldestWait` measures: the oldest unanswered one at the last check. */
  private oldestUnanswered = {number: 0, lastSent: 0}
  private readonly oldestWait: ResponseWait

  constructor(connection: NatsConnection) {
    this.link = getLink(connection)
    this.maxBytes = this.link.sendWindow
    this.oldestWait = new ResponseWait(connection)
  }

  /** Adapts the limit on bytes to the speed of the link. Too slow to be called for each message. */
  updateMaxBytes(): void {
    this.maxBytes = this.link.sendWindow
  }

  get size(): number {
    return this.messages.size
  }

  get full(): boolean {
    return this.messages.size >= MAX_MESSAGES || this.bytes >= this.maxBytes
  }

  /** Whether there is room for many messages, which are then sent in one write. */
  get hasRoomForMany(): boolean {
    return this.messages.size <= MAX_MESSAGES / 2 && this.bytes <= this.maxBytes / 2
  }

  [Symbol.iterator](): IterableIterator<InFlightMessage<T>> {
    return this.messages.values()
  }

  get(number: number): InFlightMessage<T> | undefined {
    return this.messages.get(number)
  }

  has({number}: InFlightMessage<T>): boolean {
    return this.messages.has(number)
  }

  add(item: T, headerBlock: Uint8Array | undefined): InFlightMessage<T> {
    const size = item.data.length + (headerBlock?.length ?? 0)
    const now = performance.now()
    const number = ++this.lastAddedNumber
    const message = {
      number,
      item,
      headerBlock,
      id: getMessageId(item),
      size,
      firstSent: now,
      lastSent: now,
      isHeld: false,
      isResent: false,
      isResentOutOfOrder: false,
    }
    this.messages.set(number, message)
    this.bytes += size
    return message
  }

  remove(message: InFlightMessage<T>): void {
    this.messages.delete(message.number)
    this.bytes -= message.size
    if (message.isHeld) this.heldCount--
    message.isHeld = false
  }

  /** @param ack undefined for a message that waits for the rest of its atomic batch */
  markStored(message: InFlightMessage<T>, ack: PubAck | undefined): void {
    const [oldestNumber] = this.messages.keys()
    this.remove(message)
    this.lastStoredNumber = Math.max(this.lastStoredNumber, message.number)
    if (ack?.duplicate && message.unknownOutcomeError) this.countReorderedByDuplicate(message, ack)
    if (!ack || ack.duplicate) return

    const sequences = this.sequencesByStream.get(ack.stream) ?? {highest: ack.seq}
    if (message.isResentOutOfOrder) {
      this.reordered++
    } else if (message.isResent) {
      this.resentAcks.push({ack, beforeInFlight: sequences.beforeInFlight ?? 0})
    } else if (this.resentAcks.length > 0) this.resentAcks = []

    if (oldestNumber === message.number) sequences.beforeInFlight = ack.seq
    if (ack.seq > sequences.highest) sequences.highest = ack.seq
    this.sequencesByStream.set(ack.stream, sequences)
  }

  /**
   * The acknowledgement of a duplicate shows where an attempt without an answer was stored. That
   * can be after later messages, or before earlier ones that were sent again.
   */
  private countReorderedByDuplicate(
    {isResentOutOfOrder}: InFlightMessage<T>,
    {stream, seq}: PubAck,
  ): void {
    const {resentAcks, sequencesByStream} = this
    if (isResentOutOfOrder && seq > (sequencesByStream.get(stream)?.highest ?? seq)) {
      this.reordered++
    }

    // The first resent message that is stored after this one is out of order, as are all after it.
    const index = resentAcks.findIndex(
      ({ack, beforeInFlight}) => ack.stream === stream && beforeInFlight < seq && seq < ack.seq,
    )
    if (index >= 0) this.reordered += resentAcks.splice(index).length
  }

  /** Sets a message aside for the recovery. An earlier `unknownOutcomeError` is kept. */
  hold(
    message: InFlightMessage<T>,
    why: Pick<InFlightMessage<T>, 'notStoredError' | 'unknownOutcomeError' | 'isIdInProcess'>,
  ): void {
    const {notStoredError, unknownOutcomeError, isIdInProcess} = why
    if (unknownOutcomeError && !isIdInProcess) message.hadUnansweredAttempt = true
    if (!message.isHeld) this.heldCount++
    message.isHeld = true
    message.notStoredError = notStoredError
    message.unknownOutcomeError = unknownOutcomeError ?? message.unknownOutcomeError
    message.isIdInProcess = isIdInProcess
  }

  /** Ends the hold of a message, which the caller sends again at once. */
  markResent(message: InFlightMessage<T>): void {
    this.heldCount--
    message.isHeld = false
    message.isResent = true
    message.notStoredError = undefined
    message.lastSent = performance.now()
  }

  /**
   * Returns overdue messages: none until the oldest unanswered message has been the oldest for
   * `timeout` milliseconds. Then, if a later message was stored, all messages before that one;
   * otherwise all that were sent at least `timeout` milliseconds ago. Call it regularly.
   */
  *listOverdue(timeout: number): Generator<InFlightMessage<T>> {
    const {lastStoredNumber} = this
    const now = performance.now()
    const oldest = this.findOldestUnanswered()
    if (!oldest) return

    this.restartWaitIfChanged(oldest)
    if (!this.oldestWait.exceeds(timeout)) return

    // If no later message was stored, the stream may have stopped altogether.
    const isLaterOneStored = oldest.number <= lastStoredNumber
    for (const message of this.messages.values()) {
      if (message.isHeld) continue
      const isOverdue = isLaterOneStored
        ? message.number <= lastStoredNumber
        : now - message.lastSent >= timeout
      if (!isOverdue) return
      yield message
    }
  }

  private findOldestUnanswered(): InFlightMessage<T> | undefined {
    for (const message of this.messages.values()) {
      if (!message.isHeld) return message
    }
    return undefined
  }

  /** The wait begins anew for another oldest message, or if the same one was sent again. */
  private restartWaitIfChanged({number, lastSent}: InFlightMessage<T>): void {
    const known = this.oldestUnanswered
    if (number === known.number && lastSent <= known.lastSent) return
    this.oldestUnanswered = {number, lastSent}
    this.oldestWait.restart()
  }
}
