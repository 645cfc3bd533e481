import type {Socket} from 'node:net'
import {startProxy} from '../proxies/proxy.ts'
import {
  freePorts,
  startServer,
  type TestServer,
  waitForMessages,
  waitForPlacement,
} from './server.ts'

const SIZE = 3
const SYSTEM_ROUTE = '"route_account":"$SYS"'

/**
 * Starts a JetStream cluster in which the routes for accounts are slower than that of the system
 * account, as under load. Responses of the JetStream API then arrive before the subscriptions of
 * what it has created. The tag of each server is its index.
 */
export async function startClusterWithSlowRoutes(
  delayMs: number,
  config: string,
): Promise<TestServer[]> {
  const ports = await freePorts(SIZE)
  const relay = (from: Socket, to: Socket) => delayAccountRoute(from, to, delayMs)
  const proxies = await Promise.all(ports.map((port) => startProxy({port}, relay)))
  const routes = proxies.map(({url}) => url)

  const servers: TestServer[] = []
  for (const [index, port] of ports.entries()) {
    const args = [
      ...['--cluster_name', `slow-${process.pid}`],
      ...['--cluster', `nats://127.0.0.1:${port}`],
      ...['--cluster_advertise', new URL(routes[index]!).host],
      ...['--routes', routes.join(',')],
    ]
    const tags = `server_tags: ["${index}"]`
    servers.push(await startServer({jetstream: true, args, config: `${tags}\n${config}`}))
  }

  await waitForPlacement(servers[0]!.url, SIZE)
  await waitForMessages(servers[0]!, servers[1]!)
  return servers
}

function delayAccountRoute(first: Socket, second: Socket, delayMs: number): void {
  let isSystem = false
  const forward = (from: Socket, to: Socket) => {
    let previous = Promise.resolve()
    from.setNoDelay().on('data', (data) => {
      isSystem ||= data.includes(SYSTEM_ROUTE)
      const due = isSystem ? undefined : new Promise((resolve) => setTimeout(resolve, delayMs))
      previous = Promise.all([previous, due]).then(() => void to.write(data))
    })
  }

  forward(first, second)
  forward(second, first)
}
