import {setTimeout as sleep} from 'node:timers/promises'
import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/** For an operation of the server that arrives now: the time at which it is passed on. */
export type Schedule = (line: string, now: number) => number

/** Starts a proxy that passes on each operation of the server in order, and never before its time. */
export function startDelayingProxy(server: {port: number}, schedule: Schedule) {
  return startProxy(server, (client, upstream) => {
    client.setNoDelay().pipe(upstream.setNoDelay())

    let previous = Promise.resolve()
    splitOperations(upstream, (line, bytes) => {
      const time = schedule(line, performance.now())
      previous = previous.then(async () => {
        while (performance.now() < time) await sleep(Math.max(0, time - performance.now()))
        client.write(bytes)
      })
    })
  })
}
