import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/**
 * Starts a proxy that changes the first operation of the server that contains `text`.
 *
 * @param replacement of the same length; without it, the operation is dropped
 */
export function startRewritingProxy(server: {port: number}, text: string, replacement?: string) {
  let isDone = false
  return startProxy(server, (client, upstream) => {
    client.pipe(upstream)
    splitOperations(upstream, (_, bytes) => {
      if (isDone || !bytes.includes(text)) return void client.write(bytes)
      isDone = true
      if (replacement) client.write(bytes.toString().replace(text, replacement))
    })
  })
}
