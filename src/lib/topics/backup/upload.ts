import {createInbox, type Msg} from '@nats-io/nats-core'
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

export type Upload = {
  /**
   * Rejects if the server refuses, accepts no data for `--timeout` (6), or the connection is lost
   * (5).
   */
  failed: Promise<never>
  fail(thrown: unknown): void
  /** Resolves when there is a verdict. */
  concluded: Promise<void>
  /**
   * Sends the archive. Resolves when the server has all chunks, but does not send the end of the
   * archive.
   *
   * @throws CliError if the archive was changed
   */
  send(source: ArchiveSource, progress?: (sent: number) => void): Promise<void>
  /** Marks the end of the archive. The result of the restore follows. */
  end(): void
  stop(): void
  verdict(): UploadVerdict | undefined
  /** Whether the end of the archive was sent to the server. */
  isEnded(): boolean
  /** Number of chunks of an archive with this size. */
  chunksOf(size: number): number
  /**
   * Makes the server discard the archive: it aborts on a message without a reply subject. There is
   * no response.
   */
  abort(): void
  close(): void
}

/**
 * Sends an archive to the subject that the server opened for it (STREAM.RESTORE). The server
 * acknowledges each chunk.
 */
export function startUpload({connection, timeout}: JetStreamApi, subject: string): Upload {
  const chunkSize = Math.min(CHUNK_BYTES, connection.info?.max_payload ?? CHUNK_BYTES)
  const link = getLink(connection)
  const inbox = createInbox(inboxPrefix(connection))
  const {failed, fail} = deferredRejection()
  let resolveConcluded = () => {}
  const concluded = new Promise<void>((resolve) => {
    resolveConcluded = resolve
  })
  let verdict: UploadVerdict | undefined
  let isEnded = false
  let isStopped = false
  const wait = new ResponseWait(connection)
  let cancelTimeout = () => {}
  let onAck = () => {}
  const unused: Buffer[] = []
  /** The last part of a chunk has its buffer, which can be used again with the acknowledgement. */
  const unacknowledged: {size: number; buffer?: Buffer}[] = []
  let inFlight = 0
  /** No other part follows until this one is acknowledged, so that it can be sent again. */
  let firstPart: Buffer | undefined
  const interestDeadline = performance.now() + INTEREST.timeout

  const conclude = (result: UploadVerdict) => {
    verdict ??= result
    resolveConcluded()
    if (result instanceof Error) fail(result)
    else if (result === 'gone' && !isEnded) fail(new CliError('the server aborted the restore'))
  }

  /** Acknowledgements are empty and arrive in order. Everything else is the verdict. */
  const receive = (error: Error | null, msg: Msg) => {
    wait.restart()
    if (error) return fail(error)
    if (msg.headers?.code === NO_RESPONDERS) return handleNoResponders()
    if (msg.data.length > 0) return conclude(readVerdict(msg))

    const {size = 0, buffer} = unacknowledged.shift() ?? {}
    firstPart = undefined
    inFlight -= size
    if (buffer) unused.push(buffer)
    onAck()
  }

  const handleNoResponders = () => {
    if (!firstPart || isStopped || performance.now() > interestDeadline) return conclude('gone')
    setTimeout(sendFirstPartAgain, INTEREST.interval)
  }

  const sendFirstPartAgain = () => {
    if (!isStopped && !connection.isClosed()) connection.publish(subject, firstPart, {reply: inbox})
  }

  const nextAck = () =>
    new Promise<void>((resolve) => {
      onAck = resolve
    })

  const end = () => {
    isEnded = true
    connection.publish(subject, '', {reply: inbox})
  }

  const stop = () => {
    isStopped = true
    cancelTimeout()
  }

  const subscription = connection.subscribe(inbox, {callback: receive})
  const lost = () =>
    fail(
      new CliError('the connection was lost during the restore', {exitCode: ExitCode.Unreachable}),
    )

  const unwatch = watchConnection(connection, {
    // A server with the complete archive continues without the connection.
    lost: () => isEnded || lost(),
    renewed: () => isEnded && end(),
    closed: lost,
  })

  async function sendChunk(chunk: Buffer, buffer: Buffer, isFirst: boolean) {
    for (let at = 0; at < chunk.length; ) {
      while (firstPart || inFlight >= link.sendWindow) await nextAck()
      if (isStopped) return

      const part = chunk.subarray(at, at + Math.floor(link.sendWindow / WINDOW_PARTS))
      if (isFirst && at === 0) firstPart = part
      at += part.length
      connection.publish(subject, part, {reply: inbox})
      if (inFlight === 0) wait.restart()
      inFlight += part.length
      unacknowledged.push({size: part.length, buffer: at === chunk.length ? buffer : undefined})
    }
  }

  async function send(source: ArchiveSource, progress?: (sent: number) => void) {
    wait.restart()
    cancelTimeout = wait.after(timeout, () => {
      checkLiveness(connection)
      const message = `the server accepted no data for ${formatWaitedTime(timeout, wait.start)}`
      fail(
        new CliError(message, {exitCode: ExitCode.Timeout, hint: 'raise --timeout to wait longer'}),
      )
    })

    for (let isFirst = true; !isStopped; isFirst = false) {
      const buffer = unused.pop() ?? Buffer.allocUnsafeSlow(chunkSize)
      const chunk = await source.read(buffer)
      if (chunk.length === 0) break

      await sendChunk(chunk, buffer, isFirst)
      progress?.(source.position)
    }

    source.checkUnchanged()
    if (isStopped) throw new CliError('the archive was not sent completely')
    while (unacknowledged.length > 0) await nextAck()
    stop()
  }

  return {
    failed,
    fail,
    concluded,
    send,
    end,
    stop,
    verdict: () => verdict,
    isEnded: () => isEnded,
    chunksOf: (size: number) => Math.ceil(size / chunkSize),
    abort: () => connection.publish(subject, ''),
    close() {
      stop()
      subscription.unsubscribe()
      unwatch()
    },
  }
}

/** Some errors are not JSON: -ERR 'storage failure during restore' */
function readVerdict(msg: Msg): Json | Error {
  const answer = tryJson(msg.string())
  if (isObject(answer)) return isObject(answer.error) ? new ApiError(answer.error) : answer
  return new CliError(`the server aborted the restore: ${msg.string().replace(/^-ERR /, '')}`)
}
