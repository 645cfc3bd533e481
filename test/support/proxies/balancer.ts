import {connect, createServer, type Socket} from 'node:net'
import {atEnd} from '../lifetime.ts'

export type Balancer = {
  url: string
  address: string
  /** The server for new connections. `closed` ends them at once, and `silent` never answers. */
  target: {port: number} | 'closed' | 'silent'
  /** The number of connections so far. */
  count: number
  /** Closes the open connections. */
  cut(): void
}

/** Starts a load balancer whose server can be replaced while a command runs. */
export async function startBalancer(target: Balancer['target']): Promise<Balancer> {
  const sockets = new Set<Socket>()
  const listener = createServer((client) => {
    const {target} = balancer
    balancer.count++
    sockets.add(client.on('error', () => {}))
    if (target === 'closed') client.destroy()
    if (typeof target === 'string') return

    const upstream = connect(target.port, '127.0.0.1').on('error', () => client.end())
    client.on('close', () => upstream.destroy())
    client.pipe(upstream).pipe(client)
  })
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve))

  const address = `127.0.0.1:${(listener.address() as {port: number}).port}`
  const cut = () => {
    for (const socket of sockets) socket.destroy()
    sockets.clear()
  }
  const balancer: Balancer = {url: `nats://${address}`, address, target, count: 0, cut}
  atEnd(() => {
    cut()
    listener.close()
  })
  return balancer
}
