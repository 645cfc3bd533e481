import {deferred, type NatsConnection, nuid, type Subscription} from '@nats-io/nats-core'
import {deferredRejection} from '#core/base/errors.ts'
import {after} from '#core/base/timer.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {createApi, type JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {sendOperations} from '#core/wire/connection.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {clock, Pace, whenAborted} from '../measure/clock.ts'
import type {Tally, Unsent} from '../measure/tally.ts'
import type {RunTime, Share} from '../plan/plan.ts'
import {orderForClient} from '../plan/servers.ts'

/**
 * Maximum time to close a connection. All counted messages have been sent, and ^C should end a
 * benchmark soon.
 */
const CLOSE_MS = 200
/** How long an interrupted run waits for unfinished work. */
const SETTLE_MS = 300
/** With a rate, the last message is due when the time is up. It may be sent this much later. */
const LAST_MESSAGE_MS = 100
const MIN_WINDOW_BYTES = 16 * 1024
const MAX_WINDOW_BYTES = 16 * 1024 * 1024
/** In bytes per millisecond: 1 Mbit/s. The clients assume that they share at least this. */
const ASSUMED_RATE = 125
/**
 * To keep a link busy until the end of a run, the data for this time and for a few round trips may
 * be in flight.
 */
const RESERVE_MS = 200
/** After this many round trips of a run, the speed of the link is known. */
const START_ROUND_TRIPS = 5
/**
 * How many round trips of data must be in flight to keep a rate. A consumer needs more than a
 * publisher, because it requests more only after half has arrived.
 */
const SCHEDULED_ROUND_TRIPS = {upload: 1.5, download: 3}
/** 100 Mbit/s. A rate far above what the link carries must not keep it busy long after the run. */
const MAX_START_RATE = 12_500

export class ClientRun {
  readonly tally: Tally
  readonly share: Share
  /** The number of the run, from 0; the warm-up is -1. */
  readonly number: number
  /** Aborted when the run is interrupted. */
  readonly cancelled: AbortSignal
  /** Resolves to the number of messages that each publisher sent, when all are done. */
  readonly published: Promise<Map<number, number>>
  pace: Pace | undefined
  /** The same as `signal.aborted`, which is slow to read for each message. */
  isOver = false
  startsAt = Infinity
  endsAt = Infinity
  /** The number of clients in the benchmark. */
  clients = 1
  /** With a rate: the bytes per millisecond that this client has to send or receive. */
  scheduledBytes = 0
  readonly completed = deferred<void>()
  private readonly end = new AbortController()
  private cancelledAt = Infinity
  private cancelTimer = () => {}
  private dueAtEnd: number | undefined

  constructor(options: Pick<ClientRun, 'tally' | 'share' | 'number' | 'cancelled' | 'published'>) {
    this.tally = options.tally
    this.share = options.share
    this.number = options.number
    this.cancelled = options.cancelled
    this.published = options.published
    this.signal.addEventListener('abort', () => {
      this.isOver = true
    })
    this.cancelled.addEventListener('abort', () => {
      this.cancelledAt = clock()
      this.end.abort()
    })
  }

  begin({start, duration}: RunTime, clients: number): void {
    const {share, tally, signal} = this
    this.clients = clients
    this.startsAt = start
    if (share.rate) this.pace = new Pace(start, share.rate, share.phase ?? 1, signal)
    tally.started ||= start
    signal.addEventListener('abort', () => this.closeSchedule(), {once: true})
    if (duration !== undefined) {
      this.endsAt = start + duration + (share.rate ? LAST_MESSAGE_MS : 0)
      this.cancelTimer = after(Math.max(0, this.endsAt - clock()), () => this.end.abort())
    }
  }

  /**
   * The messages that the client had to send until the run was over, even if it was blocked. A
   * duration without a rate requires none.
   */
  get due(): number {
    if (this.dueAtEnd !== undefined) return this.dueAtEnd

    const {count} = this.share
    if (this.pace) return Math.min(count, this.pace.count())
    return this.endsAt < Infinity || count === Infinity ? 0 : count
  }

  private closeSchedule(): void {
    this.dueAtEnd = this.due
  }

  /** Aborted when the run is interrupted or its time is up. */
  get signal(): AbortSignal {
    return this.end.signal
  }

  /** Whether the run was interrupted so long ago that unfinished work is abandoned. */
  get isExpired(): boolean {
    return clock() - this.cancelledAt > SETTLE_MS
  }

  /**
   * Waits for `work`, whether it succeeds or not, also when the time is up: the slowest answers
   * belong to the result. The engine interrupts a run in which nothing happens any more.
   */
  settle(work: Promise<unknown>): Promise<void> {
    const {cancelled: signal} = this
    return new Promise((resolve) => {
      let timer: NodeJS.Timeout | undefined
      const done = () => {
        signal.removeEventListener('abort', over)
        clearTimeout(timer)
        resolve()
      }

      const over = () => {
        timer = setTimeout(done, Math.max(0, SETTLE_MS - (clock() - this.cancelledAt)))
      }

      work.then(done, done)
      if (signal.aborted) over()
      else signal.addEventListener('abort', over)
    })
  }

  /** Ends the measured time. Returns the messages of the schedule that remain. */
  finish(wasWaiting: boolean): Unsent | undefined {
    this.cancelTimer()
    this.closeSchedule()
    const {tally, pace, due} = this
    tally.stop(wasWaiting)
    if (!pace || due <= tally.sent) return undefined

    const getWait = (index: number) => clock() - pace.due(index)
    return {count: due - tally.sent, longest: getWait(tally.sent), shortest: getWait(due)}
  }
}

/** One client of a benchmark, with its own connection. */
export class BenchClient {
  readonly connection: NatsConnection
  readonly api: JetStreamApi
  /**
   * Rejects when the client cannot continue: the connection is lost for good, permission is denied,
   * or `fail` is called.
   */
  readonly failed: Promise<never>
  readonly fail: (error: unknown) => void
  /**
   * A permissions violation. After it, a PONG no longer confirms that the server accepted the
   * messages before it.
   */
  refusal: Error | undefined
  reconnects = 0
  isConnected = true
  /** The current run, from its preparation to its end. */
  run: ClientRun | undefined
  /** Resolves when the client is connected again. */
  private reconnected = deferred<void>()
  private readonly stopWatching: () => void

  private constructor(
    connection: NatsConnection,
    settings: Settings,
    {failed, fail}: ReturnType<typeof deferredRejection>,
  ) {
    this.connection = connection
    this.failed = failed
    this.fail = fail
    this.api = createApi(connection, settings)

    this.stopWatching = watchConnection(connection, {
      lost: () => {
        this.isConnected = false
        this.reconnected = deferred()
      },
      renewed: () => {
        this.isConnected = true
        this.reconnects++
        this.reconnected.resolve()
      },
    })
  }

  /** @param number of the client, from 0, which selects its server */
  static async open(settings: Settings, reporter: Reporter, number = 0): Promise<BenchClient> {
    const life = deferredRejection()
    let client: BenchClient | undefined
    const refused = (error: Error) => {
      if (client) client.refusal ??= error
      life.fail(error)
    }

    const servers = orderForClient(settings.server.value, number)
    const connection = await openConnection(
      settings,
      {reporter, lost: life.fail, refused},
      {servers},
    )
    client = new BenchClient(connection, settings, life)
    return client
  }

  /** `run`, for code that is only called during a run. */
  get currentRun(): ClientRun {
    if (!this.run) throw new Error('the client is not in a run')
    return this.run
  }

  /** Resolves when the client is connected, or `run` is over. */
  async whenConnected(run?: ClientRun): Promise<void> {
    if (!this.isConnected) {
      await Promise.race([this.reconnected, ...(run ? [whenAborted(run.signal)] : [])])
    }
  }

  /**
   * Resolves at the end of a run that receives. When the time is up, the next message or a PONG
   * shows whether the server was hanging or had nothing to deliver.
   */
  async whenReceived(run: ClientRun): Promise<void> {
    await Promise.race([run.completed, whenAborted(run.signal)])
    if (!run.isOver || run.cancelled.aborted || !this.isConnected) return
    run.tally.onCount = run.completed.resolve
    // A server that continues may answer the first PING before it delivers again.
    const answered = this.connection.flush().then(() => this.connection.flush())
    await run.settle(Promise.race([run.completed, answered]))
  }

  /** The bytes that may be in flight: not much more than the link carries until the time is up. */
  chooseWindow(direction: 'upload' | 'download'): number {
    const {roundTrip, [direction]: window} = getLink(this.connection)
    const {tally, clients = 1, endsAt = Infinity} = this.run ?? {}
    const {bytes = 0, messages = 0, started = 0} = tally ?? {}
    const now = clock()
    const rate = Math.max(ASSUMED_RATE / clients, window.rate, bytes / Math.max(100, now - started))
    const carried = rate * (Math.max(0, endsAt - now) + RESERVE_MS + 3 * roundTrip)

    // A pull request must fit a message. Very fast links need more than other transfers get.
    const least = MIN_WINDOW_BYTES + bytes / Math.max(1, messages)
    const most = Math.max(window.size(roundTrip), Math.min(1000 * rate, MAX_WINDOW_BYTES))
    const measured = Math.min(Math.max(least, carried), most)
    return Math.floor(Math.max(measured, this.chooseStartWindow(direction)))
  }

  /**
   * The bytes in flight that a rate needs, until the speed of the link is known. Messages that
   * waited for a growing window would count as late.
   */
  chooseStartWindow(direction: 'upload' | 'download'): number {
    const {run} = this
    const {roundTrip} = getLink(this.connection)
    if (!run?.scheduledBytes) return 0
    if (clock() - run.startsAt > RESERVE_MS + START_ROUND_TRIPS * roundTrip) return 0
    const rate = Math.min(run.scheduledBytes, MAX_START_RATE)
    const needed = rate * SCHEDULED_ROUND_TRIPS[direction] * roundTrip
    return Math.min(needed, MAX_WINDOW_BYTES)
  }

  /** How many more messages of a size the link can take, if `open` ones are unanswered. */
  countSendable(size: number, open: number): number {
    const link = getLink(this.connection)
    const queued = Math.min(open, Math.floor(link.unconfirmed / size))
    const sendable = Math.ceil(this.chooseWindow('upload') / size) - queued
    // The PONG shows whether the messages wait for the link, or only for their answers.
    if (sendable < 1 && !link.oldestPing) link.peer.ping()
    return sendable
  }

  send(operations: Buffer): void {
    sendOperations(this.connection, operations)
  }

  /** Receives the messages on a subject, without creating an object for each. */
  receive(subject: string, receiver: Receiver<void>, options?: {queue: string}): Subscription {
    return tapSubscription(
      this.connection,
      subject,
      Object.assign(receiver, {error: this.fail}),
      options,
    )
  }

  /** Receives replies on the subjects below a new inbox. Returns the inbox. */
  receiveReplies(receiver: Receiver<void>): string {
    const inbox = `${inboxPrefix(this.connection)}.${nuid.next()}`
    this.receive(`${inbox}.>`, receiver)
    return inbox
  }

  async close(): Promise<void> {
    this.stopWatching()
    await closeConnection(this.connection, CLOSE_MS)
  }
}
