import type {Msg, NatsConnection} from '@nats-io/nats-core'
import {getTransport, isConnected} from '#core/wire/internals.ts'
import {ResponseWait} from '#core/wire/wait.ts'

export const REPEAT_MS = 1500
/** How often to look at the connection. A listener would cost every request more time. */
const CONNECTION_CHECK_MS = 100

/** The present connection to a server; undefined while there is none. */
const findTransport = (nc: NatsConnection) => (isConnected(nc) ? getTransport(nc) : undefined)

/**
 * Repeats a request and returns the first response. If the connection is lost, the time that it has
 * waited behind other data does not count. After a reconnect it is repeated at once, because other
 * transfers may fill a slow link for longer than the timeout.
 *
 * @param send sends it with a timeout in milliseconds
 * @param isRequestLost decides whether an expensive request is repeated on the same connection
 */
export async function sendRepeatedly(
  connection: NatsConnection,
  send: (timeout: number) => Promise<Msg>,
  timeout: number,
  isRequestLost?: () => Promise<boolean>,
): Promise<Msg> {
  let sentAt = performance.now()
  let end = sentAt + timeout
  let transport = findTransport(connection)
  let changes = 0
  let cancelRepeat = () => {}
  let isOver = false
  let timer: NodeJS.Timeout | undefined

  try {
    return await new Promise((resolve, reject) => {
      const attempt = (limit: number) => {
        const used = changes
        sentAt = performance.now()
        send(limit).then(resolve, (error) => {
          checkConnection()
          // Otherwise an attempt for the new connection has replaced this one.
          if (used === changes) reject(error)
        })

        scheduleRepeat()
      }

      const scheduleRepeat = (pause = REPEAT_MS) => {
        const used = changes
        cancelRepeat()
        cancelRepeat = new ResponseWait(connection).after(pause, async () => {
          const nextCheck = performance.now() + REPEAT_MS
          const repeats = !isRequestLost || (await isRequestLost())
          const left = end - performance.now()
          if (isOver || used !== changes || left <= 0) return
          if (repeats) attempt(left)
          else scheduleRepeat(Math.max(0, nextCheck - performance.now()))
        })
      }

      const checkConnection = () => {
        const current = findTransport(connection)
        if (current === transport || isOver) return

        // Only other data or an expensive request makes an attempt last longer than REPEAT_MS.
        const now = performance.now()
        const delayed = transport ? Math.max(0, now - sentAt - REPEAT_MS) : 0
        if (end + delayed <= now) return
        end += delayed
        transport = current
        changes++
        attempt(end - now)
      }

      timer = setInterval(checkConnection, CONNECTION_CHECK_MS)
      // The first request is sent even without time left, because only its timeout ends the wait.
      attempt(timeout)
    })
  } finally {
    isOver = true
    cancelRepeat()
    clearInterval(timer)
  }
}
