import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock} from '../measure/clock.ts'
import type {BenchClient} from './client.ts'

const PUB = Buffer.from('PUB ')
const ACK = ' 4\r\n+ACK\r\n'
/** Follows the reply subject of an acknowledgement that asks for no confirmation. */
const TAIL = Buffer.from(ACK)
/** `sendUnconfirmed` asks for a confirmation after this many messages, or this time. */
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
  private size = 0
  /** The bytes of the buffer that `sendUnconfirmed` has sent. */
  private written = 0
  /** When a confirmation was last asked for. */
  private askedAt = 0
  /** The end of the last reply subject in the buffer. */
  private replyEnd = 0
  private sequences: number[] = []
  private bytes = 0
  private batches = 0
  private readonly unconfirmed = new Map<number, Batch>()
  private readonly waiters: (() => void)[] = []

  constructor(client: BenchClient, options: AcksOptions) {
    this.client = client
    this.options = options
    this.inbox = client.receiveReplies({message: (frame) => this.confirm(frame)})
  }

  add(chunk: Buffer, replyStart: number, replyEnd: number, sequence: number, bytes: number): void {
    if (this.options.coversAll) this.size = this.written = 0
    if (this.size + MAX_OPERATION > this.buffer.length) {
      this.buffer = Buffer.concat([this.buffer], 2 * this.buffer.length)
    }

    const {buffer} = this
    let at = this.size
    for (let i = 0; i < PUB.length; i++) buffer[at++] = PUB[i]!
    for (let i = replyStart; i < replyEnd; i++) buffer[at++] = chunk[i]!
    this.replyEnd = at
    for (let i = 0; i < TAIL.length; i++) buffer[at++] = TAIL[i]!
    this.size = at
    this.sequences.push(sequence)
    this.bytes += bytes
  }

  /** Like `send`, but rarely asks for a confirmation, which costs the server another write. */
  sendUnconfirmed(): void {
    const {buffer, written, size, sequences} = this
    if (written === size) return

    const {messages, ms} = MAX_UNCONFIRMED
    if (sequences.length >= messages || clock() - this.askedAt > ms) {
      this.send()
    } else {
      this.client.send(Buffer.from(buffer.subarray(written, size)))
      this.written = size
    }
  }

  /** Sends the new acknowledgements. If there are none, it repeats those of `sendUnconfirmed`. */
  send(): void {
    const {sequences, bytes, client, inbox} = this
    if (sequences.length === 0) return

    const number = ++this.batches
    const last = Buffer.from(` ${inbox}.${number}${ACK}`)
    const operations = Buffer.concat([this.buffer.subarray(0, this.replyEnd), last])
    this.askedAt = clock()
    this.unconfirmed.set(number, {operations, sequences, bytes, sent: this.askedAt})
    client.send(this.written < this.size ? operations.subarray(this.written) : operations)
    this.size = this.written = 0
    this.bytes = 0
    this.sequences = []
  }

  /**
   * Whether a message is acknowledged without confirmation, so that the server may deliver it
   * again.
   */
  has(sequence: number): boolean {
    const open = [...this.unconfirmed.values()]
    return (
      this.sequences.includes(sequence) || open.some(({sequences}) => sequences.includes(sequence))
    )
  }

  resend(all: boolean): void {
    const now = clock()
    for (const batch of this.unconfirmed.values()) {
      if (!all && !isOverdue(this.client.connection, now - batch.sent, LATE_MS)) continue
      batch.sent = now
      this.client.send(batch.operations)
    }
    if (all || now - this.askedAt > LATE_MS) this.send()
  }

  get areConfirmed(): boolean {
    return this.unconfirmed.size === 0
  }

  /** Sends what is left, and resolves when everything is confirmed. */
  confirmAll(): Promise<void> {
    this.send()
    if (this.areConfirmed) return Promise.resolve()
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  reset(): void {
    this.unconfirmed.clear()
    this.wake()
  }

  private wake(): void {
    for (const resolve of this.waiters.splice(0)) resolve()
  }

  private confirm({chunk, subjectStart, subjectEnd, headersStart, start}: Frame): void {
    // A status means that there were no responders, for example during an election. The batch is
    // sent again.
    if (headersStart < start) return

    const number = Number(
      chunk.toString('latin1', subjectStart + this.inbox.length + 1, subjectEnd),
    )
    const batch = this.unconfirmed.get(number)
    if (!batch) return

    this.unconfirmed.delete(number)
    this.options.onConfirmed(batch.sequences.length, batch.bytes)
    if (this.areConfirmed) this.wake()
  }
}
