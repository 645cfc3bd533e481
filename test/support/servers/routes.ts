import {
  type ConnectionOptions,
  connect,
  createInbox,
  type NatsConnection,
} from '@nats-io/transport-node'
import {runningServers} from './running.ts'
import {until} from './until.ts'

/**
 * Waits until each running server of a cluster knows the subscriptions that the others have now. A
 * route keeps the order within an account, so a later message from each server proves it.
 */
export async function waitForRoutes(
  {info}: NatsConnection,
  login: ConnectionOptions,
): Promise<void> {
  const ports = (info?.connect_urls ?? []).map((address) => Number(address.split(':').at(-1)))
  const running = [...new Set(ports)].filter((port) => runningServers.has(port))
  const connections = await Promise.all(
    running.map((port) => connect({...login, servers: `127.0.0.1:${port}`, reconnect: false})),
  )

  const subject = createInbox()
  const pairs = new Set<string>()
  for (const [to, nc] of connections.entries()) {
    nc.subscribe(subject, {callback: (_, from) => void pairs.add(`${from.string()} ${to}`)})
  }

  try {
    await until(async () => {
      for (const [from, nc] of connections.entries()) nc.publish(subject, String(from))
      await Promise.all(connections.map((nc) => nc.flush()))
      return pairs.size === connections.length ** 2
    })
  } finally {
    await Promise.all(connections.map((nc) => nc.close()))
  }
}
