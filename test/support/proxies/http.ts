import {createServer} from 'node:http'
import {type AddressInfo, connect} from 'node:net'
import {atEnd} from '../lifetime.ts'

/**
 * Starts an HTTP proxy for CONNECT. It sends its response together with the first bytes of a server
 * that speaks first, as a fast network can.
 *
 * @param login `USER:PASSWORD`
 */
export async function startHttpProxy({login, isEager}: {login?: string; isEager?: boolean} = {}) {
  const asked: string[] = []
  const proxy = createServer().on('connect', ({url = '', headers}, client) => {
    const respond = (status: string) => Buffer.from(`HTTP/1.1 ${status}\r\n\r\n`)
    client.on('error', () => {})
    atEnd(() => client.destroy())
    if (login && headers['proxy-authorization'] !== `Basic ${btoa(login)}`) {
      client.end(respond('407 Proxy Authentication Required'))
      return
    }

    asked.push(url)
    const upstream = connect(Number(url.split(':')[1]), '127.0.0.1')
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
