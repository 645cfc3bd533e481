import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

type Rewrite = (text: string) => string

/**
 * Starts a proxy that makes a server look like another version. `requests` has what clients sent.
 *
 * @param toClient changes a message; the length of its headers must stay the same
 */
export async function startVersionProxy(
  server: {port: number},
  version: string,
  toClient: Rewrite = (text) => text,
  toServer: Rewrite = (text) => text,
) {
  const requests: string[] = []
  const setVersion: Rewrite = (text) =>
    text.replace(/"(version|_nats\.ver)":"[^"]+"/g, `"$1":"${version}"`)

  const {url} = await startProxy(server, (client, upstream) => {
    splitOperations(client, (line, bytes) => {
      requests.push(bytes.toString())
      upstream.write(rewriteMessage(line, bytes, toServer))
    })
    splitOperations(upstream, (line, bytes) => {
      const rewrite: Rewrite = (text) => toClient(text.startsWith('{') ? setVersion(text) : text)
      client.write(
        line.startsWith('INFO')
          ? setVersion(bytes.toString())
          : rewriteMessage(line, bytes, rewrite),
      )
    })
  })
  return {url, requests}
}

function rewriteMessage(line: string, bytes: Buffer, rewrite: Rewrite): Buffer {
  if (!/^H?(PUB|MSG) /.test(line)) return bytes
  const body = rewrite(bytes.toString('latin1', bytes.indexOf('\n') + 1, bytes.length - 2))
  return Buffer.from(`${line.replace(/\d+$/, String(body.length))}\r\n${body}\r\n`, 'latin1')
}
