// The scenarios of the other tests of `consumer watch`, with workers that began before the watch.
import {setTimeout as sleep} from 'node:timers/promises'
import type {Msg} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {countDeliveries, startWatch, startWorker} from '#support/fixtures/workers.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const SECOND = 1e9
const SHORT = {ack_wait: SECOND / 2}

const after =
  (ms: number, answer = '+ACK') =>
  async (message: Msg) => {
    await sleep(ms)
    message.respond(answer)
  }

async function reportProgress(message: Msg) {
  for (let i = 0; i < 20; i++) await after(200, '+WPI')(message)
  message.respond()
}

const SCENARIOS: [
  stream: string,
  config: object,
  handle: (message: Msg) => unknown,
  cause?: string,
][] = [
  ['HEALTHY', {ack_wait: 3 * SECOND}, after(50)],
  ['PROGRESS', {ack_wait: 3 * SECOND}, reportProgress],
  ['TERMINATES', {ack_wait: 3 * SECOND}, after(50, '+TERM')],
  [
    'ALL',
    {ack_policy: 'all', ack_wait: 3 * SECOND},
    (one) => after(20, /9$/.test(one.string()) ? '' : '?')(one),
  ],
  ['NONE', {ack_policy: 'none'}, () => sleep(50)],
  ['SLOW', SHORT, after(1200), 'late'],
  ['BACKOFF', {backoff: [SECOND / 2, 60 * SECOND], max_deliver: 5}, after(1200), 'late'],
  ['REJECTS', {ack_wait: 3 * SECOND}, after(50, '-NAK'), 'rejected'],
  ['FORGETS', SHORT, () => sleep(50), 'unanswered'],
  ['LIMITED', {...SHORT, max_deliver: 1}, () => sleep(50), 'unanswered'],
  ['CRASHES', SHORT, (one) => (countDeliveries(one) > 1 ? one.respond() : sleep(50)), 'unanswered'],
]

describe.each(['2.10', 'newest'] as const)('with the %s server', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})

  test.each(SCENARIOS)('a late watch of %s', async (stream, config, handle, cause = undefined) => {
    const client = await connectTo(url)
    await client.createStream(stream)
    await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
      stream_name: stream,
      config: {durable_name: 'C', ack_policy: 'explicit', ...config},
    })
    await client.storeNumbers(`${stream.toLowerCase()}.x`, 3000)
    startWorker(client, stream, handle)
    await until(
      async () => (await client.api(`CONSUMER.INFO.${stream}.C`)).delivered.consumer_seq > 1,
    )

    const watch = await startWatch(nats, stream)
    await watch.snapshots(cause === 'late' || cause === 'unanswered' ? 30 : 8)
    const {causes, advice, unexplained, not_visible} = await watch.stop()
    expect({causes, unexplained, not_visible}).toEqual({causes: cause ? [cause] : []})
    if (cause === 'unanswered') {
      expect(advice[0].evidence).toMatch(/#\d/)
      expect(advice[0].action).toMatch(/may still be working.* Watch for \d+m/)
    }
  })
})

describe('answers for another consumer of the same name', () => {
  async function start(config?: string) {
    const {nats, url} = await startServer({jetstream: true, config})
    const client = await connectTo(url)
    await client.createStream('S')
    await nats('consumer add S C --pull --wait 3s --defaults')
    return {nats, client, watch: await startWatch(nats, 'S')}
  }

  test('are ignored if they name another domain or account', async () => {
    const {client, watch} = await start('feature_flags {js_ack_fc_v2: true}')
    startWorker(client, 'S', (message) => {
      const tokens = message.reply!.split('.')
      for (const at of [2, 3]) client.nc.publish(tokens.with(at, 'other').join('.'), '-NAK')
      message.respond()
    })
    await client.storeNumbers('s.x', 3)
    await watch.seen('ack', 3)
    expect(await watch.stop()).toMatchObject({deliveries: 3, acknowledged: 3, rejected: 0})
  })

  test('give no cause if they name neither', async () => {
    const {client, watch} = await start()
    await client.publish({subject: '$JS.ACK.S.C.2.7.9.1.0', data: '-NAK'})
    await watch.snapshots(4)
    expect(await watch.stop()).toMatchObject({
      causes: [],
      not_visible: expect.stringContaining('another domain'),
    })
  })
})
