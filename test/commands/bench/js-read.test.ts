import {describe, expect, test} from 'vitest'
import {bench, counts, doubts, readBenchmark} from '#support/run/bench.ts'
import {connectTo, until} from '#support/servers/client.ts'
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
const consumersOf = async (stream: string) =>
  (await client.api(`CONSUMER.NAMES.${stream}`)).consumers ?? []

describe('js ordered', () => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 500 --clients 2', [500, 500]],
    ['--msgs 499 --clients 3 --batch 7', [499, 499, 499]],
    ['--msgs 250 --filter read.a', [250]],
    ['--msgs 500 --filter read.a --filter read.b', [500]],
    ['--msgs 20 --sleep 1ms --batch 5', [20]],
  ])('counts: %s', async (words, each) => {
    const {run, result, code} = await bench(nats, `js ordered --stream READ ${words}`)
    const total = each.reduce((sum, count) => sum + count)
    expect({code, counts: counts(run)}).toEqual({code: 0, counts: each})
    expect(run).toMatchObject({messages: total, bytes: 100 * total, errors: 0, redelivered: 0})
    expect(result).toMatchObject({stream: {name: 'READ', storage: 'memory'}})
    expect(doubts(result)).toEqual([])
    expect(await consumersOf('READ')).toEqual([])
  })

  test('each run reads from the first message', async () => {
    const {result} = await bench(
      nats,
      'js ordered --stream READ --msgs 400 --repeat 3 --warmup 50ms',
    )
    expect(result.runs.map(({messages}) => messages)).toEqual([400, 400, 400])
  })
})

describe.each(['consume', 'fetch'])('js %s', (kind) => {
  test.each<[words: string, most: number]>([
    ['--msgs 1 --clients 3', 1],
    ['--msgs 499 --clients 7 --batch 10', 499],
    ['--msgs 500 --acks none', 500],
    ['--msgs 500 --acks all --clients 2', 500],
    ['--msgs 500 --doubleack --clients 2 --batch 33', 500],
    ['--msgs 250 --filter read.a', 250],
    ['--msgs 500 --filter read.a --filter read.b --batch 1', 500],
    ['--msgs 20 --sleep 1ms --batch 5 --clients 2', 20],
    ['--msgs 300 --batch 100000', 300],
  ])('counts: %s', async (words, total) => {
    const {run, result, code} = await bench(nats, `js ${kind} --stream READ ${words}`)
    expect({code, sum: counts(run).reduce((sum, count) => sum + count)}).toEqual({
      code: 0,
      sum: total,
    })

    expect(run).toMatchObject({
      messages: total,
      bytes: 100 * total,
      errors: 0,
      redelivered: 0,
      duplicates: 0,
    })
    expect(result).toMatchObject({stream: {name: 'READ'}})
    expect(doubts(result)).toEqual([])

    if (kind === 'fetch') expect(run.latency).toMatchObject({of: 'fetch'})
    else expect(run.latency).toBeUndefined()

    expect(await consumersOf('READ')).toEqual([])
  })

  test('each run and each benchmark reads from the first message', async () => {
    for (let i = 0; i < 2; i++) {
      const words = `js ${kind} --stream READ --msgs 500 --clients 2 --repeat 2 --warmup 50ms`
      const {result, code} = await bench(nats, words)
      expect({code, messages: result.runs.map(({messages}) => messages)}).toEqual({
        code: 0,
        messages: [500, 500],
      })
    }
  })

  test('an existing consumer continues, and is kept', async () => {
    const name = `OWN-${kind}`
    await nats(`consumer add READ ${name} --pull --defaults`)
    const words = `js ${kind} --stream READ --consumer ${name} --msgs 200`
    for (const sequence of [200, 400]) {
      expect((await bench(nats, words)).run.messages).toBe(200)
      expect((await client.api(`CONSUMER.INFO.READ.${name}`)).ack_floor.stream_seq).toBe(sequence)
    }
    await client.api(`CONSUMER.DELETE.READ.${name}`)
  })

  test('missing and unsuitable consumers are reported', async () => {
    await nats.fails(
      `bench js ${kind} --stream READ --consumer NONE`,
      3,
      'consumer NONE does not exist in stream READ',
    )
    await nats.fails(`bench js ${kind} --stream NONE`, 3, 'stream NONE does not exist')

    await nats.fails(
      `bench js ${kind} --stream READ --consumer X --filter a`,
      2,
      '--consumer and --filter contradict',
    )

    const config = {name: `PUSH-${kind}`, deliver_subject: 'to', ack_policy: 'none'}
    await client.api(`CONSUMER.CREATE.READ.PUSH-${kind}`, {stream_name: 'READ', config})
    await nats.fails(
      `bench js ${kind} --stream READ --consumer PUSH-${kind}`,
      1,
      'is a push consumer (it delivers to to)',
    )
    await client.api(`CONSUMER.DELETE.READ.PUSH-${kind}`)
  })
})

describe('the consumer nats-bench', () => {
  /** Starts a benchmark that takes a minute, and waits for its first messages. */
  async function startSlow() {
    const running = nats.start('bench js consume --stream READ --msgs 500 --sleep 120ms --json')
    await until(async () => {
      const {delivered} = await client.api('CONSUMER.INFO.READ.nats-bench').catch(() => ({}))
      return delivered?.consumer_seq > 0
    })
    return running
  }

  test('is left to a running benchmark: another one creates its own', async () => {
    const running = await startSlow()
    const second = await bench(nats, 'js fetch --stream READ --msgs 500 --repeat 2')
    expect(second.result.runs.map(({messages}) => messages)).toEqual([500, 500])
    expect(second.stderr).toContain(
      'Using the consumer nats-bench-2, because another benchmark uses nats-bench',
    )
    expect(await consumersOf('READ')).toEqual(['nats-bench'])
    running.kill('SIGINT')

    const {stdout, stderr, code} = await running.done
    const {run} = readBenchmark(stdout, stderr)
    expect({code, retries: run.retries, errors: run.errors}).toEqual({
      code: 130,
      retries: 0,
      errors: 0,
    })
    expect(await consumersOf('READ')).toEqual([])
  })

  test('is replaced if a killed benchmark left it behind, also with other settings', async () => {
    const running = await startSlow()
    running.kill('SIGKILL')
    await running.done
    expect(await consumersOf('READ')).toEqual(['nats-bench'])

    const words = 'js consume --stream READ --msgs 500'
    expect(await bench(nats, words)).toMatchObject({code: 0, run: {messages: 500}, stderr: ''})
    expect(await consumersOf('READ')).toEqual([])

    const config = {
      name: 'nats-bench',
      durable_name: 'nats-bench',
      ack_policy: 'explicit',
      filter_subject: 'read.a',
    }
    await client.api('CONSUMER.CREATE.READ.nats-bench.read.a', {stream_name: 'READ', config})
    expect(await bench(nats, words)).toMatchObject({code: 0, run: {messages: 500}, stderr: ''})
    expect(await consumersOf('READ')).toEqual([])
  })
})

test('several clients share large messages with a large batch', async () => {
  await client.createStream('LARGE', {storage: 'memory'})
  const body = Buffer.alloc(1_000_000)
  await client.store(Array.from({length: 30}, () => ({subject: 'large.x', body})))

  for (const kind of ['consume', 'fetch']) {
    const {run, code} = await bench(
      nats,
      `js ${kind} --stream LARGE --msgs 30 --clients 5 --batch 750`,
    )
    expect(code).toBe(0)
    expect(run).toMatchObject({messages: 30, bytes: 30_000_000})
    expect(Math.min(...counts(run))).toBeGreaterThan(0)
  }

  await client.api('STREAM.DELETE.LARGE')
})

test.each(['ordered', 'consume', 'fetch', 'get sync', 'get batch'])(
  'js %s: rates depend on the received bytes, not on --size',
  async (kind) => {
    const {result, run} = await bench(nats, `js ${kind} --stream READ --msgs 100 --size 10`)
    expect(run.bytes).toBe(10_000)
    expect(result.warnings.join()).toContain(
      'Messages have 100 bytes on average, including headers, not 10',
    )
  },
)

describe.each(['sync', 'batch'])('js get %s', (kind) => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 500', [500]],
    ['--msgs 10 --clients 3', [4, 3, 3]],
    ['--msgs 499 --clients 2', [250, 249]],
  ])('counts: %s', async (words, each) => {
    const {run, result, code} = await bench(nats, `js get ${kind} --stream READ ${words}`)
    const total = each.reduce((sum, count) => sum + count)
    expect({code, counts: counts(run)}).toEqual({code: 0, counts: each})
    expect(run).toMatchObject({messages: total, bytes: 100 * total, errors: 0, retries: 0})
    expect(result).toMatchObject({stream: {name: 'READ'}})
    expect(doubts(result)).toEqual([])
    expect(run.latency!.count).toBe(kind === 'sync' ? total : each.length)
  })

  test('missing sequences are skipped; headers count', async () => {
    const name = `GAPS${kind.toUpperCase()}`
    await client.createStream(name, {storage: 'memory', allow_direct: true})
    const headers = {'A-B': 'some value'}
    await client.store(
      Array.from({length: 40}, () => ({subject: `${name.toLowerCase()}.x`, body: BODY, headers})),
    )

    for (const seq of [1, 2, 7, 8, 20, 40]) {
      await client.api(`STREAM.MSG.DELETE.${name}`, {seq, no_erase: true})
    }

    for (const clients of [1, 4]) {
      const {run, code} = await bench(
        nats,
        `js get ${kind} --stream ${name} --msgs 34 --clients ${clients}`,
      )

      expect({code, messages: run.messages, errors: run.errors}).toEqual({
        code: 0,
        messages: 34,
        errors: 0,
      })

      // NATS/1.0, the header, and an empty line
      expect(run.bytes).toBe(34 * (100 + 10 + 'A-B: some value\r\n'.length + 2))
    }
  })

  test('a stream with fewer messages than requested is reported', async () => {
    const {result, run, code, stderr} = await bench(
      nats,
      `js get ${kind} --stream READ --msgs 600 --clients 2`,
    )

    expect({code, incomplete: result.incomplete, messages: run.messages}).toEqual({
      code: 9,
      incomplete: true,
      messages: 500,
    })
    expect(stderr).toContain('only 500 messages')
    await client.createStream(`EMPTY${kind.toUpperCase()}`, {allow_direct: true})

    await nats.fails(
      `bench js get ${kind} --stream EMPTY${kind.toUpperCase()}`,
      9,
      'only 0 messages',
    )
    await nats.fails(`bench js get ${kind} --stream NONE`, 3, 'stream NONE does not exist')
  })
})

test('js get batch --filter reads only matching messages', async () => {
  const {run} = await bench(
    nats,
    'js get batch --stream READ --msgs 250 --filter read.b --batch 100 --clients 2',
  )
  expect(counts(run)).toEqual([125, 125])

  const more = await bench(nats, 'js get batch --stream READ --msgs 251 --filter read.b')
  expect([more.code, more.run.messages]).toEqual([9, 250])
  await nats.fails(
    'bench js get batch --stream READ --filter read.c',
    9,
    'only 0 messages on read.c in stream READ',
  )
})

test('js get sync reads a stream without direct gets, and js get batch refuses it', async () => {
  await createFilled('INDIRECT', 20, {allow_direct: false})
  const {run, code} = await bench(nats, 'js get sync --stream INDIRECT --msgs 20 --clients 2')
  expect({code, bytes: run.bytes, counts: counts(run)}).toEqual({
    code: 0,
    bytes: 2000,
    counts: [10, 10],
  })
  await client.api('STREAM.MSG.DELETE.INDIRECT', {seq: 5})
  expect((await bench(nats, 'js get sync --stream INDIRECT --msgs 19')).run.messages).toBe(19)

  await nats.fails(
    'bench js get batch --stream INDIRECT',
    1,
    'stream INDIRECT does not allow direct gets',
  )
})

test('--purge empties only the named stream, after confirmation', async () => {
  await createFilled('PURGED', 10)
  await nats.fails('bench js consume --stream PURGED --purge', 2, '--force')
  expect((await client.api('STREAM.INFO.PURGED')).state.messages).toBe(10)
  const {code} = await bench(
    nats,
    'js consume --stream PURGED --purge --force --msgs 1 --idle-timeout 200ms',
  )
  expect(code).toBe(6)
  expect((await client.api('STREAM.INFO.PURGED')).state.messages).toBe(0)
  expect((await client.api('STREAM.INFO.READ')).state.messages).toBe(500)
})
