import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/**
 * Starts a proxy that drops one message of a client: the n-th, from 1, whose protocol line matches
 * `line`.
 */
export async function startDroppingProxy(
  server: {port: number},
  line: RegExp,
  n: number,
): Promise<{url: string}> {
  let seen = 0
  return startProxy(server, (client, upstream) => {
    splitOperations(client, (first, bytes) => {
      if (!line.test(first) || ++seen !== n) upstream.write(bytes)
    })
    upstream.pipe(client)
  })
}
