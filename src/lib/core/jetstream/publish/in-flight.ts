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
  readonly number: number
  readonly item: T
  readonly block?: Uint8Array
  readonly id?: string
  readonly size: number
  /** When it was first sent, and when last (performance.now()). */
  readonly firstSent: number
  sent: number
  /** Waits to be sent again. */
  held: boolean
  isResent: boolean
  /** It was sent again after later ones had been stored. */
  isBehind: boolean
  /** Set once it may have been stored without an acknowledgement. */
  unknown?: UnknownOutcomeError
  /** An attempt had no answer, so the duplicate that the stream reports may be this message. */
  mayBeStored?: boolean
  /** Why the server did not store it. */
  error?: CliError
  /** Held because the stream is about to store another message with the same id. */
  isKnown?: boolean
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
  held = 0
  /** Number of the last stored message. */
  lastStored = 0
  /**
   * For each stream: the sequence of the last message that was stored before all messages in
   * flight, and the highest sequence.
   */
  readonly sequences = new Map<string, {before?: Integer; highest: Integer}>()
  /** How many messages are stored after others that were sent later. */
  reordered = 0
  /** The messages that were stored when they were sent again, each with the sequence before it. */
  private resent: {ack: PubAck; after: Integer}[] = []
  private readonly messages = new Map<number, PendingMessage<T>>()
  private bytes = 0
  private last = 0
  private readonly link: Link
  private readonly maxLocalBytes: number | undefined
  /** The window of the link, as it was at the last `resize`. */
  private maxBytes: number
  /** The oldest message that waits for an answer, and when it was last sent. */
  private head = {number: 0, sent: 0}
  private readonly headWait: ResponseWait

  constructor(connection: NatsConnection, maxLocalBytes?: number) {
    this.link = getLink(connection)
    this.maxLocalBytes = maxLocalBytes
    this.maxBytes = this.link.sendWindowUpTo(maxLocalBytes)
    this.headWait = new ResponseWait(connection)
  }

  /** Adapts the limit to the link, which would take too long for each message. */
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
  get roomy(): boolean {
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

  add(item: T, block: Uint8Array | undefined): PendingMessage<T> {
    const size = item.data.length + (block?.length ?? 0)
    const now = performance.now()
    const number = ++this.last
    const message = {
      number,
      item,
      block,
      id: getMessageId(item),
      size,
      firstSent: now,
      sent: now,
      held: false,
      isResent: false,
      isBehind: false,
    }
    this.messages.set(number, message)
    this.bytes += size
    return message
  }

  remove(message: PendingMessage<T>): void {
    this.messages.delete(message.number)
    this.bytes -= message.size
    if (message.held) this.held--
    message.held = false
  }

  stored(message: PendingMessage<T>, ack: PubAck | undefined): void {
    const [oldest] = this.messages.keys()
    this.remove(message)
    this.lastStored = Math.max(this.lastStored, message.number)
    if (ack?.duplicate && message.unknown) this.countReordered(message, ack)
    if (!ack || ack.duplicate) return

    const known = this.sequences.get(ack.stream) ?? {highest: ack.seq}
    if (message.isBehind) this.reordered++
    else if (message.isResent) this.resent.push({ack, after: known.before ?? 0})
    else if (this.resent.length > 0) this.resent = []

    if (oldest === message.number) known.before = ack.seq
    if (ack.seq > known.highest) known.highest = ack.seq
    this.sequences.set(ack.stream, known)
  }

  /**
   * A message whose acknowledgement was lost may be stored after later ones, or before those that
   * were sent again.
   */
  private countReordered({isBehind}: PendingMessage<T>, {stream, seq}: PubAck): void {
    const {resent, sequences} = this
    if (isBehind && seq > (sequences.get(stream)?.highest ?? seq)) this.reordered++

    const index = resent.findIndex(
      ({ack, after}) => ack.stream === stream && after < seq && seq < ack.seq,
    )
    if (index >= 0) this.reordered += resent.splice(index).length
  }

  hold(
    message: PendingMessage<T>,
    why: Pick<PendingMessage<T>, 'error' | 'unknown' | 'isKnown'>,
  ): void {
    const {error, unknown, isKnown} = why
    if (unknown && !isKnown) message.mayBeStored = true
    if (!message.held) this.held++
    Object.assign(message, {held: true, error, unknown: unknown ?? message.unknown, isKnown})
  }

  release(message: PendingMessage<T>): void {
    this.held--
    Object.assign(message, {held: false, isResent: true, error: undefined, sent: performance.now()})
  }

  /**
   * Returns overdue messages: none until the oldest message has been the oldest for `timeout`
   * milliseconds. Then, if a later message was stored, all messages before that one; otherwise all
   * that were sent at least `timeout` milliseconds ago. Call it regularly.
   */
  *late(timeout: number): Generator<PendingMessage<T>> {
    const {lastStored} = this
    const now = performance.now()
    let first = true
    let stalled = false

    for (const message of this.messages.values()) {
      if (message.held) continue

      if (first) {
        const {number, sent} = message
        if (number !== this.head.number || sent > this.head.sent) this.restartHead(message)
        if (!this.headWait.exceeds(timeout)) return
        stalled = message.number > lastStored
      }

      first = false
      if (stalled ? now - message.sent < timeout : message.number > lastStored) return
      yield message
    }
  }

  private restartHead({number, sent}: PendingMessage<T>): void {
    this.head = {number, sent}
    this.headWait.restart()
  }
}

/** Lets callers wait until a condition is true. Conditions are checked again after each `wake`. */
export class PublishCondition {
  private readonly checks = new Set<() => void>()
  private failure: unknown

  wake(): void {
    for (const check of this.checks) check()
  }

  /** Rejects all waiting, now and later, with this error. */
  fail(thrown: unknown): void {
    this.failure ??= thrown
    this.wake()
  }

  /** Resolves to whether `done` became true within `limit` milliseconds. */
  until(done: () => boolean, limit = Number.POSITIVE_INFINITY): Promise<boolean> {
    const end = performance.now() + limit
    return new Promise((resolve, reject) => {
      const check = () => {
        const isDone = done()
        if (!isDone && !this.failure && performance.now() < end) return
        this.checks.delete(check)
        if (this.failure) reject(this.failure)
        else resolve(isDone)
      }

      this.checks.add(check)
      check()
    })
  }
}
