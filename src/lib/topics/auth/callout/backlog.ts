import type {NatsConnection} from '@nats-io/nats-core'
import type {OpenedRequest} from './request.ts'

const PING_INTERVAL_MS = 250

/**
 * Finds the requests that expired on their way to the service, because it was busy, suspended or
 * cut off. The time in a request is not enough: if the clock of the server were a few seconds
 * behind ours, nobody could log in. So the connection has to confirm that the request can be so
 * old. The server sends in order: a request that arrives after a PONG is newer than its PING.
 */
export class Backlog {
  /**
   * When the last PING that got its PONG was sent, as a value of `performance.now()`. It starts as
   * the time of `follow`. From a failed PING until the next PONG it is undefined, and no request
   * counts as expired.
   */
  private lastAnsweredPingAt: number | undefined

  follow(connection: NatsConnection): void {
    const ping = () => {
      const sent = performance.now()
      connection.flush().then(
        () => (this.lastAnsweredPingAt = sent),
        // The next connection begins without a backlog.
        () => (this.lastAnsweredPingAt = undefined),
      )
    }

    this.lastAnsweredPingAt = performance.now()
    const timer = setInterval(ping, PING_INTERVAL_MS).unref()
    void connection.closed().then(() => clearInterval(timer))
  }

  /** To be called as soon as the request arrives. */
  hasExpired({expires, lifetime}: OpenedRequest): boolean {
    const maxAge =
      this.lastAnsweredPingAt === undefined
        ? 0
        : (performance.now() - this.lastAnsweredPingAt) / 1000
    return maxAge > lifetime && Math.floor(Date.now() / 1000) > expires
  }
}
