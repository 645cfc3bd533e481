// Sends a request again while no response arrives: every REPEAT_MS, and at once when the connection
// changes. Earlier attempts stay open, and the first response to any of them counts. So does the
// first error, unless its attempt was sent before the connection changed.

import type {Msg, NatsConnection} from '@nats-io/nats-core'
import {getTransport, isConnected} from '#core/wire/internals.ts'
import {ResponseWait} from '#core/wire/wait.ts'

export const REPEAT_MS = 1500
/** How often to look at the connection. A listener would cost every request more time. */
const CONNECTION_CHECK_MS = 100

/** The present connection to a server; undefined while there is none. */
const findTransport = (nc: NatsConnection) => (isConnected(nc) ? getTransport(nc) : undefined)

type Send = (timeout: number) => Promise<Msg>

/**
 * Repeats a request and returns the first response.
 *
 * @param send sends it with a timeout in milliseconds
 * @param isRequestLost is asked before an expensive request is repeated on the same connection
 */
export const sendRepeatedly = (
  connection: NatsConnection,
  send: Send,
  timeout: number,
  isRequestLost?: () => Promise<boolean>,
): Promise<Msg> => new RepeatedRequest(connection, send, isRequestLost).run(timeout)

class RepeatedRequest {
  private readonly connection: NatsConnection
  private readonly send: Send
  private readonly isRequestLost: (() => Promise<boolean>) | undefined
  private readonly response = Promise.withResolvers<Msg>()
  private cancelRepeat = () => {}
  private isOver = false
  private deadline = 0
  private lastSentAt = 0
  private transport: ReturnType<typeof findTransport>
  /** Counts the changes of `transport`. Attempts and timers of an earlier one are outdated. */
  private generation = 0

  constructor(connection: NatsConnection, send: Send, isRequestLost?: () => Promise<boolean>) {
    this.connection = connection
    this.send = send
    this.isRequestLost = isRequestLost
    this.transport = findTransport(connection)
  }

  async run(timeout: number): Promise<Msg> {
    this.deadline = performance.now() + timeout
    const timer = setInterval(() => this.checkConnection(), CONNECTION_CHECK_MS)
    try {
      // The first request is sent even without time left, because only its timeout ends the wait.
      this.attempt(timeout)
      return await this.response.promise
    } finally {
      this.isOver = true
      this.cancelRepeat()
      clearInterval(timer)
    }
  }

  private attempt(timeout: number): void {
    const {generation} = this
    this.lastSentAt = performance.now()
    this.send(timeout).then(this.response.resolve, (error) => {
      // If the connection has changed, an attempt for the new one replaces this one.
      this.checkConnection()
      if (generation === this.generation) this.response.reject(error)
    })
    this.scheduleRepeat(REPEAT_MS)
  }

  private scheduleRepeat(pause: number): void {
    const {generation, isRequestLost} = this
    this.cancelRepeat()
    // Unlike a timer, this does not count time in which the request or response waits behind other
    // data.
    this.cancelRepeat = new ResponseWait(this.connection).after(pause, async () => {
      const nextCheck = performance.now() + REPEAT_MS
      const shouldRepeat = !isRequestLost || (await isRequestLost())
      const timeLeft = this.deadline - performance.now()
      if (this.isOver || generation !== this.generation || timeLeft <= 0) return
      if (shouldRepeat) this.attempt(timeLeft)
      else this.scheduleRepeat(Math.max(0, nextCheck - performance.now()))
    })
  }

  /**
   * After a reconnect, the request is repeated at once, because other transfers may soon fill a
   * slow link. It is also sent when the connection is lost: that attempt's timeout ends the wait.
   */
  private checkConnection(): void {
    const transport = findTransport(this.connection)
    if (transport === this.transport || this.isOver) return

    // An attempt lasts longer than REPEAT_MS only behind other data, or if it is expensive. If its
    // connection is then lost, that extra time does not count towards the timeout.
    const now = performance.now()
    const extraTime = this.transport ? Math.max(0, now - this.lastSentAt - REPEAT_MS) : 0
    // Without time left, the last attempt ends the wait with its error.
    if (this.deadline + extraTime <= now) return

    this.deadline += extraTime
    this.transport = transport
    this.generation++
    this.attempt(this.deadline - now)
  }
}
