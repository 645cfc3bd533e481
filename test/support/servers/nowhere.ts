import {connect, createServer} from 'node:net'

/**
 * The URL of a port that refuses connections. A connection of this process uses the port, so that
 * no other program can listen on it. It binds the port first: the system can give a port that is
 * only connected to another client too, which would then connect to itself.
 */
export const NOWHERE = await new Promise<string>((resolve, reject) => {
  const listener = createServer((socket) => socket.unref())
  listener.unref().listen(0, '127.0.0.1', () => {
    const {port} = listener.address() as {port: number}
    const holder = connect({port, host: '127.0.0.1', localAddress: '127.0.0.1'}, () =>
      resolve(`nats://127.0.0.1:${holder.localPort}`),
    )
    holder.unref().on('error', reject)
  })
})

/** A host name that is never looked up, because parts of host names have at most 63 characters. */
export const UNKNOWN_HOST = 'x'.repeat(64)

/** Changes the addresses in an example, so that none is looked up or is the user's own server. */
export const withoutRealAddresses = (example: string): string =>
  example.replace(/example\.(com|net)/g, UNKNOWN_HOST).replaceAll('nats://127.0.0.1:4222', NOWHERE)
