import {randomBytes} from 'node:crypto'
import type {NatsConnection} from '@nats-io/nats-core'
import {expect} from 'vitest'
import {describeError} from '#core/base/errors.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {createApi} from '#core/jetstream/api/api.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {getTransport, isConnected} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import type {Client} from '../../servers/client.ts'
import {Clock, realNow, sleep} from '../clock.ts'
import {TestStream} from '../stream.ts'
import type {Context} from '../trial.ts'
import {type Case, type Direction, type Link, type Load, resolveCase} from './cases.ts'
import {type ClientBytes, LinkProxy} from './proxy.ts'

/** Milliseconds of the clock within which everything must end. */
const LIMIT_MS = 600_000
/** Real milliseconds. Unlike the limit of a test, this one removes the clock for the next test. */
const REAL_LIMIT_MS = 200_000
/** The largest step of the clock while it runs in real time. */
const IDLE_STEP_MS = 5
/** The protocol and the JSON around a message, and the requests of a run. */
const OVERHEAD = {message: 1000, run: 100_000}

type RunOptions = {
  /** The caller checks `error`, `warnings` and the connections. */
  mayFail?: boolean
}

/** One run of a scenario over a link. */
export class LinkTrial {
  readonly stream: TestStream
  readonly client: Client
  readonly link: Link
  readonly load: Load
  readonly isCut: boolean
  readonly warnings: {text: string; ms: number}[] = []
  /** Set by `run`. */
  proxy!: LinkProxy
  clock!: Clock
  /** Why the work failed; undefined if it did not. */
  error: ReturnType<typeof describeError> | undefined
  private readonly port: number
  private connection: NatsConnection | undefined

  constructor(port: number, client: Client, given: Case, direction: Direction) {
    const {link, load} = resolveCase(given, direction)
    this.port = port
    this.client = client
    this.stream = new TestStream(client)
    this.link = link
    this.load = load
    this.isCut = given.isCut === true
  }

  get bytes(): number {
    return this.load.count * this.load.size
  }

  /** Creates the stream with the load, whose bodies cannot be compressed, and returns them. */
  async fillStream(config: object = {}): Promise<Buffer[]> {
    const {stream, client, load} = this
    const bodies = Array.from({length: load.count}, () => randomBytes(load.size))
    await stream.create(0, config)
    await client.store(bodies.map((body, i) => ({subject: `${stream.prefix}.m${i}`, body})))
    return bodies
  }

  /** Runs work over the link, and expects it to succeed without trouble. */
  async run<T>(work: (context: Context) => Promise<T>, {mayFail}: RunOptions = {}) {
    const {port, link} = this
    const clock = new Clock()
    this.clock = clock
    const cutAfter = this.isCut ? this.bytes / 2 : Infinity
    const countClientBytes = () => this.countClientBytes()
    this.proxy = new LinkProxy({port, link, clock, cutAfter, countClientBytes})

    const interruption = new AbortController()
    const working = this.connectAndRun(work, clock, interruption).catch((error) => {
      this.error = describeError(error)
      return undefined
    })
    try {
      await this.passTime(working, clock)
    } finally {
      interruption.abort()
      void this.connection?.close()
      this.proxy.close()
      clock.uninstall()
    }

    expect(this.error?.stack, 'an error that is not meant for users').toBeUndefined()
    if (!mayFail) this.expectNoTrouble()
    expect(this.proxy.wasCut, 'whether the connection was cut').toBe(this.isCut)
    return working
  }

  private expectNoTrouble(): void {
    const {proxy, isCut, load} = this
    expect(this.error?.message, 'the error').toBeUndefined()
    const warnings = this.warnings.filter(({text}) => !text.startsWith('Still waiting after'))
    if (!isCut) expect(warnings, 'warnings').toEqual([])
    expect(proxy.connections, 'connections').toBe(isCut ? 2 : 1)

    // Gets need a third more for base64, and fetch some messages twice.
    const needed = 2 * this.bytes + load.count * OVERHEAD.message + OVERHEAD.run
    const carried = Math.max(proxy.carried.client, proxy.carried.server)
    expect(carried, 'bytes on the link').toBeLessThan(isCut ? 2 * needed : needed)
  }

  private async connectAndRun<T>(
    work: (context: Context) => Promise<T>,
    clock: Clock,
    interruption: AbortController,
  ): Promise<T> {
    const record = forwardTo(({text}) => this.warnings.push({text, ms: clock.elapsed}))
    const reporter = record.withoutOptional()
    const settings = resolveSettings({server: await this.proxy.listen()}, {})
    const connection = await openConnection(settings, {reporter})
    this.connection = connection

    const api = createApi(connection, settings)
    const stop = () => interruption.abort()
    try {
      return await work({api, reporter, interrupt: interruption.signal, stop})
    } finally {
      await closeConnection(connection)
    }
  }

  private countClientBytes(): ClientBytes {
    const {connection} = this
    if (!connection) return {read: 0}

    const {receivedBytes: read} = getLink(connection)
    const {socket, stream} = getTransport(connection) ?? {}
    const written = isConnected(connection) ? socket?.bytesWritten : undefined
    return {read, written, isPaused: stream?.isPaused()}
  }

  /**
   * The clock jumps from timer to timer while the link has something to carry. On an empty link it
   * runs in real time, so that a server on a busy machine is not taken for a silent one.
   */
  private async passTime(working: Promise<unknown>, clock: Clock): Promise<void> {
    let isDone = false
    void working.then(() => {
      isDone = true
    })

    for (const end = realNow() + REAL_LIMIT_MS; ;) {
      await this.proxy.settle()
      if (isDone) return
      if (clock.elapsed > LIMIT_MS) throw new Error(`no end within ${LIMIT_MS / 1000} s`)
      if (realNow() > end) throw new Error(`no end within ${REAL_LIMIT_MS} real ms`)

      if (this.proxy.isIdle || this.proxy.connections === 0) {
        await sleep(IDLE_STEP_MS)
        clock.advanceBy(IDLE_STEP_MS)
      } else {
        clock.advance()
      }
    }
  }
}
