import {expect} from 'vitest'
import {describeError} from '#core/base/errors.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {createApi, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {forwardTo, type Reporter} from '#core/output/reporter.ts'
import {generator} from '../random/random.ts'
import type {Client} from '../servers/client.ts'
import {Clock, failAfter, realNow, sleep} from './clock.ts'
import {type Fault, isPermanent} from './faults.ts'
import {FaultProxy} from './proxy.ts'
import {TestStream} from './stream.ts'

/** Milliseconds of the clock within which everything must end. */
const LIMIT_MS = 300_000
/** Real milliseconds, in case the clock cannot advance. */
const REAL_LIMIT_MS = 100_000
/** A reader that follows a stream is interrupted after this time without a server. */
const OUTAGE_MS = 90_000
/** From here on the clock is slow, so that a busy machine does not make a run exceed the limit. */
const SLOW_FROM_MS = 200_000
const SLOW_SPEED = 10

export type Context = {
  api: JetStreamApi
  reporter: Reporter
  interrupt: AbortSignal
  /** Interrupts the work. */
  stop(): void
}

export type RunOptions = {
  /** The work runs until it is interrupted. */
  follows?: boolean
  /** How much faster than real time the clock may run, if the work needs timers of the server. */
  speed?: number
}

/** One run of a scenario, with some faults. */
export class Trial {
  readonly stream: TestStream
  readonly client: Client
  readonly faults: Fault[]
  readonly warnings: {text: string; ms: number}[] = []
  /** Set by `run`. */
  proxy!: FaultProxy
  /** Why the work failed; undefined if it did not. */
  error: ReturnType<typeof describeError> | undefined
  private isStuck = false
  private readonly port: number

  constructor(port: number, client: Client, faults: Fault[]) {
    this.port = port
    this.client = client
    this.faults = faults
    this.stream = new TestStream(client)
  }

  /** Whether the server has become unavailable for good. */
  get isDown(): boolean {
    return [...this.proxy.happened.keys()].some(isPermanent)
  }

  /** The faults whose step never came, or was of another kind. */
  get missed(): Fault[] {
    return this.faults.filter((fault) => !this.proxy.happened.has(fault))
  }

  /**
   * Runs work behind the proxy, and expects it to end in time, with a result or an error for the
   * user.
   *
   * @returns undefined if it failed
   */
  async run<T>(work: (context: Context) => Promise<T>, options: RunOptions = {}) {
    const {port, faults, stream} = this
    const {random} = Math
    const {below} = generator(1)
    const clock = new Clock()
    // nats.js adds a random time before it reconnects.
    Math.random = () => below(1e6) / 1e6
    this.proxy = new FaultProxy({port, faults, clock, recreate: (count) => stream.recreate(count)})

    try {
      return await this.connectAndRun(work, clock, options)
    } finally {
      this.proxy.close()
      Math.random = random
      if (!this.isStuck) await stream.changing
      clock.uninstall()
    }
  }

  private async connectAndRun<T>(
    work: (context: Context) => Promise<T>,
    clock: Clock,
    options: RunOptions,
  ): Promise<T | undefined> {
    const {proxy} = this
    const reporter = forwardTo(({text, isOptional}) => {
      if (isOptional) return
      this.warnings.push({text, ms: clock.elapsed})
      proxy.note(`warning: ${text}`)
    })
    const settings = resolveSettings({server: await proxy.listen()}, {})
    const connection = await openConnection(settings, {reporter})
    const api = createApi(connection, settings)
    const interruption = new AbortController()
    const stop = () => interruption.abort()

    proxy.arm()
    const working = work({api, reporter, interrupt: interruption.signal, stop})
      .catch((error) => {
        this.error = describeError(error)
        proxy.note(`error: ${this.error.message}`)
        return undefined
      })
      .finally(() => closeConnection(connection))

    const watchdog = failAfter(REAL_LIMIT_MS)
    try {
      await Promise.race([this.passTime(working, clock, stop, options), watchdog.failed])
    } catch (error) {
      this.isStuck = true
      throw error
    } finally {
      watchdog.cancel()
      stop()
      void connection.close()
    }

    expect(this.error?.stack, 'an error that is not meant for users').toBeUndefined()
    if (this.faults.length === 0) expect(this.error).toBeUndefined()
    return working
  }

  /** Advances the clock whenever nothing else happens, until the work has ended. */
  private async passTime(
    working: Promise<unknown>,
    clock: Clock,
    stop: () => void,
    {follows, speed = Infinity}: RunOptions,
  ): Promise<void> {
    let isDone = false
    const done = working.then(() => {
      isDone = true
    })

    for (let dueAt = realNow(); ;) {
      await Promise.race([done, this.proxy.settle()])
      if (isDone) return
      if (this.stream.isChanging) {
        await this.stream.changing
      } else if (realNow() < dueAt) {
        await Promise.race([done, sleep(1)])
      } else {
        if (clock.elapsed > LIMIT_MS) throw new Error(`no end within ${LIMIT_MS / 1000} s`)
        if (follows && this.isDown && clock.elapsed > OUTAGE_MS) stop()

        const isSlow = this.faults.length === 0 || clock.elapsed > SLOW_FROM_MS
        const passed = clock.advance()
        dueAt = Math.max(dueAt, realNow() - 1) + passed / (isSlow ? SLOW_SPEED : speed)
      }
    }
  }
}
