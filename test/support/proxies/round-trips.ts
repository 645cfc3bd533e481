import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/** A pause after which the client is taken to wait for the server. It is not part of any result. */
const QUIET_MS = 60
/** Some requests are never answered, such as those that are not permitted. */
const UNANSWERED_MS = 1000

/**
 * Starts a proxy that holds the data of the server until it has answered all requests and the
 * client sends no more, as a long distance would. Each time is one round trip; the first is the
 * login. `requests` has the subjects of the requests of each.
 */
export async function startCountingProxy(server: {port: number}) {
  const requests: string[][] = []
  const {url} = await startProxy(server, (client, upstream) => {
    const unanswered = new Set<string>()
    const held: Buffer[] = []
    let current: string[] | undefined
    let timer: NodeJS.Timeout | undefined

    const release = () => {
      if (held.length === 0) return
      if (current) requests.push(current)
      current = undefined
      unanswered.clear()
      client.write(Buffer.concat(held.splice(0)))
    }
    const postpone = () => {
      clearTimeout(timer)
      timer = setTimeout(release, unanswered.size > 0 ? UNANSWERED_MS : QUIET_MS)
    }

    client.setNoDelay().on('close', () => clearTimeout(timer))
    client.pipe(upstream.setNoDelay())
    splitOperations(client, (line) => {
      current ??= []
      const [, subject, reply] = /^PUB (\S+) (\S+) \d+$/.exec(line) ?? []
      if (subject && reply) {
        current.push(subject)
        unanswered.add(reply)
      }
      postpone()
    })
    splitOperations(upstream, (line, bytes) => {
      unanswered.delete(line.split(' ')[1] ?? '')
      held.push(bytes)
      postpone()
    })
  })
  return {url, requests}
}
