// Checks flags by what the clients send.
import {describe, expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {type Publication, startRecordingProxy} from '#support/proxies/record.ts'
import {bench, readBenchmark} from '#support/run/bench.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
await client.createStream('FULL')
await client.storeNumbers('full.a', 5000)

const ACKS = /^\$JS\.ACK\./
const PULLS = /\.MSG\.NEXT\./

async function record(line: string, subjects: RegExp, delay = 0) {
  const wire = await startRecordingProxy(server, subjects, delay)
  const {run, code} = await bench(nats, `${line} -s ${wire.url}`)
  expect(code).toBe(0)
  return {...wire, run}
}

const distinct = (published: Publication[], field: keyof Publication) =>
  new Set(published.map((one) => one[field])).size
const batchOf = ({body}: Publication) => JSON.parse(body.toString()).batch

describe.each(['consume', 'fetch'])('js %s', (kind) => {
  const line = `js ${kind} --stream FULL`

  test.each(['', '--acks all --batch 7', '--sleep 1ms --clients 2', '--batch 1'])(
    '--doubleack %s waits for each confirmation',
    async (flags) => {
      const wire = await record(`${line} --msgs 40 --doubleack ${flags}`, ACKS, 2)
      expect(wire).toMatchObject({maxInFlight: 1, run: {messages: 40}})
      expect(distinct(wire.published, 'reply')).toBe(40)
    },
  )

  test('--doubleack requests only what it confirms in half of the ack wait, and ends in time', async () => {
    await nats(`consumer add FULL short-${kind} --pull --wait 10s --defaults`)
    const flags = `--consumer short-${kind} --doubleack --duration 1s`
    const {published, run} = await record(`${line} ${flags}`, PULLS, 51)
    expect(Math.max(...published.map(batchOf))).toBeLessThanOrEqual(100)
    expect(run.backlog).toBe(5000 - run.messages)
  })

  test('--doubleack requests only what it confirms in --duration', async () => {
    const {published} = await record(`${line} --doubleack --duration 1s`, PULLS, 51)
    expect(Math.max(...published.map(batchOf))).toBeLessThanOrEqual(20)
  })

  test('--doubleack prints its result after Ctrl+C', async () => {
    const wire = await startRecordingProxy(server, ACKS, 20)
    const running = nats.start(`bench ${line} --msgs 5000 --doubleack --json -s ${wire.url}`)
    await until(() => wire.published.length > 3)
    running.kill('SIGINT')
    const {stdout, stderr, code} = await running.done
    expect(readBenchmark(stdout, stderr).run.messages).toBeGreaterThan(2)
    expect(code).toBe(130)
  })

  test('--batch 1 asks for few confirmations, but for the last one', async () => {
    const {published, run} = await record(`${line} --msgs 520 --batch 1`, ACKS)
    expect(distinct(published, 'subject')).toBe(520)
    expect(distinct(published, 'reply')).toBeLessThan(260)
    expect(published.at(-1)!.reply).toBeDefined()
    expect(run.backlog).toBe(5000 - 520)
  })

  test('repeats acknowledgements without a confirmation after a reconnect', async () => {
    await nats(`consumer add FULL cut-${kind} --pull --wait 1h --defaults`)
    let isCut = false
    const {url} = await startProxy(server, (socket, upstream) => {
      upstream.pipe(socket)
      splitOperations(socket, (operation, bytes) => {
        if (!isCut && /^PUB \$JS\.ACK\S+ 4$/.test(operation)) {
          isCut = true
          socket.destroy()
        }
        if (!socket.destroyed) upstream.write(bytes)
      })
    })
    const {run} = await bench(nats, `${line} --consumer cut-${kind} --msgs 200 --batch 1 -s ${url}`)
    expect(run).toMatchObject({reconnects: 1, messages: 200, backlog: 4800})
  })
})

describe('--sleep', () => {
  test.each(['pub held', 'pubsub held', 'js pub async held --create --stream HELD'])(
    'of %s sends all messages while the server is silent',
    async (kind) => {
      let published = 0
      const {url} = await startProxy(server, (socket, upstream) => {
        socket.pipe(upstream).pipe(socket)
        splitOperations(socket, (line) => {
          if (!/^PUB held .*128$/.test(line)) return
          if (++published === 1) upstream.unpipe(socket)
          if (published === 20) upstream.pipe(socket)
        })
      })
      const {run, code} = await bench(nats, `${kind} --sleep 10ms --msgs 20 -s ${url}`)
      expect({code, published, reconnects: run.reconnects}).toEqual({
        code: 0,
        published: 20,
        reconnects: 0,
      })
    },
  )

  test('of js pub async fills its window', async () => {
    const line = 'js pub async window --create --stream WINDOW --sleep 1us --batch 50 --msgs 100'
    expect((await record(line, /^window$/, 300)).maxInFlight).toBe(50)
  })

  test('of a synchronous kind begins after a slow answer', async () => {
    const {run, maxInFlight} = await record('kv put --sleep 200ms --msgs 4', /^\$KV/, 150)
    expect(maxInFlight).toBe(1)
    // A slow machine only adds time.
    expect(run.seconds).toBeGreaterThan(4 * 0.34)
  })
})

test('--multisubjectmax takes ten million subjects, and no more', async () => {
  const line = 'pub many --multisubject --multisubjectrandomize --msgs 20 --clients 10'
  const {published} = await record(`${line} --multisubjectmax 10000000`, /^many\.\d{8}$/)
  expect(distinct(published, 'subject')).toBe(20)
  await nats.fails(`bench ${line} --multisubjectmax 10000001`, 2, 'from 1 to 10000000')
})

describe.each(['js pubsub own --create --stream OWN', 'latency plain'])('%s', (kind) => {
  test('sends the messages that its flags describe', async () => {
    const flags = '--msgs 30 --clients 3 --size 500 --random-payload -H Tag:a --multisubject'
    const {published} = await record(`${kind} ${flags} --multisubjectmax 5`, /^(own|plain)\./)
    expect(published).toHaveLength(30)
    expect(distinct(published, 'connection')).toBe(3)
    expect(new Set(published.map(({subject}) => subject.split('.').at(-1))).size).toBe(5)
    for (const {headers, body} of published) {
      expect(headers).toContain('Tag: a')
      expect(body).toHaveLength(500)
      expect(body.includes(Buffer.alloc(50))).toBe(false)
    }
  })
})

test('js pubsub keeps to --batch on both sides, and gives each message an ID with --dedup', async () => {
  const line = 'js pubsub both --create --stream BOTH --rate 0 --msgs 60 --batch 6'
  const {published, maxInFlight} = await record(`${line} --dedup`, /^both$/, 10)
  expect({maxInFlight, ids: distinct(published, 'headers')}).toEqual({maxInFlight: 6, ids: 60})

  const {published: pulls} = await record(`${line} --subscribers 2`, PULLS)
  expect(Math.max(...pulls.map(batchOf))).toBe(6)
  expect(distinct(pulls, 'subject')).toBe(2)
})

test('object put sends chunks of --chunk-size, and object get reads --msgs objects', async () => {
  const line = 'object put --msgs 4 --clients 2 --size 3KiB --chunk-size 1KiB --random-payload'
  const {published} = await record(line, /^\$O\.benchobjects\.C\./)
  expect(published.map(({body}) => body.length)).toEqual(Array(12).fill(1024))
  expect(published.some(({body}) => body.includes(Buffer.alloc(50)))).toBe(false)
  expect([distinct(published, 'subject'), distinct(published, 'connection')]).toEqual([4, 2])

  const {published: reads} = await record('object get --msgs 3 --clients 3', /CREATE.*\.C\./)
  expect([reads.length, distinct(reads, 'connection')]).toEqual([3, 3])
})
