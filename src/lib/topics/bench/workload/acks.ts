// Acknowledges the messages of a consumer in bulk (ADR-15), with one write for many. The server
// confirms an acknowledgement that has a reply subject, which implies all earlier ones.
// Acknowledgements collect in a buffer, each as the operation `PUB <ack subject> 4` with the body
// `+ACK`. To get a confirmation, a reply subject is inserted into the last one, before the `4`.
// The content of the buffer then becomes a batch, which is kept and repeated until it is confirmed.
// Repeated acknowledgements are harmless.

import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock} from '../measure/clock.ts'
import type {BenchClient} from './client.ts'

const PUB = Buffer.from('PUB ')
/** What follows the subjects of an operation: the length of the body, and the body. */
const ACK_END = ' 4\r\n+ACK\r\n'
const ACK_END_BYTES = Buffer.from(ACK_END)
/** `sendMostlyUnconfirmed` asks for a confirmation after this many messages, or this time. */
const MAX_UNCONFIRMED = {messages: 50, ms: 100}
/** After this time without confirmation, acknowledgements are sent again. */
const RESEND_AFTER_MS = 1000
/** Maximum length of a reply subject, and of the rest of an operation. */
const MAX_OPERATION_BYTES = 4096 + 64

/** Acknowledgements with one confirmation. */
type Batch = {operations: Buffer; sequences: number[]; messageBytes: number; sentAt: number}

type AcksOptions = {
  /** Whether the last acknowledgement covers all messages (ack policy `all`). */
  coversAll: boolean
  onConfirmed(messages: number, bytes: number): void
}

export class Acks {
  private readonly client: BenchClient
  private readonly options: AcksOptions
  private readonly inbox: string
  private buffer = Buffer.allocUnsafeSlow(64 * 1024)
  /** The end of the operations in the buffer. */
  private bufferEnd = 0
  /** The end of those that `sendMostlyUnconfirmed` has sent already; at most `bufferEnd`. */
  private sentEnd = 0
  /** The end of the subject of the last operation, where a reply subject can be inserted. */
  private lastSubjectEnd = 0
  /** The messages that the buffer acknowledges: their stream sequences, and their total size. */
  private sequences: number[] = []
  private messageBytes = 0

  private lastBatchNumber = 0
  private confirmationAskedAt = 0
  /** By the number at the end of their reply subjects. */
  private readonly awaitingConfirmation = new Map<number, Batch>()
  /** The calls of `confirmAll` that wait until no batch is left. */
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
    if (this.bufferEnd + MAX_OPERATION_BYTES > this.buffer.length) {
      this.buffer = Buffer.concat([this.buffer], 2 * this.buffer.length)
    }

    const {buffer} = this
    let at = this.bufferEnd
    for (let i = 0; i < PUB.length; i++) buffer[at++] = PUB[i]!
    for (let i = replyStart; i < replyEnd; i++) buffer[at++] = chunk[i]!
    this.lastSubjectEnd = at
    for (let i = 0; i < ACK_END_BYTES.length; i++) buffer[at++] = ACK_END_BYTES[i]!
    this.bufferEnd = at
    this.sequences.push(sequence)
    this.messageBytes += messageBytes
  }

  /**
   * Sends the new acknowledgements, but rarely asks for a confirmation, which costs the server
   * another write. What it sends without one stays in the buffer, and is part of the next batch.
   */
  sendMostlyUnconfirmed(): void {
    const {buffer, sentEnd, bufferEnd, sequences} = this
    if (sentEnd === bufferEnd) return

    const {messages, ms} = MAX_UNCONFIRMED
    if (sequences.length >= messages || clock() - this.confirmationAskedAt > ms) {
      this.sendForConfirmation()
    } else {
      // A copy, because the buffer can be overwritten before the socket has taken these bytes.
      this.client.send(Buffer.from(buffer.subarray(sentEnd, bufferEnd)))
      this.sentEnd = bufferEnd
    }
  }

  /**
   * Sends the new acknowledgements, and asks for a confirmation. If none is new, it repeats the
   * buffer, because only an acknowledgement can carry the reply subject.
   */
  sendForConfirmation(): void {
    const {sequences, messageBytes, client, inbox} = this
    if (sequences.length === 0) return

    const number = ++this.lastBatchNumber
    const tailWithInbox = Buffer.from(` ${inbox}.${number}${ACK_END}`)
    const operations = Buffer.concat([this.buffer.subarray(0, this.lastSubjectEnd), tailWithInbox])
    this.confirmationAskedAt = clock()
    this.awaitingConfirmation.set(number, {
      operations,
      sequences,
      messageBytes,
      sentAt: this.confirmationAskedAt,
    })
    const hasUnsent = this.sentEnd < this.bufferEnd
    client.send(hasUnsent ? operations.subarray(this.sentEnd) : operations)
    this.bufferEnd = this.sentEnd = 0
    this.messageBytes = 0
    this.sequences = []
  }

  /**
   * Whether the acknowledgement of a message is in the buffer or in an unconfirmed batch. The
   * server may then still deliver the message again.
   */
  isUnconfirmed(sequence: number): boolean {
    const batches = [...this.awaitingConfirmation.values()]
    return (
      this.sequences.includes(sequence) ||
      batches.some(({sequences}) => sequences.includes(sequence))
    )
  }

  /**
   * Repeats the batches whose confirmation is overdue, or all of them after a reconnect. Under the
   * same conditions, it also asks for a confirmation of what is in the buffer.
   */
  resend(hasReconnected: boolean): void {
    const now = clock()
    for (const batch of this.awaitingConfirmation.values()) {
      const ageMs = now - batch.sentAt
      if (!hasReconnected && !isOverdue(this.client.connection, ageMs, RESEND_AFTER_MS)) continue
      batch.sentAt = now
      this.client.send(batch.operations)
    }
    if (hasReconnected || now - this.confirmationAskedAt > RESEND_AFTER_MS) {
      this.sendForConfirmation()
    }
  }

  get areConfirmed(): boolean {
    return this.awaitingConfirmation.size === 0
  }

  /** Sends what is left, and resolves when everything is confirmed. */
  confirmAll(): Promise<void> {
    this.sendForConfirmation()
    if (this.areConfirmed) return Promise.resolve()
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  /** Stops waiting for confirmations, at the end of a run. */
  stopWaiting(): void {
    this.awaitingConfirmation.clear()
    this.resolveWaiters()
  }

  private resolveWaiters(): void {
    for (const resolve of this.waiters.splice(0)) resolve()
  }

  private takeConfirmation({chunk, subjectStart, subjectEnd, headersStart, start}: Frame): void {
    // A confirmation has no headers. A status has some, and means that there were no responders,
    // for example during an election. The batch is then kept to be sent again.
    const hasHeaders = headersStart < start
    if (hasHeaders) return

    const number = Number(
      chunk.toString('latin1', subjectStart + this.inbox.length + 1, subjectEnd),
    )
    const batch = this.awaitingConfirmation.get(number)
    if (!batch) return

    this.awaitingConfirmation.delete(number)
    this.options.onConfirmed(batch.sequences.length, batch.messageBytes)
    if (this.areConfirmed) this.resolveWaiters()
  }
}
