import {createServer} from 'node:http'
import {type AddressInfo, connect} from 'node:net'
import {atEnd} from '../lifetime.ts'

type Options = {
  /** `USER:PASSWORD` */
  login?: string
  isEager?: boolean
  /** The statuses that come before each response. */
  interim?: string[]
  /** The status for a wrong login. */
  refusal?: string
  /** All tunnels lead to this port. */
  port?: number
}

/**
 * Starts an HTTP proxy for CONNECT. It sends its response together with the first bytes of a server
 * that speaks first, as a fast network can.
 */
export async function startHttpProxy({
  login,
  isEager,
  interim = [],
  refusal = '407 Proxy Authentication Required',
  port,
}: Options = {}) {
  const asked: string[] = []
  const proxy = createServer().on('connect', ({url = '', headers}, client) => {
    const respond = (status: string) => Buffer.from(`HTTP/1.1 ${status}\r\n\r\n`)
    client.on('error', () => {})
    atEnd(() => client.destroy())
    for (const status of interim) client.write(respond(status))
    if (login && headers['proxy-authorization'] !== `Basic ${btoa(login)}`) {
      client.end(respond(refusal))
      return
    }

    asked.push(url)
    const upstream = connect(port ?? Number(url.split(':')[1]), '127.0.0.1')
    upstream.on('error', () => client.end(respond('502 Bad Gateway')))
    client.on('close', () => upstream.destroy())
    upstream.once(isEager ? 'data' : 'connect', (first: Buffer = Buffer.alloc(0)) => {
      client.write(Buffer.concat([respond('200 OK'), first]))
      client.pipe(upstream).pipe(client)
    })
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  atEnd(() => proxy.close())
  return {address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, asked}
}
