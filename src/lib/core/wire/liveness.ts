import type {NatsConnection, ProtocolHandler} from '@nats-io/nats-core/internal'
import {getProtocolHandler} from './internals.ts'
import type {Transport} from './transport.ts'

const INTERVAL_MS = 250
/** The pauses between data that add up to a lost PING, in timeouts. */
const MAX_PAUSES = 6

/**
 * Disconnects from a server that does not answer a PING, so that nats.js reconnects. Every flush
 * sends a PING. A server is stuck if, for `timeout` milliseconds, it sent nothing and accepted none
 * of the bytes that were written before the PING. Later bytes do not count, because the operating
 * system accepts them even if the server is stuck. Nor does the time while this program does not
 * read. If only our direction is blocked, heartbeats still arrive, so the pauses between them count.
 *
 * @returns a function to call after each PING
 */
export function watchPongs(handler: ProtocolHandler, timeout: number): () => void {
  let timer: NodeJS.Timeout | undefined
  /** The oldest unanswered PING, and the number of bytes written when it was found. */
  let ping: unknown
  let written = 0
  let progress = 0
  let progressAt = 0
  /** Milliseconds without progress since that PING. */
  let pauses = 0
  const interval = Math.min(INTERVAL_MS, Math.ceil(timeout / 4))

  const look = () => {
    const transport = handler.transport as Transport
    const {stream, socket, received} = transport
    if (handler.pongs.length === 0 || !handler.connected) return stop()

    const sent = (socket?.bytesWritten ?? 0) - (socket?.writableLength ?? 0)
    if (handler.pongs[0] !== ping) {
      ping = handler.pongs[0]
      written = socket?.bytesWritten ?? 0
      pauses = 0
    }

    const now = performance.now()
    const current = received + Math.min(sent, written)
    if (current !== progress || stream?.isPaused()) {
      progress = current
      progressAt = now
      return
    }

    pauses += interval
    if (now - progressAt >= timeout || pauses >= MAX_PAUSES * timeout) {
      stop()
      handler.dispatchStatus({type: 'staleConnection'})
      transport.disconnect()
    }
  }

  const stop = () => {
    clearInterval(timer)
    timer = undefined
  }

  return () => {
    if (timer || !handler.connected) return
    progress = 0
    progressAt = performance.now()
    timer = setInterval(look, interval).unref()
  }
}

/**
 * Checks the server after an expected message did not arrive. `watchPongs` disconnects if it is
 * stuck.
 */
export function checkLiveness(nc: NatsConnection): void {
  if (getProtocolHandler(nc).connected) nc.flush().catch(() => {})
}
