import {decodeClaims} from '../fixtures/auth-store.ts'
import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/**
 * Starts a proxy with which any server refuses outdated account JWTs, as 2.15.4 does. It knows only
 * the versions that have passed through it.
 */
export function startStrictResolver(server: {port: number; name: string}) {
  const versions = new Map<string, {time: number; isDeleted: boolean}>()

  function findRefusal(subject: string, jwt: string): string | undefined {
    const {sub, iat: time, nats} = decodeClaims(jwt)
    const isDeleted = subject.endsWith('DELETE')
    const key = isDeleted ? nats.accounts[0] : sub
    const known = versions.get(key)
    if (known?.isDeleted && time <= known.time) return 'jwt was deleted, it must be re-issued'
    if (known && time < known.time) return 'jwt is older than the stored jwt, it must be re-issued'
    versions.set(key, {time, isDeleted})
    return undefined
  }

  return startProxy(server, (client, upstream) => {
    upstream.pipe(client)
    splitOperations(client, (line, bytes) => {
      const [, subject, reply] = /^PUB (\S+\.CLAIMS\.(?:UPDATE|DELETE)) (\S+) /.exec(line) ?? []
      const description = subject && findRefusal(subject, bytes.toString().split('\r\n')[1]!)
      if (!description) return void upstream.write(bytes)

      // The server echoes this to the client.
      const refusal = JSON.stringify({server: {name: server.name}, error: {description}})
      upstream.write(`PUB ${reply} ${refusal.length}\r\n${refusal}\r\n`)
    })
  })
}
