import {setTimeout as sleep} from 'node:timers/promises'
import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

export type Publication = {
  subject: string
  reply?: string
  headers: string
  body: Buffer
  /** The number of its connection. */
  connection: number
}

/**
 * Starts a proxy that records what clients publish on some subjects.
 *
 * @param delay milliseconds by which everything from the server is late
 */
export async function startRecordingProxy(server: {port: number}, subjects: RegExp, delay = 0) {
  /** `maxInFlight` is the highest number of unanswered publications of one connection. */
  const wire = {published: [] as Publication[], maxInFlight: 0}
  let connections = 0

  const {url} = await startProxy(server, (client, upstream) => {
    const connection = connections++
    const unanswered = new Set<string>()
    client.setNoDelay().pipe(upstream.setNoDelay())

    splitOperations(client, (line, bytes) => {
      const [verb = '', subject = '', ...rest] = line.split(/ +/)
      if (!verb.endsWith('PUB') || !subjects.test(subject)) return
      const content = bytes.subarray(-2 - Number(rest.pop()), -2)
      const headerSize = verb === 'HPUB' ? Number(rest.pop()) : 0
      const headers = content.toString('utf8', 0, headerSize)
      const [reply] = rest
      wire.published.push({subject, reply, headers, body: content.subarray(headerSize), connection})
      if (reply) unanswered.add(reply)
      wire.maxInFlight = Math.max(wire.maxInFlight, unanswered.size)
    })

    let previous = Promise.resolve()
    splitOperations(upstream, (line, bytes) => {
      previous = Promise.all([previous, delay && sleep(delay)]).then(() => {
        unanswered.delete(line.split(' ')[1]!)
        client.write(bytes)
      })
    })
  })
  return Object.assign(wire, {url})
}
