import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Benchmark, bench, readBenchmark} from '#support/run/bench.ts'
import type {Running} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
let streams = 0

/** A new stream name, and the command line that creates it. */
function plan(flags: string) {
  const stream = `P${++streams}`
  return {stream, words: `js pubsub ${stream} --create --stream ${stream} ${flags}`}
}

async function resultOf(running: Running): Promise<Benchmark> {
  const {stdout, stderr, code} = await running.done
  return {...readBenchmark(stdout, stderr), code}
}

const lastSequence = (from: Client, stream: string): Promise<number> =>
  from.api(`STREAM.INFO.${stream}`).then(
    ({state}) => state.last_seq,
    () => 0,
  )

const listConsumers = async (from: Client, stream: string): Promise<string[]> =>
  (await from.api(`CONSUMER.NAMES.${stream}`)).consumers

/**
 * Pauses the first consumer of a running benchmark after its first deliveries, until the stream has
 * 100 more messages.
 *
 * @returns the last sequence that it has delivered
 */
async function holdBack(from: Client, stream: string) {
  await until(async () => (await lastSequence(from, stream)) > 10)
  const [name] = await listConsumers(from, stream)
  const consumer = `${stream}.${name}`
  const lastDelivered = async (): Promise<number> =>
    (await from.api(`CONSUMER.INFO.${consumer}`)).delivered.stream_seq

  await until(async () => (await lastDelivered()) > 0)
  await from.api(`CONSUMER.PAUSE.${consumer}`, {pause_until: '2100-01-01T00:00:00Z'})

  const paused = await lastSequence(from, stream)
  await until(async () => (await lastSequence(from, stream)) > paused + 100)
  const delivered = await lastDelivered()
  return {delivered, resume: () => from.api(`CONSUMER.PAUSE.${consumer}`, {})}
}

describe('reports no loss', () => {
  test.each([
    ['--msgs 300', 300, 300],
    ['--duration 300ms --warmup 100ms --repeat 2 --dedup --multisubject', undefined, undefined],
    ['--rate 0 --msgs 20000 --clients 3 --subscribers 2', 20_000, 40_000],
  ])('with %s', async (flags, acknowledged, messages) => {
    const {stream, words} = plan(flags)
    const {result, code} = await bench(nats, words)
    expect({code, measured: result.loss_measured}).toEqual({code: 0, measured: true})
    for (const run of result.runs) {
      expect(run).toMatchObject({lost: 0, duplicates: 0, redelivered: 0})
      expect(run.delivery).toMatchObject({conclusive: true, out_of_order: 0, lost_sequences: []})
      expect(run.delivery?.acknowledged).toBe(acknowledged ?? run.publishers?.messages)
      expect(run.latency?.count).toBe(messages ?? run.messages)
    }
    expect(await listConsumers(client, stream)).toEqual([])
  })

  test.each([
    ['a subject transform', {subject_transform: {src: '>', dest: 'moved.>'}}, 0],
    ['interest retention', {retention: 'interest'}, undefined],
  ])('in a stream with %s', async (_, config, notStored) => {
    const stream = `P${++streams}`
    await client.createStream(stream, {subjects: [stream], ...config})
    const {run, code} = await bench(nats, `js pubsub ${stream} --stream ${stream} --msgs 200`)
    expect({code, messages: run.messages, lost: run.lost}).toEqual({
      code: 0,
      messages: 200,
      lost: 0,
    })
    expect(run.delivery?.not_stored).toBe(notStored)
  })

  test.each(['2.9', '2.10', 'newest'] as const)(
    'in a used stream of server %s',
    async (version) => {
      const own = await startServer({jetstream: true, version})
      await bench(own.nats, 'js pubsub used --create --msgs 50')
      const {run, code} = await bench(own.nats, 'js pubsub used --msgs 70')
      expect({code, messages: run.messages, lost: run.lost}).toEqual({
        code: 0,
        messages: 70,
        lost: 0,
      })
    },
  )

  test('with three replicas while leaders are killed', async () => {
    const cluster = await startCluster(3)
    const watcher = await connectTo(cluster.url)
    const running = cluster.nats.start(
      'bench js pubsub x --create --replicas 3 --dedup --rate 200 --duration 10m --clients 2 --idle-timeout 60s --json',
    )

    const ask = (subject: string) => watcher.api(subject).catch(() => undefined)
    const wait = (condition: () => Promise<boolean>) => until(condition, 60_000)
    await wait(async () => (await lastSequence(watcher, 'benchstream')) > 50)
    const [consumer] = await listConsumers(watcher, 'benchstream')
    const consumerInfo = `CONSUMER.INFO.benchstream.${consumer}`

    for (const subject of ['STREAM.INFO.benchstream', consumerInfo]) {
      let leader: (typeof cluster)[number] | undefined
      let before = 0
      await wait(async () => {
        const group = (await ask(subject))?.cluster
        leader = cluster.find(({name}) => name === group?.leader)
        before = await lastSequence(watcher, 'benchstream')
        return (
          !!leader && before > 0 && group.replicas.every((one: {current: boolean}) => one.current)
        )
      })

      await leader?.kill()
      await wait(async () => (await ask(consumerInfo))?.delivered.stream_seq > before + 500)
      await leader?.restart()
    }

    // The subscriber has caught up, also with messages that are redelivered.
    const last = await lastSequence(watcher, 'benchstream')
    await wait(async () => (await ask(consumerInfo))?.ack_floor.stream_seq > last)
    running.kill('SIGINT')

    const {run, result} = await resultOf(running)
    expect(result.loss_measured).toBe(true)
    expect(run).toMatchObject({lost: 0, duplicates: 0, delivery: {conclusive: true}})
    for (const pauses of [run.delivery?.ack_pauses, run.delivery?.delivery_pauses]) {
      expect(pauses?.some(({duration}) => duration > 1000)).toBe(true)
    }
  })
})

describe('names exactly the lost messages', () => {
  test.each(['--clients 1', '--clients 3 --subscribers 2'])('after a purge, %s', async (flags) => {
    const {stream, words} = plan(`--rate 500 --msgs 1000 ${flags}`)
    const running = nats.start(`bench ${words} --json`)
    const {delivered, resume} = await holdBack(client, stream)
    await client.api(`STREAM.PURGE.${stream}`, {seq: delivered + 51})
    await resume()

    const {run, code, stderr} = await resultOf(running)
    const lost = delivered + 50
    expect({code, lost: run.lost}).toEqual({code: 9, lost})
    expect(run.delivery).toMatchObject({not_stored: lost, lost_sequences: [[1, lost]]})
    expect(stderr).toContain(`${lost} acknowledged messages lost: sequences 1-${lost}`)
  })

  test('that a limit removed before they were delivered', async () => {
    const {stream, words} = plan('--rate 500 --msgs 1000')
    const running = nats.start(`bench ${words} --json`)
    const {delivered, resume} = await holdBack(client, stream)
    await until(async () => (await lastSequence(client, stream)) === 1000)
    const {config} = await client.api(`STREAM.INFO.${stream}`)
    await client.api(`STREAM.UPDATE.${stream}`, {
      ...config,
      discard: 'old',
      max_msgs: 1000 - delivered - 50,
    })
    await resume()

    const {run, code} = await resultOf(running)
    expect({code, lost: run.lost}).toEqual({code: 9, lost: 50})
    expect(run.delivery).toMatchObject({
      not_stored: 0,
      lost_sequences: [[delivered + 1, delivered + 50]],
    })
  })

  test('after messages are deleted, also the last one', async () => {
    const {stream, words} = plan('--rate 500 --msgs 1000')
    const page = join(temporaryFolder('pubsub-'), 'report.html')
    const running = nats.start(`bench ${words} --html ${page}`)
    const {delivered, resume} = await holdBack(client, stream)
    await until(async () => (await lastSequence(client, stream)) === 1000)
    // The first message was delivered before.
    for (const seq of [1, delivered + 2, delivered + 7, delivered + 8, 1000]) {
      await client.api(`STREAM.MSG.DELETE.${stream}`, {seq, no_erase: true})
    }
    await resume()

    const {stdout, code} = await running.done
    const lost = `5 (sequences 1, ${delivered + 2}, ${delivered + 7}-${delivered + 8}, 1000)`
    expect(code).toBe(9)
    expect(stdout).toContain(`Lost: ${lost}`)
    expect(readFileSync(page, 'utf8')).toContain(lost)
    expect(readFileSync(page, 'utf8')).toMatch(/Deliveries: longest .*<rect class="pause/)
  })

  test.each([
    ['--create', 'was created again'],
    ['', 'stream benchstream no longer exists'],
  ])('after the only server of a memory stream is killed, with "%s"', async (create, text) => {
    const own = await startServer({jetstream: true})
    const watcher = await connectTo(own.url)
    await watcher.createStream('benchstream', {subjects: ['x'], storage: 'memory'})
    const flags = create && '--create --storage memory'
    const running = own.nats.start(`bench js pubsub x ${flags} --rate 500 --msgs 1500 --json`)
    const {delivered} = await holdBack(watcher, 'benchstream')

    // A full stream acknowledges nothing more, so that the test knows the last sequence.
    const {config} = await watcher.api('STREAM.INFO.benchstream')
    const last = (await lastSequence(watcher, 'benchstream')) + 200
    await watcher.api('STREAM.UPDATE.benchstream', {...config, max_msgs: last, discard: 'new'})
    await until(async () => (await lastSequence(watcher, 'benchstream')) === last)
    await watcher.api('STREAM.INFO.benchstream')
    await own.kill()
    await own.restart()

    const {run, code, stderr} = await resultOf(running)
    // Without a stream at the end, only the subscriber shows what is lost.
    const first = create ? 1 : delivered + 1
    expect({code, lost: run.lost}).toEqual({code: 9, lost: last - first + 1})
    expect(run.delivery?.lost_sequences).toEqual([[first, last]])
    expect(run.duplicates).toBe(0)
    expect(stderr).toContain(text)
  })
})

test('counts a message that is stored twice, and those that are delivered again', async () => {
  const {stream, words} = plan('--rate 500 --msgs 1000')
  const running = nats.start(`bench ${words} --json`)
  const {delivered} = await holdBack(client, stream)
  const {message} = await client.api(`STREAM.MSG.GET.${stream}`, {seq: 1})
  await client.nc.request(stream, Buffer.from(message.data, 'base64'))
  const [consumer] = await listConsumers(client, stream)
  await client.api(`CONSUMER.DELETE.${stream}.${consumer}`)

  const {run, code} = await resultOf(running)
  expect(code).toBe(0)
  expect(run).toMatchObject({messages: 1000, lost: 0, duplicates: 1, redelivered: delivered})
})

test('says that loss is not measured if the server does not come back', async () => {
  const own = await startServer({jetstream: true})
  const running = own.nats.start(
    'bench js pubsub x --create --duration 60s --idle-timeout 2s --timeout 1s --json',
  )
  await holdBack(await connectTo(own.url), 'benchstream')
  await own.freeze()

  const {run, result, code} = await resultOf(running)
  expect({code, lost: run.lost, measured: result.loss_measured}).toEqual({
    code: 6,
    lost: 0,
    measured: false,
  })
  expect(run.delivery?.undelivered).toBeGreaterThan(50)
  expect(run.delivery?.unknown).toBeGreaterThan(0)
})

test('runs in a plan, and its figures can be asserted', async () => {
  const folder = temporaryFolder('pubsub-')
  const [file, saved] = ['plan.yaml', 'result.json'].map((name) => join(folder, name))
  const job = '{kind: js pubsub, subject: planned, stream: PLANNED, create: true, msgs: 100}'
  writeFileSync(file!, `stages:\n  - name: check\n    jobs:\n      - ${job}\n`)
  const {stdout, stderr, code} = await nats(['bench', 'run', file!, '--json'])
  expect(code, stderr).toBe(0)
  writeFileSync(saved!, stdout)

  const compare = (...assertions: string[]) =>
    nats(['bench', 'compare', saved!, ...assertions.flatMap((text) => ['--assert', text])])
  const held = await compare('lost == 0', 'unknown == 0', 'out_of_order == 0', 'ack_pause < 1m')
  expect(held.code, held.stderr).toBe(0)
  expect((await compare('delivery_pause > 1m')).code).toBe(10)
})

test('refuses a work queue', async () => {
  await client.createStream('QUEUE', {subjects: ['queue'], retention: 'workqueue'})
  const {code, stderr} = await nats('bench js pubsub queue --stream QUEUE')
  expect(code).toBe(1)
  expect(stderr).toContain('is a work queue')
})
