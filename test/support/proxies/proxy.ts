import {connect, createServer, type Socket} from 'node:net'
import {atEnd} from '../lifetime.ts'

/**
 * Starts a proxy in front of a server until the end of the test. When one side closes its
 * connection, the other is closed too.
 *
 * @param relay passes data between the sockets of a new connection
 */
export async function startProxy(
  server: {port: number},
  relay: (client: Socket, upstream: Socket) => unknown,
): Promise<{url: string}> {
  const sockets = new Set<Socket>()
  const proxy = createServer(async (client) => {
    const upstream = connect(server.port, '127.0.0.1')
    for (const socket of [client, upstream]) {
      sockets.add(socket)
      socket
        .on('error', () => {})
        .on('close', () => {
          client.destroy()
          upstream.destroy()
          sockets.delete(socket)
        })
    }
    try {
      await relay(client, upstream)
    } catch (error) {
      // A relay that iterates over a socket fails when one side resets its connection.
      if (!client.destroyed) throw error
    }
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  atEnd(() => {
    for (const socket of sockets) socket.destroy()
    proxy.close()
  })
  return {url: `nats://127.0.0.1:${(proxy.address() as {port: number}).port}`}
}
