import {createInbox, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {counted} from '#core/output/human.ts'
import {PipeReader} from '#core/output/pipe/pipe-reader.ts'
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
const LATE_MS = 1000
const RETRY_MS = 250
/** The default capacity of a pipe on Linux. */
const PIPE_BYTES = 64 * 1024
/** Replaces EXIT_MS while the consumer has more messages, which may wait for these acknowledgements. */
const SHORT_EXIT_MS = 5

/** Acknowledgements that were sent together. The server confirms the last one. */
type Batch = {replies: string[]; confirmation: string; wait: ResponseWait}

/** Messages that were written together to stdout. */
export type AckBlock = {
  /** Their reply subjects. */
  replies: string[]
  /** Resolves when the operating system has accepted the messages; undefined if it already has. */
  taken: Promise<void> | undefined
  /** The position in the output after these messages. */
  end: number
  /** Number of messages that the consumer had not delivered yet. */
  pending: number
}

export type AcknowledgerOptions = {
  kind: Acknowledgement
  /**
   * The user asked for exactly these messages, with --count: they are acknowledged once they are
   * written.
   */
  isRequested: boolean
  /** The messages go to files, so the reader of stdout does not matter. */
  isSaved?: boolean
  /**
   * For messages of unknown consumers: whether the consumer of a reply subject never confirms an
   * acknowledgement, because it needs none.
   */
  needsNone?(reply: string): Promise<boolean>
}

type FinishOptions = {
  /** Maximum milliseconds between confirmations, when the work is done. */
  timeout: () => number
  /** Called when everything is confirmed. */
  confirmed?: () => void
  reporter: Reporter
}

/**
 * Acknowledges messages in batches. The server processes them in order, so the confirmation of the
 * last one is enough. Without a confirmation, because a connection or a leader was lost, the batch
 * is sent again, which is harmless.
 */
export class Acknowledger {
  private readonly connection: NatsConnection
  private readonly kind: Acknowledgement
  private readonly inbox: string
  private readonly subscription: Subscription
  private readonly retries: NodeJS.Timeout
  private unconfirmed: Batch[] = []
  private readonly reader: PipeReader | undefined
  private readonly isRequested: boolean
  private readonly needsNone: AcknowledgerOptions['needsNone']
  /**
   * Blocks that may still be in the pipe: the output position of their ends, and what to call when
   * they are read.
   */
  private unread: {end: number; release: () => void}[] = []
  /** Acknowledgements that wait for the reader of stdout. */
  private readonly waiting = new Set<Promise<void>>()
  private batches = 0
  private onConfirmed: () => void = () => {}
  private readonly stopWatching: () => void
  /** Rejects with a PermissionViolationError if this user may not acknowledge. */
  private readonly refused: Promise<never>

  constructor(connection: NatsConnection, options: AcknowledgerOptions) {
    this.connection = connection
    this.kind = options.kind
    this.isRequested = options.isRequested
    this.needsNone = options.needsNone
    this.reader = options.isSaved ? undefined : new PipeReader()
    this.inbox = createInbox(inboxPrefix(connection))

    this.subscription = connection.subscribe(`${this.inbox}.*`, {
      callback: (_error, {subject, headers}) => {
        // Without a leader there are no responders, and the batch is sent again.
        if (headers?.code !== NO_RESPONDERS) this.confirm(subject)
        else void this.dropIfNeedless(subject)
      },
    })
    this.retries = setInterval(() => this.resendLate(), RETRY_MS)

    const {failed, fail} = deferredRejection()
    this.refused = failed
    this.stopWatching = watchConnection(connection, {
      renewed: () => this.resend(),
      refused: (error) => error.subject.startsWith(ACK_PREFIX) && fail(error),
    })
  }

  /** To be called before anything is written to the output. */
  prepare(output: OutputStream): void {
    if (!this.isRequested && this.reader?.needsProbe) output.probeReader()
  }

  /** Acknowledges messages unless the reader of stdout exits and leaves them unread. */
  sendWhenRead(block: AckBlock): void {
    const {waiting} = this
    const sending: Promise<void> = this.read(block)
      .then(() => this.send(block.replies))
      .catch(() => {})
      .finally(() => waiting.delete(sending))
    waiting.add(sending)
  }

  /**
   * Resolves when a block is read. The system does not report what is left in a pipe, so a block
   * counts as read once as many bytes were written after it as the pipe can hold, or if the reader
   * does not exit within a short time.
   *
   * @throws OutputClosed
   */
  private async read({replies, taken, end, pending}: AckBlock): Promise<void> {
    if (taken) await taken
    while (this.unread[0] && this.unread[0].end <= end - PIPE_BYTES) this.unread.shift()!.release()
    if (this.isRequested || replies.length < 2 || !this.reader?.isWatched) return
    const passed = new Promise<void>((release) => this.unread.push({end, release}))
    await Promise.race([passed, this.reader.stays(pending > 0 ? SHORT_EXIT_MS : EXIT_MS)])
  }

  private send(replies: string[]): void {
    if (replies.length === 0) return
    const confirmation = `${this.inbox}.${++this.batches}`
    const batch = {replies, confirmation, wait: new ResponseWait(this.connection)}
    this.unconfirmed.push(batch)
    this.transmit(batch)
  }

  /** Sends unconfirmed batches again. */
  private resend(): void {
    for (const batch of this.unconfirmed) this.transmit(batch)
  }

  private resendLate(): void {
    const late = this.unconfirmed.filter(({wait}) => wait.exceeds(LATE_MS))
    if (late.length > 0) checkLiveness(this.connection)
    for (const batch of late) {
      this.transmit(batch)
      void this.dropIfNeedless(batch.confirmation)
    }
  }

  private async dropIfNeedless(subject: string): Promise<void> {
    const last = this.unconfirmed.find(({confirmation}) => confirmation === subject)?.replies.at(-1)
    if (last && (await this.needsNone?.(last))) this.confirm(subject)
  }

  /**
   * Resolves when `work` is done and everything is confirmed. If `work` fails or the reader of
   * stdout exits, messages that were read before are still acknowledged.
   *
   * @throws what `work` throws, OutputClosed, or else CliError (6) with the number of unconfirmed
   *   acknowledgements; PermissionViolationError
   */
  async finish(work: Promise<void>, {timeout, confirmed, reporter}: FinishOptions): Promise<void> {
    const ends = [work, this.refused, ...(this.reader ? [this.reader.gone] : [])]
    const [done] = await Promise.allSettled([Promise.race(ends)])
    const [settled] = await Promise.allSettled([
      this.connection.isClosed() ? undefined : this.settled(timeout()),
    ])
    this.close()
    if (settled.status === 'fulfilled' && !this.connection.isClosed()) confirmed?.()

    if (done.status === 'rejected') {
      if (settled.status === 'rejected' && settled.reason !== done.reason) {
        reporter.inform(settled.reason.message)
      }
      throw done.reason
    }

    if (settled.status === 'rejected') throw settled.reason
  }

  private async settled(timeout: number): Promise<void> {
    // There is no time to wait for the regular retry.
    const isUrgent = timeout < LATE_MS
    if (isUrgent) this.resend()
    await Promise.all(this.waiting)
    while (this.unconfirmed.length > 0) {
      const before = this.unconfirmed.length
      const progress = new Promise<void>((resolve) => {
        this.onConfirmed = resolve
      })
      const answer = Promise.race([progress, this.refused])
      await (isUrgent
        ? waitAtMost(timeout, answer)
        : new ResponseWait(this.connection).within(timeout, answer))
      if (this.unconfirmed.length === before) throw this.unsettled()
    }

    noteAnswer(this.connection)
  }

  private close(): void {
    clearInterval(this.retries)
    this.reader?.close()
    this.stopWatching()
    if (!this.connection.isClosed()) this.subscription.unsubscribe()
  }

  private transmit(batch: Batch): void {
    const {replies, confirmation} = batch
    const {kind} = this
    const size = kind.length
    const last = replies.length - 1
    let operations = ''
    for (let i = 0; i < last; i++) operations += `PUB ${replies[i]} ${size}\r\n${kind}\r\n`
    operations += `PUB ${replies[last]} ${confirmation} ${size}\r\n${kind}\r\n`
    sendOperations(this.connection, Buffer.from(operations))
    batch.wait.restart()
  }

  private confirm(subject: string): void {
    const at = this.unconfirmed.findIndex(({confirmation}) => confirmation === subject)
    // The server confirms a batch twice if it was sent again.
    if (at < 0) return
    this.unconfirmed.splice(at, 1)
    this.onConfirmed()
  }

  private unsettled(): CliError {
    const missing = this.unconfirmed.reduce((sum, {replies}) => sum + replies.length, 0)
    return new CliError(`${counted(missing, 'acknowledgement')} not confirmed`, {
      exitCode: ExitCode.Timeout,
      hint: 'these messages were printed, and may be delivered again',
    })
  }
}
