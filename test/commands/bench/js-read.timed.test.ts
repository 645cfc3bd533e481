import {describe, expect, test} from 'vitest'
import {bench} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
const BODY = 'x'.repeat(100)

/** Creates a stream whose messages alternate between the subjects NAME.a and NAME.b. */
async function createFilled(name: string, messages: number, config: object = {}): Promise<void> {
  await client.createStream(name, {storage: 'memory', allow_direct: true, ...config})
  await client.store(
    Array.from({length: messages}, (_, i) => ({
      subject: `${name.toLowerCase()}.${i % 2 ? 'b' : 'a'}`,
      body: BODY,
    })),
  )
}
await createFilled('READ', 500)

describe.each(['consume', 'fetch'])('js %s', (kind) => {
  test('an existing consumer continues and is kept; unneeded messages are redelivered', async () => {
    const name = `OWN-${kind}`
    const create = `CONSUMER.CREATE.READ.${name}`
    await client.api(create, {
      stream_name: 'READ',
      config: {durable_name: name, name, ack_policy: 'explicit'},
    })

    const pull = `js ${kind} --stream READ --consumer ${name}`
    const words = `${pull} --msgs 200`
    expect((await bench(nats, words)).run.messages).toBe(200)
    expect((await bench(nats, words)).run.messages).toBe(200)

    const info = await client.api(`CONSUMER.INFO.READ.${name}`)
    expect(info).toMatchObject({ack_floor: {stream_seq: 400}, num_ack_pending: 0, num_pending: 100})

    // The time ends while messages are being processed. The next benchmark receives the others at
    // once.
    await bench(nats, `${pull} --msgs 100 --duration 30ms --sleep 20ms`)
    const rest = await bench(nats, `${pull} --duration 1s`)
    const after = await client.api(`CONSUMER.INFO.READ.${name}`)
    expect(after).toMatchObject({ack_floor: {stream_seq: 500}, num_ack_pending: 0, num_pending: 0})
    expect(rest.run.redelivered).toBeGreaterThan(0)
    await client.api(`CONSUMER.DELETE.READ.${name}`)
  })
})

test.each(['ordered', 'consume', 'fetch'])(
  'js %s: ends after the idle timeout if messages are missing',
  async (kind) => {
    const {result, run, code, stderr} = await bench(
      nats,
      `js ${kind} --stream READ --msgs 1000 --idle-timeout 1s`,
    )
    expect({code, incomplete: result.incomplete}).toEqual({code: 6, incomplete: true})
    expect(run.messages).toBe(500)
    expect(stderr).toContain('nothing happened for 1s after 500 of 1,000 messages')
  },
)

describe.each(['sync', 'batch'])('js get %s', (kind) => {
  test('restarts at the end of the stream with --duration', async () => {
    const name = `ROUND-${kind}`
    await createFilled(name, 5)
    const {run, code} = await bench(
      nats,
      `js get ${kind} --stream ${name} --duration 1s --clients 2`,
    )
    expect(code).toBe(0)
    expect(run).toMatchObject({errors: 0, retries: 0})
    expect(run.messages).toBeGreaterThan(2 * 5)
  })
})
