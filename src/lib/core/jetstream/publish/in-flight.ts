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

export type PendingMessage<T> = {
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
  unknownOutcome?: UnknownOutcomeError
  /** An attempt had no answer, so the duplicate that the stream reports may be this message. */
  hadUnansweredAttempt?: boolean
  /** Why the server did not store it at the last attempt; undefined for "no responders". */
  error?: CliError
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
   * For each stream: the sequence of the last message that was stored before all messages in
   * flight, and the highest sequence.
   */
  readonly sequences = new Map<string, {beforeInFlight?: Integer; highest: Integer}>()
  /** How many messages are stored after others that were sent later. */
  reordered = 0
  /**
   * The messages that were stored when they were sent again, each with the `beforeInFlight` of that
   * time. They are kept for `countReordered`, until a message is stored at its first attempt.
   */
  private resentAcks: {ack: PubAck; after: Integer}[] = []
  private readonly messages = new Map<number, PendingMessage<T>>()
  private bytes = 0
  private lastNumber = 0
  private readonly link: Link
  private readonly maxLocalBytes: number | undefined
  /** The window of the link, as it was at the last `resize`. */
  private maxBytes: number
  /** The oldest message that waits for an answer, and when it was last sent. */
  private head = {number: 0, lastSent: 0}
  private readonly headWait: ResponseWait

  constructor(connection: NatsConnection, maxLocalBytes?: number) {
    this.link = getLink(connection)
    this.maxLocalBytes = maxLocalBytes
    this.maxBytes = this.link.sendWindowUpTo(maxLocalBytes)
    this.headWait = new ResponseWait(connection)
  }

  /** Adapts the limit on bytes to the speed of the link. Too slow to be called for each message. */
  resize(): void {
    this.maxBytes = this.link.sendWindowUpTo(this.maxLocalBytes)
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

  [Symbol.iterator](): IterableIterator<PendingMessage<T>> {
    return this.messages.values()
  }

  get(number: number): PendingMessage<T> | undefined {
    return this.messages.get(number)
  }

  has({number}: PendingMessage<T>): boolean {
    return this.messages.has(number)
  }

  add(item: T, headerBlock: Uint8Array | undefined): PendingMessage<T> {
    const size = item.data.length + (headerBlock?.length ?? 0)
    const now = performance.now()
    const number = ++this.lastNumber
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

  remove(message: PendingMessage<T>): void {
    this.messages.delete(message.number)
    this.bytes -= message.size
    if (message.isHeld) this.heldCount--
    message.isHeld = false
  }

  /** @param ack undefined for a message that waits for the rest of its atomic batch */
  markStored(message: PendingMessage<T>, ack: PubAck | undefined): void {
    const [oldestNumber] = this.messages.keys()
    this.remove(message)
    this.lastStoredNumber = Math.max(this.lastStoredNumber, message.number)
    if (ack?.duplicate && message.unknownOutcome) this.countReordered(message, ack)
    if (!ack || ack.duplicate) return

    const range = this.sequences.get(ack.stream) ?? {highest: ack.seq}
    if (message.isResentOutOfOrder) this.reordered++
    else if (message.isResent) this.resentAcks.push({ack, after: range.beforeInFlight ?? 0})
    else if (this.resentAcks.length > 0) this.resentAcks = []

    if (oldestNumber === message.number) range.beforeInFlight = ack.seq
    if (ack.seq > range.highest) range.highest = ack.seq
    this.sequences.set(ack.stream, range)
  }

  /**
   * The acknowledgement of a duplicate shows where an attempt without an answer was stored. That
   * can be after later messages, or before earlier ones that were sent again.
   */
  private countReordered({isResentOutOfOrder}: PendingMessage<T>, {stream, seq}: PubAck): void {
    const {resentAcks, sequences} = this
    if (isResentOutOfOrder && seq > (sequences.get(stream)?.highest ?? seq)) this.reordered++

    // The first resent message that is stored after this one is out of order, as are all after it.
    const index = resentAcks.findIndex(
      ({ack, after}) => ack.stream === stream && after < seq && seq < ack.seq,
    )
    if (index >= 0) this.reordered += resentAcks.splice(index).length
  }

  /** Sets a message aside for the recovery. The `unknownOutcome` of an earlier attempt is kept. */
  hold(
    message: PendingMessage<T>,
    why: Pick<PendingMessage<T>, 'error' | 'unknownOutcome' | 'isIdInProcess'>,
  ): void {
    const {error, unknownOutcome, isIdInProcess} = why
    if (unknownOutcome && !isIdInProcess) message.hadUnansweredAttempt = true
    if (!message.isHeld) this.heldCount++
    message.isHeld = true
    message.error = error
    message.unknownOutcome = unknownOutcome ?? message.unknownOutcome
    message.isIdInProcess = isIdInProcess
  }

  /** Ends the hold of a message, which the caller sends again at once. */
  release(message: PendingMessage<T>): void {
    this.heldCount--
    message.isHeld = false
    message.isResent = true
    message.error = undefined
    message.lastSent = performance.now()
  }

  /**
   * Returns overdue messages: none until the oldest message has been the oldest for `timeout`
   * milliseconds. Then, if a later message was stored, all messages before that one; otherwise all
   * that were sent at least `timeout` milliseconds ago. Call it regularly.
   */
  *listOverdue(timeout: number): Generator<PendingMessage<T>> {
    const {lastStoredNumber} = this
    const now = performance.now()
    let isHead = true
    let isStalled = false

    for (const message of this.messages.values()) {
      if (message.isHeld) continue

      if (isHead) {
        const {number, lastSent} = message
        // The wait begins anew for another oldest message, or if this one was sent again.
        if (number !== this.head.number || lastSent > this.head.lastSent) this.restartHead(message)
        if (!this.headWait.exceeds(timeout)) return
        // No later message was stored, so the stream may have stopped altogether.
        isStalled = message.number > lastStoredNumber
      }

      isHead = false
      const isOverdue = isStalled
        ? now - message.lastSent >= timeout
        : message.number <= lastStoredNumber
      if (!isOverdue) return
      yield message
    }
  }

  private restartHead({number, lastSent}: PendingMessage<T>): void {
    this.head = {number, lastSent}
    this.headWait.restart()
  }
}
