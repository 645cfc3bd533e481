import {startProxy} from './proxy.ts'

export type DisconnectingProxy = {
  url: string
  cuts(): number
  /** Closes no further connections. */
  open(): void
}

/**
 * Starts a proxy that closes a connection after `bytes` from the server, or with `up` from the
 * client. After `times` closed connections, it forwards all data.
 */
export async function startDisconnectingProxy(
  server: {port: number},
  {bytes = 0, times = 1, up = false}: {bytes?: number; times?: number; up?: boolean},
): Promise<DisconnectingProxy> {
  let cuts = 0
  let isOpen = false
  const {url} = await startProxy(server, (client, upstream) => {
    let passed = 0
    const [counted, other] = up ? [client, upstream] : [upstream, client]
    other.pipe(counted)
    counted.on('data', (data) => {
      passed += data.length
      if (passed < bytes || cuts >= times || isOpen) {
        other.write(data)
        return
      }
      cuts++
      client.destroy()
    })
  })

  return {
    url,
    cuts: () => cuts,
    open() {
      isOpen = true
    },
  }
}
