import type {Socket} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import {startProxy} from './proxy.ts'

/** A link passes on data in this many pieces per second. */
const PIECES = 20

/** Starts a proxy that carries this many bytes per second in each direction, and loses nothing. */
export function startSlowProxy(server: {port: number}, bytesPerSecond: number) {
  const size = Math.ceil(bytesPerSecond / PIECES)
  const carry = async (from: Socket, to: Socket) => {
    let due = 0
    for await (const data of from.setNoDelay()) {
      for (let at = 0; at < data.length; at += size) {
        const piece = data.subarray(at, at + size)
        due = Math.max(due, performance.now() - 100) + (1000 * piece.length) / bytesPerSecond
        const left = due - performance.now()
        if (left > 0) await sleep(left)
        to.write(piece)
      }
    }
  }

  return startProxy(server, (client, upstream) => {
    carry(client, upstream).catch(() => {})
    carry(upstream, client).catch(() => {})
  })
}
