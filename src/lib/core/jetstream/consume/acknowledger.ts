// The acknowledgement of a printed message waits for the reader of stdout, so that `| head -1` does
// not consume the messages that it never reads. Messages that were written together form a block. A
// block stays in `waitingForReader` until it counts as read, which can only be estimated. Its
// acknowledgements are then sent, and it stays in `unconfirmed` until the server has answered.

import {createInbox, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {counted} from '#core/output/human.ts'
import {PipeReaderWatcher} from '#core/output/pipe/pipe-reader.ts'
import {EXIT_MS} from '#core/output/pipe/reader-probe.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {noteAnswer, sendOperations} from '#core/wire/connection.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {ResponseWait} from '#core/wire/wait.ts'

/** The body of an acknowledgement (ADR-15). */
export type Acknowledgement = '+ACK' | '-NAK' | '+TERM'

const NO_RESPONDERS = 503
const ACK_PREFIX = '$JS.ACK.'
/** Without a confirmation in this time, acknowledgements are sent again. */
const RESEND_AFTER_MS = 1000
const RESEND_CHECK_MS = 250
/** The default capacity of a pipe on Linux. */
const PIPE_BYTES = 64 * 1024
/**
 * The time that a reader gets to exit while the consumer has more messages. It is shorter than
 * EXIT_MS, because those messages may wait for these acknowledgements.
 */
const BUSY_EXIT_MS = 5

/** A block whose acknowledgements were sent. The server answers the last on `confirmSubject`. */
type SentBlock = {replies: string[]; confirmSubject: string; wait: ResponseWait}

/** Messages that were written together to stdout. */
export type AckBlock = {
  /** Their reply subjects. */
  replies: string[]
  /** Resolves when the operating system has accepted the messages; undefined if it already has. */
  written: Promise<void> | undefined
  /** The position in the output after these messages. */
  outputEnd: number
  /** Number of messages that the consumer had not delivered yet. */
  pending: number
}

export type AcknowledgerOptions = {
  kind: Acknowledgement
  /**
   * Messages are acknowledged once they are written, as with --count, even if nobody reads them.
   */
  acksOnceWritten: boolean
  /** The messages go to files, so the reader of stdout does not matter. */
  writesToFiles?: boolean
  /**
   * For messages of unknown consumers: whether the consumer of a reply subject never confirms an
   * acknowledgement, because it needs none.
   */
  needsNoAck?(reply: string): Promise<boolean>
}

type FinishOptions = {
  /** Maximum milliseconds between confirmations, when the work is done. */
  timeout: () => number
  /** Called when everything is confirmed. */
  confirmed?: () => void
  reporter: Reporter
}

/**
 * Acknowledges messages block by block. The server processes acknowledgements in order, so the
 * confirmation of the last one is enough. Without a confirmation, because a connection or a leader
 * was lost, the block is sent again, which is harmless.
 */
export class Acknowledger {
  private readonly connection: NatsConnection
  private readonly kind: Acknowledgement
  private readonly inbox: string
  private readonly subscription: Subscription
  private readonly retryTimer: NodeJS.Timeout
  private unconfirmed: SentBlock[] = []
  private readonly stdoutReader: PipeReaderWatcher | undefined
  private readonly acksOnceWritten: boolean
  private readonly needsNoAck: AcknowledgerOptions['needsNoAck']
  /**
   * The blocks that may still be in the pipe, by their end in the output. `release` ends the wait
   * of a block when later output must have pushed it out.
   */
  private blocksInPipe: {end: number; release: () => void}[] = []
  /** One promise for each block that does not count as read yet, and so is not acknowledged. */
  private readonly waitingForReader = new Set<Promise<void>>()
  private sentBlockCount = 0
  /** Wakes `waitForConfirmations`, which sets it. */
  private onConfirmed: () => void = () => {}
  private readonly stopWatching: () => void
  /** Rejects with a PermissionViolationError if this user may not acknowledge. */
  private readonly refused: Promise<never>

  constructor(connection: NatsConnection, options: AcknowledgerOptions) {
    this.connection = connection
    this.kind = options.kind
    this.acksOnceWritten = options.acksOnceWritten
    this.needsNoAck = options.needsNoAck
    this.stdoutReader = options.writesToFiles ? undefined : new PipeReaderWatcher()
    this.inbox = createInbox(inboxPrefix(connection))

    this.subscription = connection.subscribe(`${this.inbox}.*`, {
      callback: (_error, {subject, headers}) => {
        // Without a leader there are no responders, and the block is sent again.
        if (headers?.code !== NO_RESPONDERS) this.confirm(subject)
        else void this.confirmIfNoAckNeeded(subject)
      },
    })
    this.retryTimer = setInterval(() => this.resendLate(), RESEND_CHECK_MS)

    const {failed, fail} = deferredRejection()
    this.refused = failed
    this.stopWatching = watchConnection(connection, {
      renewed: () => this.resendAll(),
      refused: (error) => error.subject.startsWith(ACK_PREFIX) && fail(error),
    })
  }

  /**
   * To be called before anything is written to the output. On systems where only a failed write
   * shows that the reader has exited, the `written` of each block then waits for a test write.
   */
  prepare(output: OutputStream): void {
    if (!this.acksOnceWritten && this.stdoutReader?.needsProbe) output.probeReader()
  }

  /** Acknowledges messages unless the reader of stdout exits and leaves them unread. */
  sendWhenRead(block: AckBlock): void {
    const {waitingForReader} = this
    // If the output is closed, the wait fails, and the messages stay unacknowledged.
    const sending: Promise<void> = ifSuccessful(
      this.waitUntilRead(block).then(() => this.send(block.replies)),
    ).finally(() => waitingForReader.delete(sending))
    waitingForReader.add(sending)
  }

  /**
   * Resolves when a block is read. The system does not report what is left in a pipe, so a block
   * counts as read once as many bytes were written after it as the pipe can hold, or if the reader
   * does not exit within a short time.
   *
   * @throws OutputClosed
   */
  private async waitUntilRead({replies, written, outputEnd, pending}: AckBlock): Promise<void> {
    if (written) await written
    const readUpTo = outputEnd - PIPE_BYTES
    while (this.blocksInPipe[0] && this.blocksInPipe[0].end <= readUpTo) {
      this.blocksInPipe.shift()!.release()
    }
    const isSingleMessage = replies.length < 2
    // Unless the reader `isWatched`, the system does not report its exit, so a wait is useless.
    if (this.acksOnceWritten || isSingleMessage || !this.stdoutReader?.isWatched) return
    const leftPipe = new Promise<void>((release) =>
      this.blocksInPipe.push({end: outputEnd, release}),
    )
    await Promise.race([leftPipe, this.stdoutReader.stays(pending > 0 ? BUSY_EXIT_MS : EXIT_MS)])
  }

  private send(replies: string[]): void {
    if (replies.length === 0) return
    const confirmSubject = `${this.inbox}.${++this.sentBlockCount}`
    const sent = {replies, confirmSubject, wait: new ResponseWait(this.connection)}
    this.unconfirmed.push(sent)
    this.transmit(sent)
  }

  private resendAll(): void {
    for (const sent of this.unconfirmed) this.transmit(sent)
  }

  private resendLate(): void {
    const late = this.unconfirmed.filter(({wait}) => wait.exceeds(RESEND_AFTER_MS))
    if (late.length > 0) checkLiveness(this.connection)
    for (const sent of late) {
      this.transmit(sent)
      void this.confirmIfNoAckNeeded(sent.confirmSubject)
    }
  }

  /** Treats a block as confirmed if its consumer needs no acknowledgements. */
  private async confirmIfNoAckNeeded(subject: string): Promise<void> {
    const last = this.unconfirmed
      .find(({confirmSubject}) => confirmSubject === subject)
      ?.replies.at(-1)
    if (last && (await this.needsNoAck?.(last))) this.confirm(subject)
  }

  /**
   * Resolves when `work` is done and everything is confirmed. If `work` fails or the reader of
   * stdout exits, messages that were read before are still acknowledged.
   *
   * @throws what `work` throws, OutputClosed, or else CliError (6) with the number of unconfirmed
   *   acknowledgements; PermissionViolationError
   */
  async finish(work: Promise<void>, {timeout, confirmed, reporter}: FinishOptions): Promise<void> {
    const ends = [work, this.refused, ...(this.stdoutReader ? [this.stdoutReader.gone] : [])]
    // Each step may fail without skipping the next. The error of the work takes precedence.
    const [workResult] = await Promise.allSettled([Promise.race(ends)])
    const [confirmResult] = await Promise.allSettled([
      this.connection.isClosed() ? undefined : this.waitForConfirmations(timeout()),
    ])
    this.close()
    if (confirmResult.status === 'fulfilled' && !this.connection.isClosed()) confirmed?.()

    if (workResult.status === 'rejected') {
      if (confirmResult.status === 'rejected' && confirmResult.reason !== workResult.reason) {
        reporter.inform(confirmResult.reason.message)
      }
      throw workResult.reason
    }

    if (confirmResult.status === 'rejected') throw confirmResult.reason
  }

  /** @throws CliError (6) if no block is confirmed for `timeout` milliseconds */
  private async waitForConfirmations(timeout: number): Promise<void> {
    // A short timeout leaves no time for the regular retry, and is not extended on a slow link.
    const isShortTimeout = timeout < RESEND_AFTER_MS
    if (isShortTimeout) this.resendAll()
    await Promise.all(this.waitingForReader)
    while (this.unconfirmed.length > 0) {
      const before = this.unconfirmed.length
      const progress = new Promise<void>((resolve) => {
        this.onConfirmed = resolve
      })
      const answer = Promise.race([progress, this.refused])
      await (isShortTimeout
        ? waitAtMost(timeout, answer)
        : new ResponseWait(this.connection).within(timeout, answer))
      if (this.unconfirmed.length === before) throw this.createUnconfirmedError()
    }

    // The confirmations show that the server has processed everything that was sent.
    noteAnswer(this.connection)
  }

  private close(): void {
    clearInterval(this.retryTimer)
    this.stdoutReader?.close()
    this.stopWatching()
    if (!this.connection.isClosed()) this.subscription.unsubscribe()
  }

  private transmit(sent: SentBlock): void {
    const {replies, confirmSubject} = sent
    const {kind} = this
    const size = kind.length
    const last = replies.length - 1
    let operations = ''
    for (let i = 0; i < last; i++) operations += `PUB ${replies[i]} ${size}\r\n${kind}\r\n`
    operations += `PUB ${replies[last]} ${confirmSubject} ${size}\r\n${kind}\r\n`
    sendOperations(this.connection, Buffer.from(operations))
    sent.wait.restart()
  }

  private confirm(subject: string): void {
    const at = this.unconfirmed.findIndex(({confirmSubject}) => confirmSubject === subject)
    // The server confirms a block twice if it was sent again.
    if (at < 0) return
    this.unconfirmed.splice(at, 1)
    this.onConfirmed()
  }

  private createUnconfirmedError(): CliError {
    const count = this.unconfirmed.reduce((sum, {replies}) => sum + replies.length, 0)
    return new CliError(`${counted(count, 'acknowledgement')} not confirmed`, {
      exitCode: ExitCode.Timeout,
      hint: 'these messages were printed, and may be delivered again',
    })
  }
}
