import type {NatsConnection} from '@nats-io/nats-core'
import {isConnected} from './internals.ts'
import {type Link, MIN_RATE, type Ping} from './link.ts'

const INTERVAL_MS = 250
/** The time in which the link was idle that adds up to a lost PING, in timeouts. */
const MAX_IDLE_TIMEOUTS = 6
/** After this time, a server disconnects a client whose PONGs are as late. */
const MAX_DELAY_MS = 240_000

/**
 * Disconnects from a server that does not answer a PING, so that nats.js reconnects. Every flush
 * sends a PING. It is lost if the server is silent. If only our direction is blocked, messages
 * still arrive: then it is lost if they are too few to have delayed the PONG for so long. The time
 * while this program does not read does not count.
 *
 * @returns a function to call after each PING
 */
export function watchPongs(link: Link, disconnect: () => void): () => void {
  const {timeout, peer} = link
  const interval = Math.min(INTERVAL_MS, Math.ceil(timeout / 4))
  let timer: NodeJS.Timeout | undefined
  /** The oldest unanswered PING, and the milliseconds since it is that. */
  let ping: Ping | undefined
  let waited = 0
  let idle = 0
  /** The milliseconds for which the received data may still keep the slowest link busy. */
  let busy = 0
  let received = 0
  let wasSilent = false

  const look = () => {
    const {oldestPing} = link
    if (!oldestPing || !peer.isConnected()) return stop()

    // Two looks in a row: data may be waiting to be read, and requests report their timeouts first.
    const isSilent = link.isSilent(oldestPing.sentAt)
    // If data has arrived between them, this program was busy, and the server was not silent.
    const isStuck = isSilent && wasSilent && link.received === received
    wasSilent = isSilent

    if (oldestPing !== ping) {
      ping = oldestPing
      waited = 0
      idle = 0
    }
    busy = Math.min(timeout, busy + (link.received - received) / MIN_RATE)
    received = link.received
    if (peer.isPaused()) return

    waited += interval
    idle += Math.max(0, interval - busy)
    busy = Math.max(0, busy - interval)

    const maxIdle = MAX_IDLE_TIMEOUTS * timeout + link.uploadTime
    if (isStuck || idle >= maxIdle || waited >= Math.max(maxIdle, MAX_DELAY_MS)) {
      stop()
      disconnect()
    }
  }

  const stop = () => {
    clearInterval(timer)
    timer = undefined
  }

  return () => {
    if (timer || !peer.isConnected()) return
    received = link.received
    wasSilent = false
    timer = setInterval(look, interval).unref()
  }
}

/**
 * Checks the server after an expected message did not arrive. `watchPongs` disconnects if it is
 * stuck.
 */
export function checkLiveness(nc: NatsConnection): void {
  if (isConnected(nc)) nc.flush().catch(() => {})
}
