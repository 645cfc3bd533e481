import type {Socket} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import {deferred} from '@nats-io/nats-core'
import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

export type Stall = {
  /** The stall begins before operation number `at` of those whose first line matches. */
  pattern: RegExp
  at: number
  /** Without it, the stall never ends. */
  ms?: number
}

/** Starts a proxy whose connections all stand still once, in both directions. It loses nothing. */
export async function startStallingProxy(server: {port: number}, {pattern, at, ms}: Stall) {
  const stalled = deferred<void>()
  let matches = 0
  let open: Promise<unknown> = Promise.resolve()

  const carry = (from: Socket, to: Socket) =>
    splitOperations(from.setNoDelay(), (line, bytes) => {
      if (pattern.test(line) && ++matches === at) {
        open = ms === undefined ? new Promise(() => {}) : sleep(ms)
        stalled.resolve()
      }
      void open.then(() => to.write(bytes))
    })

  const {url} = await startProxy(server, (client, upstream) => {
    carry(client, upstream)
    carry(upstream, client)
  })
  return {url, stalled, hasStalled: () => matches >= at}
}
