import {describeError} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {cleanUpAtExit} from './processes.ts'
import type {LocalServer, ServerExit} from './start.ts'

export type RestartPolicy = {
  /** Which servers are restarted: none, those that crash or are killed, or all that end. */
  when: 'never' | 'crashed' | 'always'
  /** Milliseconds. */
  delay: number
}

/** A server is given up after this many failed starts in a row. */
const MAX_FAILED_STARTS = 3
/** A crash within this time after a start counts as a failed start. */
const MIN_UPTIME_MS = 10_000
/** Minimum time after a failed start, in which another program may release the port. */
const MIN_RETRY_MS = 1000

/** After a signal to shut down, nats-server exits with 0, older versions with 1. A panic gives 2. */
const isCrash = ({code}: ServerExit): boolean => code !== 0 && code !== 1

/** Restarts a server when it ends, on the same ports and with the same data. */
export class Supervisor {
  readonly name: string
  /** Resolves to the reason when the server stays down. It stays pending if `stop` ends it. */
  readonly ended: Promise<string>
  /** Called when `pid` has changed. */
  onChange: (() => void) | undefined

  private server: LocalServer
  private readonly policy: RestartPolicy
  private readonly reporter: Reporter
  private readonly stopping = new AbortController()
  private readonly watching: Promise<string | undefined>
  /**
   * Removes the temporary files if this process exits while the server is down. It is set during
   * that time, so it also tells whether the server is down.
   */
  private folderGuard: {release(): void} | undefined
  private failedStarts = 0

  constructor(server: LocalServer & {name?: string}, policy: RestartPolicy, reporter: Reporter) {
    this.name = server.name ?? 'nats-server'
    this.server = server
    this.policy = policy
    this.reporter = reporter

    this.watching = this.watch().catch((error) =>
      this.stopping.signal.aborted ? undefined : describeError(error).message,
    )
    this.ended = new Promise((resolve) => this.watching.then((why) => why && resolve(why)))
  }

  /** Undefined while the server is down. */
  get pid(): number | undefined {
    return this.folderGuard ? undefined : this.server.pid
  }

  /** Stops the server or its restart, and removes its temporary files. */
  async stop(): Promise<void> {
    this.stopping.abort()
    // A restart may be about to succeed.
    if (this.folderGuard) await this.watching

    await this.server.stop()
    this.folderGuard?.release()
  }

  /** @returns why the server stays down; undefined after `stop` */
  private async watch(): Promise<string | undefined> {
    const {signal} = this.stopping
    let restartedAt = -Infinity
    while (!signal.aborted) {
      const howItEnded = await this.server.ended
      if (signal.aborted) break
      this.folderGuard = cleanUpAtExit({folder: this.server.folder})
      this.onChange?.()

      const exit = this.server.exit()
      const reason = `${this.name} ${howItEnded}`
      if (this.policy.when === 'never') return reason
      if (this.policy.when === 'crashed' && !isCrash(exit)) return reason

      // Users may kill a server as often as they like.
      const isFault = isCrash(exit) && exit.signal !== 'SIGKILL'
      const isEarly = performance.now() - restartedAt < MIN_UPTIME_MS
      this.failedStarts = isFault && isEarly ? this.failedStarts + 1 : 0

      const failure = await this.restart(reason)
      if (failure) return failure
      restartedAt = performance.now()
    }
    return undefined
  }

  /** @returns the last reason if the server is given up */
  private async restart(firstReason: string): Promise<string | undefined> {
    const {signal} = this.stopping
    let reason = firstReason
    while (this.failedStarts < MAX_FAILED_STARTS) {
      const wait = Math.max(this.policy.delay, this.failedStarts > 0 ? MIN_RETRY_MS : 0)
      this.reporter.inform(`${reason}; restarting it in ${goDuration(wait)}`)
      await delay(wait, signal)

      try {
        this.server = await this.server.restart(signal)
      } catch (error) {
        signal.throwIfAborted()
        this.failedStarts++
        reason = `${this.name} did not start: ${describeError(error).message}`
        continue
      }

      this.folderGuard?.release()
      this.folderGuard = undefined
      this.onChange?.()
      this.reporter.inform(`${this.name} restarted: process ID ${this.server.pid}`)
      return undefined
    }

    return `${reason}; giving up after ${MAX_FAILED_STARTS} failed starts`
  }
}
