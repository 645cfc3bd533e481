import type {Socket} from 'node:net'
import type {Running} from '../run/running.ts'
import {startProxy} from './proxy.ts'

export type HoldingProxy = {
  url: string
  /** Resolves when the clients have sent the allowed bytes. Rejects if the command ends before. */
  filledBy(running: Running): Promise<void>
  /** Forwards the data that was held back, and all further data. */
  open(): void
}

/**
 * Starts a proxy that forwards this many bytes from clients, and holds back the rest until `open`
 * is called.
 */
export async function startHoldingProxy(
  server: {port: number},
  bytes: number,
): Promise<HoldingProxy> {
  let passed = 0
  let isOpen = false
  let fill = () => {}
  const full = new Promise<void>((resolve) => {
    fill = resolve
  })
  const clients = new Set<Socket>()

  const {url} = await startProxy(server, (client, upstream) => {
    clients.add(client)
    client.on('close', () => clients.delete(client))
    client.on('data', (data) => {
      passed += data.length
      upstream.write(data)
      if (passed < bytes || isOpen) return
      client.pause()
      fill()
    })
    upstream.on('data', (data) => client.write(data))
  })

  return {
    url,
    filledBy: (running) =>
      Promise.race([
        full,
        running.done.then(({code, stderr}) => {
          throw new Error(`it ended with ${code} before the dam was full:\n${stderr}`)
        }),
      ]),
    open() {
      isOpen = true
      for (const client of clients) client.resume()
    },
  }
}
