import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {Translation} from '#core/message/program.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {
  type MessageDetails,
  type MessageSink,
  type Received,
  toReceived,
  type Writer,
} from './writers.ts'

/** Receiving pauses when this many bytes wait for the program. */
const MAX_QUEUED_BYTES = 4 * 1024 * 1024
/** How long translation continues after an interruption. */
const GRACE_MS = 300

/** Passes every body through a program, one at a time, and writes its output. */
export class TranslatingSink implements MessageSink {
  private readonly translation: Translation
  private readonly writer: Writer
  private readonly reporter: Reporter
  private readonly interrupt: AbortSignal
  /** Kills the program, and leaves the rest of the queue untranslated. */
  private readonly stop = new AbortController()
  private queue: Received[] = []
  private queuedBytes = 0
  private failures = 0
  private total = 0
  /** Resolves when the queue is empty; undefined while no message waits or is translated. */
  working: Promise<void> | undefined
  /** Set while the queue is full. The source of the messages pauses until it resolves. */
  busy: Promise<void> | undefined
  /** Resolves and clears `busy`. Each `pause` sets a new function. */
  private resume: () => void = () => {}
  private readonly failure = deferredRejection()
  /** Rejects if the writer fails. */
  readonly failed = this.failure.failed

  constructor(command: string, writer: Writer, reporter: Reporter, interrupt: AbortSignal) {
    this.translation = new Translation(command, reporter)
    this.writer = writer
    this.reporter = reporter
    this.interrupt = interrupt
  }

  message(frame: Frame, details: MessageDetails): void {
    const received = toReceived(frame, details)
    const {message} = received
    // The bytes of a frame are valid only during this call.
    message.data = Buffer.from(message.data)
    this.queue.push(received)
    this.queuedBytes += message.data.length
    if (this.queuedBytes > MAX_QUEUED_BYTES) this.pause()
    if (this.working) return

    this.working = this.work()
    this.working.catch(this.failure.fail)
  }

  private pause(): void {
    this.busy ??= new Promise((resolve) => {
      this.resume = () => {
        this.busy = undefined
        resolve()
      }
    })
  }

  /** @throws CliError (9) if the program failed for some messages */
  async end(interrupted: boolean): Promise<void> {
    if (interrupted) setTimeout(() => this.stop.abort(), GRACE_MS)
    await this.working
    await this.writer.end()

    const left = this.queue.length
    if (left > 0) {
      this.reporter.inform(
        `The last ${counted(left, 'message')} ${left === 1 ? 'was' : 'were'} not translated`,
      )
    }

    if (this.failures === 0) return
    throw new CliError(
      `--translate: ${this.translation.program} failed for ${this.failures} of ${this.total} messages`,
      {exitCode: ExitCode.Partial},
    )
  }

  private async work(): Promise<void> {
    for (let received = this.queue.shift(); received; received = this.queue.shift()) {
      const {message} = received
      const size = message.data.length
      const {stdout, failure} = await this.translation.run(message, this.stop.signal)
      // Ctrl+C in a terminal also reaches the program, so this is no failure of the message.
      if (failure && this.interrupt.aborted) this.stop.abort()

      if (this.stop.signal.aborted) {
        this.queue.unshift(received)
        break
      }

      this.total++
      if (failure) {
        this.failures++
        this.reporter.inform(
          `Message #${received.number} on "${message.subject}" is not translated: ${this.translation.program}: ${failure}`,
        )
      }

      // A message without an acknowledgement is delivered again.
      const acknowledgeTo = failure ? undefined : received.acknowledgeTo
      this.writer.write({...received, message: {...message, data: stdout}, acknowledgeTo})
      // This makes the writer pass on its output and acknowledgement.
      this.writer.chunk()
      await this.writer.busy
      this.queuedBytes -= size

      // Continue before the queue is empty: servers disconnect clients that do not read for a long
      // time.
      if (this.queuedBytes <= MAX_QUEUED_BYTES / 2) this.resume()
    }

    this.resume()
    this.working = undefined
  }
}
