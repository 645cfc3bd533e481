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
    let kept = Buffer.alloc(0)
    client.on('data', (data) => {
      kept = Buffer.concat([kept, data])
      for (;;) {
        const end = kept.indexOf('\r\n')
        if (end < 0) return

        const first = kept.toString('latin1', 0, end)
        const body = /^H?PUB .* (\d+)$/.exec(first)
        const size = end + 2 + (body ? Number(body[1]) + 2 : 0)
        if (kept.length < size) return

        if (!line.test(first) || ++seen !== n) upstream.write(kept.subarray(0, size))
        kept = kept.subarray(size)
      }
    })
    upstream.pipe(client)
  })
}
