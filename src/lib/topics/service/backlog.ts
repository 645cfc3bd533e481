import type {Msg, NatsConnection, Subscription} from '@nats-io/nats-core'
import {bytes, counted, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {pauseReading, resumeReading} from '#core/wire/tap.ts'

const MAX_REQUESTS = 250_000
const MAX_BYTES = 64 * 1024 * 1024
/** After this many requests in a row, signals and timers get their turn. */
const BATCH_SIZE = 1000

export const BACKLOG_LIMIT = `${formatNumber(MAX_REQUESTS)} requests or ${bytes(MAX_BYTES)}`

/** The requests that are not answered yet. Beyond its limit, new ones are dropped. */
export class Backlog {
  /** Unlike `waiting`, this includes requests that `read` has taken, until `remove`. */
  length = 0
  private readonly connection: NatsConnection
  private readonly reporter: Reporter
  private readonly waiting: Msg[][] = []
  private bytes = 0
  private dropped = 0
  private wakeReader = () => {}

  constructor(connection: NatsConnection, reporter: Reporter) {
    this.connection = connection
    this.reporter = reporter
  }

  add(request: Msg): void {
    if (this.length >= MAX_REQUESTS || this.bytes >= MAX_BYTES) {
      // Warn for the first one only.
      if (this.dropped++ > 0) return
      this.reporter.warn(`The backlog has reached ${BACKLOG_LIMIT}: new requests are dropped`)
      return
    }

    const batch = this.waiting.at(-1)
    if (batch && batch.length < BATCH_SIZE) batch.push(request)
    else this.waiting.push([request])
    this.length++
    this.bytes += getSize(request)
    this.wakeReader()
  }

  /**
   * Yields the requests until the subscription is closed and none waits. Each must be removed when
   * it is answered.
   *
   * @throws PermissionViolationError if the server refuses the subscription
   */
  async *read(subscription: Subscription): AsyncIterable<Msg> {
    void subscription.closed.then(() => this.wakeReader())
    while (this.waiting.length > 0 || !subscription.isClosed()) {
      const batch = this.waiting.shift()
      if (batch) yield* batch
      else await new Promise<void>((resolve) => (this.wakeReader = resolve))
      if (batch?.length === BATCH_SIZE) await this.letOthersRun()
    }

    const error = await subscription.closed
    if (error) throw error
  }

  /** Pauses the socket meanwhile: new requests could arrive faster than they are answered. */
  private async letOthersRun(): Promise<void> {
    pauseReading(this.connection)
    await new Promise(setImmediate)
    resumeReading(this.connection)
  }

  remove(request: Msg): void {
    this.length--
    this.bytes -= getSize(request)
    if (this.length === 0) this.reportDropped()
  }

  reportDropped(): void {
    if (this.dropped === 0) return
    this.reporter.inform(`Dropped ${counted(this.dropped, 'request')} because the backlog was full`)
    this.dropped = 0
  }
}

/** The bytes of the subjects, the headers and the body. */
const getSize = (request: Msg): number => (request as Msg & {size(): number}).size()
