// A BenchClient is one connection of a benchmark, which lasts for all runs. For each run it gets a
// new ClientRun, with its part of the messages, its counters, and the signals that end the run.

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
/** How long a cancelled run waits for unfinished work. */
const ABANDON_AFTER_MS = 300
/** With a rate, the last message is due when the time is up. It may be sent this much later. */
const LAST_MESSAGE_GRACE_MS = 100

/** The number of the run that warms up. The measured runs count from 0. */
export const WARM_UP = -1

/**
 * One run of one client. It can end in these stages, and `finish` is called in any case:
 * - over (`isOver`, `signal`): the time is up, or the run is cancelled. The client sends nothing
 *   new, but still waits for answers.
 * - abandoned (`isAbandoned`): shortly after the run is cancelled, the client stops waiting too.
 */
export class ClientRun {
  /** Counts the messages, errors and latencies of this client. */
  readonly tally: Tally
  /** The messages that this client sends or receives, and their rate. */
  readonly share: Share
  /** The number of the run from 0, or WARM_UP. */
  readonly number: number
  /** Aborted when the run is cancelled: by the user, by an error, or because nothing happens. */
  readonly cancelled: AbortSignal
  /** Resolves to the number of messages that each publisher sent, when all are done. */
  readonly published: Promise<Map<number, number>>
  /** The schedule of a client that sends at a rate; set by `begin`. */
  pace: Pace | undefined
  /** The same as `signal.aborted`, which is slow to read for each message. */
  isOver = false
  /** Times of `clock()`, set by `begin`. Without a duration, `endsAt` stays Infinity. */
  startsAt = Infinity
  endsAt = Infinity
  /** The value of --clients; set by `begin`. */
  clients = 1
  /** With a rate: the bytes per millisecond that this client has to send or receive. */
  scheduledBandwidth = 0
  /** A client that receives resolves this when it expects no more messages. */
  readonly allReceived = deferred<void>()
  private readonly overController = new AbortController()
  private cancelledAt = Infinity
  private clearDurationTimer = () => {}
  /** `dueMessages` at the time when the run was over or finished. */
  private dueWhenOver: number | undefined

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
      this.overController.abort()
    })
  }

  begin({start, duration}: RunTime, clients: number): void {
    const {share, tally, signal} = this
    this.clients = clients
    this.startsAt = start
    if (share.rate) this.pace = new Pace(start, share.rate, share.phase ?? 1, signal)
    // A message that arrived before the run may have started the measured time already.
    tally.started ||= start
    signal.addEventListener('abort', () => this.freezeDueMessages(), {once: true})
    if (duration !== undefined) {
      this.endsAt = start + duration + (share.rate ? LAST_MESSAGE_GRACE_MS : 0)
      this.clearDurationTimer = after(this.endsAt - clock(), () => this.overController.abort())
    }
  }

  /**
   * The number of messages that the client had to send until the run was over, even if it was
   * blocked. Without a rate, that is its whole share, or none if the run has a duration or no end.
   */
  get dueMessages(): number {
    if (this.dueWhenOver !== undefined) return this.dueWhenOver

    const {count} = this.share
    if (this.pace) return Math.min(count, this.pace.countDue())
    const endsByCount = this.endsAt === Infinity && count !== Infinity
    return endsByCount ? count : 0
  }

  /** No more messages become due while the client waits for its last answers. */
  private freezeDueMessages(): void {
    this.dueWhenOver = this.dueMessages
  }

  /** Aborted when the run is cancelled or its time is up. */
  get signal(): AbortSignal {
    return this.overController.signal
  }

  /** Whether the run was cancelled so long ago that unfinished work is abandoned. */
  get isAbandoned(): boolean {
    return clock() - this.cancelledAt > ABANDON_AFTER_MS
  }

  /**
   * Waits for `work`, whether it succeeds or not, also when the time is up: the slowest answers
   * belong to the result. The engine cancels a run in which nothing happens any more.
   */
  waitUnlessAbandoned(work: Promise<unknown>): Promise<void> {
    const {cancelled: signal} = this
    return new Promise((resolve) => {
      let timer: NodeJS.Timeout | undefined
      const done = () => {
        signal.removeEventListener('abort', startCountdown)
        clearTimeout(timer)
        resolve()
      }

      const startCountdown = () => {
        timer = setTimeout(done, Math.max(0, ABANDON_AFTER_MS - (clock() - this.cancelledAt)))
      }

      work.then(done, done)
      if (signal.aborted) startCountdown()
      else signal.addEventListener('abort', startCountdown)
    })
  }

  /**
   * Ends the measured time. Returns the messages of the schedule that were not sent.
   *
   * @param wasHeldUp whether the time since the last message counts, as after a lost connection
   */
  finish(wasHeldUp: boolean): Unsent | undefined {
    this.clearDurationTimer()
    this.freezeDueMessages()
    const {tally, pace, dueMessages} = this
    tally.endMeasuredTime(wasHeldUp)
    if (!pace || dueMessages <= tally.sent) return undefined

    const getWait = (index: number) => clock() - pace.dueTime(index)
    return {
      count: dueMessages - tally.sent,
      longest: getWait(tally.sent),
      shortest: getWait(dueMessages),
    }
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

  /** @param clientNumber counts from 0, and selects the server of the client */
  static async open(
    settings: Settings,
    reporter: Reporter,
    clientNumber = 0,
  ): Promise<BenchClient> {
    const failure = deferredRejection()
    let client: BenchClient | undefined
    const refused = (error: Error) => {
      if (client) client.refusal ??= error
      failure.fail(error)
    }

    const servers = orderForClient(settings.server.value, clientNumber)
    const connection = await openConnection(
      settings,
      {reporter, lost: failure.fail, refused},
      {servers},
    )
    client = new BenchClient(connection, settings, failure)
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
   * Resolves when `run.allReceived` is resolved, or the run is over. If the time is up, it also
   * waits for one more message or a PONG, because the measured time ends with the last message. A
   * server that was hanging delivers one when it continues, so its pause counts. A server that had
   * nothing to deliver sends only the PONG, so its pause does not count.
   */
  async waitForEndOfReceiving(run: ClientRun): Promise<void> {
    await Promise.race([run.allReceived, whenAborted(run.signal)])
    if (!run.isOver || run.cancelled.aborted || !this.isConnected) return
    // The next message ends the wait.
    run.tally.onMessages = run.allReceived.resolve
    // A server that continues may answer the first PING before it delivers again.
    const answered = this.connection.flush().then(() => this.connection.flush())
    await run.waitUnlessAbandoned(Promise.race([run.allReceived, answered]))
  }

  /** Sends encoded protocol operations. The buffer must not change until it is written. */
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
