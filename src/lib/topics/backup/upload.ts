// For a restore, the server opens a subject (STREAM.RESTORE). The archive is read in chunks, each
// into one buffer, and a chunk is sent to that subject in one or more messages, its parts. The
// server acknowledges each part. An empty message marks the end, and the server then responds with
// its verdict. It can also send the verdict earlier, if the restore fails.

import {createInbox, type Msg, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {isObject, type Json, tryJson} from '#core/base/json.ts'
import {watchConnection} from '#core/connection/watch.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {INTEREST} from '#core/jetstream/api/interest.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {ArchiveSource} from './archive/source.ts'

const CHUNK_BYTES = 512 * 1024
/**
 * A server aborts a restore if no message arrives for 5 s. So on a slow link, a chunk is sent in
 * parts: this many make a window.
 */
const WINDOW_PARTS = 4
const NO_RESPONDERS = 503

/** The result of a restore: the new stream or an error; `gone` if the server no longer listens. */
export type UploadVerdict = Json | Error | 'gone'

/** The parts that wait for their acknowledgement, and the buffers that can be used again. */
class SendWindow {
  /**
   * The first part of the archive, until it is acknowledged. No other part is sent meanwhile, so
   * that it can be sent again.
   */
  firstPart: Buffer | undefined
  private isFirstPartSent = false
  /** Oldest first. The last part of a chunk has the buffer, which its acknowledgement frees. */
  private readonly unacknowledged: {size: number; buffer?: Buffer}[] = []
  private unacknowledgedBytes = 0
  private readonly freeBuffers: Buffer[] = []
  private onAck = () => {}

  get isEmpty(): boolean {
    return this.unacknowledged.length === 0
  }

  hasRoom(maxBytes: number): boolean {
    return !this.firstPart && this.unacknowledgedBytes < maxBytes
  }

  /** Returns a buffer for the next chunk. The size must be the same in all calls. */
  takeBuffer(size: number): Buffer {
    return this.freeBuffers.pop() ?? Buffer.allocUnsafeSlow(size)
  }

  /** @param buffer the buffer of the chunk, if `part` is its last part */
  add(part: Buffer, buffer: Buffer | undefined): void {
    if (!this.isFirstPartSent) this.firstPart = part
    this.isFirstPartSent = true
    this.unacknowledged.push({size: part.length, buffer})
    this.unacknowledgedBytes += part.length
  }

  /** Removes the oldest part, because acknowledgements arrive in order. */
  acknowledge(): void {
    const {size = 0, buffer} = this.unacknowledged.shift() ?? {}
    this.firstPart = undefined
    this.unacknowledgedBytes -= size
    if (buffer) this.freeBuffers.push(buffer)
    this.onAck()
  }

  /** Only one caller can wait at a time. */
  nextAck(): Promise<void> {
    return new Promise((resolve) => {
      this.onAck = resolve
    })
  }
}

/**
 * Sends one archive. Call `send`, then `sendEnd`, and in any case `close`. A failure does not end
 * a wait in `send`, so race it with `failed`.
 */
export class Upload {
  /**
   * Rejects if the server refuses, accepts no data for `--timeout` (6), or the connection is lost
   * (5).
   */
  readonly failed: Promise<never>
  /** Rejects `failed`. It does not stop the sending. */
  readonly fail: (thrown: unknown) => void
  /** Resolves when there is a verdict. */
  readonly concluded = Promise.withResolvers<void>()
  /** The first verdict; undefined until there is one. */
  verdict: UploadVerdict | undefined
  isEndSent = false

  private readonly connection: NatsConnection
  private readonly timeout: number
  private readonly subject: string
  private readonly inbox: string
  private readonly chunkSize: number
  private readonly window = new SendWindow()
  private readonly interestDeadline = performance.now() + INTEREST.timeout
  private readonly wait: ResponseWait
  private readonly subscription: Subscription
  private readonly unwatch: () => void
  private isStopped = false
  private cancelTimeout = () => {}

  constructor({connection, timeout}: JetStreamApi, subject: string) {
    this.connection = connection
    this.timeout = timeout
    this.subject = subject
    this.inbox = createInbox(inboxPrefix(connection))
    this.chunkSize = Math.min(CHUNK_BYTES, connection.info?.max_payload ?? CHUNK_BYTES)
    this.wait = new ResponseWait(connection)

    const {failed, fail} = deferredRejection()
    this.failed = failed
    this.fail = fail

    this.subscription = connection.subscribe(this.inbox, {callback: this.receive.bind(this)})
    this.unwatch = this.watchConnection()
  }

  /** Number of chunks of an archive with this size. */
  countChunks(size: number): number {
    return Math.ceil(size / this.chunkSize)
  }

  /**
   * Sends the archive without its end mark, and resolves when the server has acknowledged it.
   *
   * @throws CliError if the archive was changed, or the sending was stopped
   */
  async send(source: ArchiveSource, progress?: (sent: number) => void): Promise<void> {
    const {window} = this
    this.startTimeout()
    while (!this.isStopped) {
      const buffer = window.takeBuffer(this.chunkSize)
      const chunk = await source.read(buffer)
      if (chunk.length === 0) break

      await this.sendChunk(chunk, buffer)
      progress?.(source.position)
    }

    source.checkUnchanged()
    if (this.isStopped) throw new CliError('the archive was not sent completely')
    while (!window.isEmpty) await window.nextAck()
    this.stopSending()
  }

  /** Marks the end of the archive. The verdict follows. */
  sendEnd(): void {
    this.isEndSent = true
    this.connection.publish(this.subject, '', {reply: this.inbox})
  }

  /**
   * Makes the server discard the archive: it aborts on a message without a reply subject. There is
   * no response.
   */
  sendAbort(): void {
    this.connection.publish(this.subject, '')
  }

  /** Sends no more parts, and cancels the timeout. The verdict can still arrive. */
  stopSending(): void {
    this.isStopped = true
    this.cancelTimeout()
  }

  /** Stops sending and listening, without telling the server. */
  close(): void {
    this.stopSending()
    this.subscription.unsubscribe()
    this.unwatch()
  }

  /** @param chunk the filled part of `buffer` */
  private async sendChunk(chunk: Buffer, buffer: Buffer): Promise<void> {
    const {connection, window} = this
    const link = getLink(connection)
    for (let at = 0; at < chunk.length;) {
      while (!window.hasRoom(link.sendWindow)) await window.nextAck()
      if (this.isStopped) return

      const part = chunk.subarray(at, at + Math.floor(link.sendWindow / WINDOW_PARTS))
      at += part.length
      connection.publish(this.subject, part, {reply: this.inbox})
      // While the window was empty, the server had nothing to respond to.
      if (window.isEmpty) this.wait.restart()
      window.add(part, at === chunk.length ? buffer : undefined)
    }
  }

  private startTimeout(): void {
    const {connection, timeout, wait} = this
    wait.restart()
    this.cancelTimeout = wait.after(timeout, () => {
      checkLiveness(connection)
      const message = `the server accepted no data for ${formatWaitedTime(timeout, wait.start)}`
      const hint = 'raise --timeout to wait longer'
      this.fail(new CliError(message, {exitCode: ExitCode.Timeout, hint}))
    })
  }

  /** An acknowledgement is empty, and a verdict has a body. */
  private receive(error: Error | null, msg: Msg): void {
    this.wait.restart()
    if (error) this.fail(error)
    else if (msg.headers?.code === NO_RESPONDERS) this.handleNoResponders()
    else if (msg.data.length > 0) this.conclude(readVerdict(msg))
    else this.window.acknowledge()
  }

  /**
   * In a cluster, our server may not know the subscription of the restore at first, so the first
   * part is sent again for a while. Later, no responders mean that the restore has ended.
   */
  private handleNoResponders(): void {
    const {window, isStopped, interestDeadline} = this
    const mayRetry = window.firstPart && !isStopped && performance.now() <= interestDeadline
    if (mayRetry) setTimeout(() => this.sendFirstPartAgain(), INTEREST.interval)
    else this.conclude('gone')
  }

  private sendFirstPartAgain(): void {
    if (this.isStopped || this.connection.isClosed()) return
    this.connection.publish(this.subject, this.window.firstPart, {reply: this.inbox})
  }

  private conclude(verdict: UploadVerdict): void {
    this.verdict ??= verdict
    this.concluded.resolve()
    if (verdict instanceof Error) this.fail(verdict)
    if (verdict === 'gone' && !this.isEndSent) {
      this.fail(new CliError('the server aborted the restore'))
    }
  }

  /** @returns stops watching */
  private watchConnection(): () => void {
    const failAsLost = () => {
      const message = 'the connection was lost during the restore'
      this.fail(new CliError(message, {exitCode: ExitCode.Unreachable}))
    }

    return watchConnection(this.connection, {
      // A server with the complete archive continues without the connection.
      lost: () => {
        if (!this.isEndSent) failAsLost()
      },
      // The end mark or its response may have been lost with the old connection.
      renewed: () => {
        if (this.isEndSent) this.sendEnd()
      },
      closed: failAsLost,
    })
  }
}

/** Some errors are not JSON: -ERR 'storage failure during restore' */
function readVerdict(msg: Msg): Json | Error {
  const answer = tryJson(msg.string())
  if (isObject(answer)) return isObject(answer.error) ? new ApiError(answer.error) : answer
  return new CliError(`the server aborted the restore: ${msg.string().replace(/^-ERR /, '')}`)
}
