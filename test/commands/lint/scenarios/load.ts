import {createInbox, errors} from '@nats-io/nats-core'
import {atEnd} from '#support/lifetime.ts'
import {type Client, until} from '#support/servers/client.ts'

// Publishers and workers that run until they are stopped, or the test ends.

const TICK_MS = 100

function repeat(act: () => void): () => void {
  const timer = setInterval(act, TICK_MS)
  const stop = () => clearInterval(timer)
  atEnd(stop)
  return stop
}

/** Publishes this many messages per second. Returns a function that stops it. */
export const startPublisher = ({nc}: Client, subject: string, rate: number) =>
  repeat(() => {
    for (let i = 0; i < (rate * TICK_MS) / 1000; i++) nc.publish(subject, 'x')
  })

/** Acknowledges up to this many messages per second. Returns a function that stops it. */
export function startWorker({nc}: Client, stream: string, consumer: string, rate: number) {
  const reply = createInbox()
  const subscription = nc.subscribe(reply, {
    callback: (_, message) => void (message.reply && message.respond()),
  })

  const request = JSON.stringify({batch: (rate * TICK_MS) / 1000, expires: TICK_MS * 1e6})
  const stopPulling = repeat(() =>
    nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`, request, {reply}),
  )
  return async () => {
    stopPulling()
    // Otherwise, its last pull request would take the next message.
    await subscription.drain()
  }
}

/** Creates a consumer, and waits until the server of the client can reach it. */
export async function addConsumer(client: Client, stream: string, name: string, config = {}) {
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.${name}`, {
    stream_name: stream,
    config: {durable_name: name, ack_policy: 'explicit', ...config},
  })
  await waitForConsumer(client, stream, name)
}

/** In a cluster, the subscriptions of a leader can arrive after the response about its consumer. */
export const waitForConsumer = (client: Client, stream: string, name: string) =>
  until(() => isReachable(client, stream, name))

/** The leader answers an invalid pull request, and delivers nothing. */
async function isReachable({nc}: Client, stream: string, consumer: string): Promise<boolean> {
  try {
    await nc.request(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`, '{', {timeout: 60_000})
    return true
  } catch (error) {
    if (error instanceof errors.RequestError && error.isNoResponders()) return false
    throw error
  }
}

/** Rejects the next message until it has had its last delivery. */
export async function failMessage(client: Client, stream: string, consumer: string, times: number) {
  const {nc, api} = client
  const next = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`
  for (let i = 0; i < times; i++) {
    // The message keeps its subject, so it needs an inbox of its own.
    const {reply = ''} = await nc.request(next, '1', {timeout: 10_000, noMux: true})
    await nc.request(reply, '-NAK', {timeout: 10_000})
  }

  // Some servers give up on a message only when a client asks for the next one.
  const stop = startWorker(client, stream, consumer, 10)
  await until(async () => (await api(`CONSUMER.INFO.${stream}.${consumer}`)).num_ack_pending === 0)
  await stop()
}
