import type {Nats} from '../run/cli.ts'
import {splitOperations} from './operations.ts'
import {startProxy} from './proxy.ts'

/**
 * Runs a command, and kills it instead of passing on one of its messages.
 *
 * @param url of the server, with the login
 * @param at the number of that message, from 1, among those that match `pattern`
 * @returns whether it got so far
 */
export const killAt = async (nats: Nats, url: string, line: string, at: number, pattern?: RegExp) =>
  (await signalAt('SIGKILL', nats, url, line, at, pattern)).isReached

/** Like `killAt`, with any signal. The server gets nothing more from the command. */
export async function signalAt(
  signal: NodeJS.Signals,
  nats: Nats,
  url: string,
  line: string,
  at: number,
  pattern = /^H?PUB/,
) {
  const target = new URL(url)
  let seen = 0
  let flushed = Promise.resolve()
  const proxy = await startProxy({port: Number(target.port)}, (client, upstream) => {
    flushed = new Promise((resolve) => upstream.on('close', resolve))
    splitOperations(client, (first, bytes) => {
      if (pattern.test(first) && ++seen === at) running.kill(signal)
      if (seen < at) upstream.write(bytes)
    })
    upstream.pipe(client)
  })

  const through = new URL(url)
  through.port = new URL(proxy.url).port
  const running = nats.start(line, {alone: true, env: {NATS_URL: through.href}})
  const result = await running.done
  await flushed
  return {...result, isReached: seen >= at}
}
