// Acknowledgements collect in a buffer, as operations `PUB <ack subject> 4` with the body `+ACK`.
// To get a confirmation, `send` inserts a reply subject into the last one, before the `4`.
// Everything in the buffer then becomes a batch, which is kept until its confirmation arrives.

import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock} from '../measure/clock.ts'
import type {BenchClient} from './client.ts'

const PUB = Buffer.from('PUB ')
const ACK = ' 4\r\n+ACK\r\n'
/** Follows the reply subject of an acknowledgement that asks for no confirmation. */
const TAIL = Buffer.from(ACK)
/** `sendMostlyUnconfirmed` asks for a confirmation after this many messages, or this time. */
const MAX_UNCONFIRMED = {messages: 50, ms: 100}
/** After this time without confirmation, acknowledgements are sent again. */
const LATE_MS = 1000
/** Maximum length of a reply subject, and of the rest of an operation. */
const MAX_OPERATION = 4096 + 64

/** Acknowledgements with one confirmation. */
type Batch = {operations: Buffer; sequences: number[]; bytes: number; sent: number}

type AcksOptions = {
  /** Whether the last acknowledgement covers all messages (ack policy `all`). */
  coversAll: boolean
  onConfirmed(messages: number, bytes: number): void
}

/**
 * Acknowledges messages in bulk (ADR-15): one write for all messages of a chunk. The server
 * confirms the last acknowledgement, which implies the others. Unconfirmed ones are sent again;
 * repeated acknowledgements are harmless.
 */
export class Acks {
  private readonly client: BenchClient
  private readonly options: AcksOptions
  private readonly inbox: string
  private buffer = Buffer.allocUnsafeSlow(64 * 1024)
  /** Offsets in the buffer: the end of its operations, and of those that are sent already. */
  private bufferEnd = 0
  private sentEnd = 0
  /** When a confirmation was last asked for. */
  private askedAt = 0
  /** The end of the subject of the last operation, where `send` inserts the reply subject. */
  private lastSubjectEnd = 0
  /** The messages that the buffer acknowledges: their stream sequences, and their total size. */
  private sequences: number[] = []
  private messageBytes = 0
  private lastBatchNumber = 0
  /** By the number at the end of their reply subjects. */
  private readonly awaitingConfirmation = new Map<number, Batch>()
  private readonly waiters: (() => void)[] = []

  constructor(client: BenchClient, options: AcksOptions) {
    this.client = client
    this.options = options
    this.inbox = client.receiveReplies({message: (frame) => this.takeConfirmation(frame)})
  }

  /** Adds the acknowledgement of a message, whose reply subject is at these offsets of `chunk`. */
  add(
    chunk: Buffer,
    replyStart: number,
    replyEnd: number,
    sequence: number,
    messageBytes: number,
  ): void {
    // The new acknowledgement makes the earlier ones unnecessary.
    if (this.options.coversAll) this.bufferEnd = this.sentEnd = 0
    if (this.bufferEnd + MAX_OPERATION > this.buffer.length) {
      this.buffer = Buffer.concat([this.buffer], 2 * this.buffer.length)
    }

    const {buffer} = this
    let at = this.bufferEnd
    for (let i = 0; i < PUB.length; i++) buffer[at++] = PUB[i]!
    for (let i = replyStart; i < replyEnd; i++) buffer[at++] = chunk[i]!
    this.lastSubjectEnd = at
    for (let i = 0; i < TAIL.length; i++) buffer[at++] = TAIL[i]!
    this.bufferEnd = at
    this.sequences.push(sequence)
    this.messageBytes += messageBytes
  }

  /**
   * Like `send`, but rarely asks for a confirmation, which costs the server another write. What it
   * sends without one stays in the buffer, and becomes part of the next batch.
   */
  sendMostlyUnconfirmed(): void {
    const {buffer, sentEnd, bufferEnd, sequences} = this
    if (sentEnd === bufferEnd) return

    const {messages, ms} = MAX_UNCONFIRMED
    if (sequences.length >= messages || clock() - this.askedAt > ms) {
      this.send()
    } else {
      // A copy, because the buffer can be overwritten before the socket has taken these bytes.
      this.client.send(Buffer.from(buffer.subarray(sentEnd, bufferEnd)))
      this.sentEnd = bufferEnd
    }
  }

  /**
   * Sends the new acknowledgements, and asks for a confirmation. If all were sent already, it
   * repeats them, because the request for a confirmation must be part of one.
   */
  send(): void {
    const {sequences, messageBytes: bytes, client, inbox} = this
    if (sequences.length === 0) return

    const number = ++this.lastBatchNumber
    const tailWithInbox = Buffer.from(` ${inbox}.${number}${ACK}`)
    const operations = Buffer.concat([this.buffer.subarray(0, this.lastSubjectEnd), tailWithInbox])
    this.askedAt = clock()
    this.awaitingConfirmation.set(number, {operations, sequences, bytes, sent: this.askedAt})
    client.send(this.sentEnd < this.bufferEnd ? operations.subarray(this.sentEnd) : operations)
    this.bufferEnd = this.sentEnd = 0
    this.messageBytes = 0
    this.sequences = []
  }

  /**
   * Whether a message is acknowledged without confirmation, so that the server may deliver it
   * again.
   */
  isUnconfirmed(sequence: number): boolean {
    const open = [...this.awaitingConfirmation.values()]
    return (
      this.sequences.includes(sequence) || open.some(({sequences}) => sequences.includes(sequence))
    )
  }

  /**
   * Repeats the batches whose confirmation is overdue, or all of them after a reconnect. Under the
   * same conditions, it also asks for a confirmation of what is in the buffer.
   */
  resend(hasReconnected: boolean): void {
    const now = clock()
    for (const batch of this.awaitingConfirmation.values()) {
      if (!hasReconnected && !isOverdue(this.client.connection, now - batch.sent, LATE_MS)) continue
      batch.sent = now
      this.client.send(batch.operations)
    }
    if (hasReconnected || now - this.askedAt > LATE_MS) this.send()
  }

  get areConfirmed(): boolean {
    return this.awaitingConfirmation.size === 0
  }

  /** Sends what is left, and resolves when everything is confirmed. */
  confirmAll(): Promise<void> {
    this.send()
    if (this.areConfirmed) return Promise.resolve()
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  /** Stops waiting for confirmations, at the end of a run. */
  reset(): void {
    this.awaitingConfirmation.clear()
    this.wake()
  }

  private wake(): void {
    for (const resolve of this.waiters.splice(0)) resolve()
  }

  private takeConfirmation({chunk, subjectStart, subjectEnd, headersStart, start}: Frame): void {
    // Only a status has headers. It means that there were no responders, for example during an
    // election, so the batch is kept to be sent again.
    if (headersStart < start) return

    const number = Number(
      chunk.toString('latin1', subjectStart + this.inbox.length + 1, subjectEnd),
    )
    const batch = this.awaitingConfirmation.get(number)
    if (!batch) return

    this.awaitingConfirmation.delete(number)
    this.options.onConfirmed(batch.sequences.length, batch.bytes)
    if (this.areConfirmed) this.wake()
  }
}
