import {CliError} from '#core/base/errors.ts'
import type {Variables} from '#core/connection/inheritance.ts'
import {describeFailure} from '#core/message/program.ts'
import {runChild} from './child.ts'

const STDERR = 2

/** `--trigger`: a shell command that runs once, and causes the messages. */
export class Trigger {
  private readonly command: string
  private readonly env: Variables
  private readonly interrupt: AbortSignal
  private readonly stopped = new AbortController()
  private readonly failure = new AbortController()
  /** Aborted with the error if the command fails, or is interrupted. */
  readonly failed = this.failure.signal
  private running: Promise<void> | undefined

  constructor(command: string, env: Variables, interrupt: AbortSignal) {
    this.command = command
    this.env = env
    this.interrupt = interrupt
  }

  /** Starts the command unless it was started before. Resolves when it has ended; never rejects. */
  start(): Promise<void> {
    this.running ??= this.run().catch((error) => this.failure.abort(error))
    return this.running
  }

  /**
   * Waits for the command. It also runs if stored messages were enough to end the subscription.
   *
   * @throws CliError if it failed, or was interrupted
   */
  async finish(): Promise<void> {
    await this.start()
    this.failed.throwIfAborted()
  }

  /** Ends the command if it is still running. */
  async stop(): Promise<void> {
    this.stopped.abort()
    await this.running
  }

  private async run(): Promise<void> {
    const stop = AbortSignal.any([this.interrupt, this.stopped.signal])
    stop.throwIfAborted()

    const options = {env: this.env, stop, stdout: STDERR, shell: true} as const
    const failure = await runChild([this.command], options).then(
      ({code, signal}) => describeFailure(code, signal),
      (error: Error) => error.message,
    )

    stop.throwIfAborted()
    if (failure) throw new CliError(`--trigger failed: ${failure}`)
  }
}
