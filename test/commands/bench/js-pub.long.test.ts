import {beforeAll, describe, expect, onTestFinished, test} from 'vitest'
import {bench, counts, expectNotAhead} from '#support/run/bench.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
let streams = 0

/** Returns the name of a stream, which is deleted at the end of the test. */
function next(): string {
  const name = `S${++streams}`
  onTestFinished(() => client.api(`STREAM.DELETE.${name}`).then(undefined, () => {}))
  return name
}
const stateOf = async (name: string) => (await nats.json(`stream info ${name}`)).state

describe.each(['sync', 'async', 'atomic', 'fast'])('js pub %s', (kind) => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 10 --clients 3', [4, 3, 3]],
    // With more than 1000 messages the clients run in threads.
    ['--msgs 1001 --clients 2 --size 16', [501, 500]],
  ])('counts: %s', async (words, each) => {
    const name = next()
    const {run, result, code} = await bench(
      nats,
      `js pub ${kind} ${name} --create --stream ${name} ${words}`,
    )
    const total = each.reduce((sum, count) => sum + count)
    expect({code, counts: counts(run)}).toEqual({code: 0, counts: each})
    expect(run).toMatchObject({messages: total, errors: 0, retries: 0, lost: 0, duplicates: 0})
    expect(result.stream).toMatchObject({name, description: 'nats bench stream', storage: 'file'})
    expect(run.latency!.count).toBeGreaterThan(0)
    expect((await stateOf(name)).messages).toBe(total)
  })

  test.each([
    [1, 10, 4],
    [3, 5, 8],
  ])(
    '--multisubject with %i clients, %i messages, %i subjects',
    async (clients, messages, subjects) => {
      for (const random of ['', '--multisubjectrandomize']) {
        const name = next()
        const words = `--msgs ${messages} --clients ${clients} --multisubject --multisubjectmax ${subjects} ${random}`
        const {code} = await bench(
          nats,
          `js pub ${kind} ${name} --create --stream ${name} ${words}`,
        )
        expect(code).toBe(0)

        const {messages: stored, num_subjects: used} = await stateOf(name)
        expect({stored, used}).toEqual({stored: messages, used: Math.min(messages, subjects)})
      }
    },
  )

  test('--dedup adds unique IDs', async () => {
    const name = next()
    const words = '--create --dedup --msgs 50 --clients 3 --repeat 3 --warmup 100ms'
    const {result, code} = await bench(
      nats,
      `js pub ${kind} ${name} --stream ${name} --batch 10 ${words}`.replace(
        kind === 'sync' ? '--batch 10' : '\0',
        '',
      ),
    )
    expect({code, duplicates: result.runs.map((run) => run.duplicates)}).toEqual({
      code: 0,
      duplicates: [0, 0, 0],
    })

    // The stream also contains the messages of the warm-up.
    const {messages} = await stateOf(name)
    expect(messages).toBeGreaterThan(150)
    const {message} = await client.api(`STREAM.MSG.GET.${name}`, {seq: messages})
    expect(Buffer.from(message.hdrs, 'base64').toString()).toMatch(/Nats-Msg-Id: ?\w+-\d{14}\r\n/)
  })

  test('--rate', async () => {
    const name = next()
    const words = `--create --stream ${name} --rate 100 --msgs 50 --clients 2`
    const {run} = await bench(nats, `js pub ${kind} ${name} ${words}`)
    expect(run.messages).toBe(50)
    expectNotAhead(run, 100)
    expect((await stateOf(name)).messages).toBe(50 + run.retries)
  })

  test('--duration', async () => {
    const name = next()
    const words = `--create --stream ${name} --rate 100 --duration 500ms`
    const {run, code} = await bench(nats, `js pub ${kind} ${name} ${words}`)
    expect(code).toBe(0)

    // An additional message can complete the last batch.
    expect(run.rate).toBeLessThanOrEqual(104)
    expect(run.seconds).toBeGreaterThanOrEqual(0.49)
    expect((await stateOf(name)).messages).toBe(run.messages + run.retries)
  })

  test('a full stream: failed messages are counted by reason', async () => {
    const name = next()
    await client.createStream(name, {
      subjects: [name],
      max_msgs: 20,
      discard: 'new',
      allow_atomic: true,
      allow_batched: true,
    })

    const words = kind === 'sync' ? '' : '--batch 10'
    const {run, code, stderr} = await bench(
      nats,
      `js pub ${kind} ${name} --stream ${name} --msgs 50 ${words}`,
    )
    expect(code).toBe(9)
    expect(run.error_messages[0]!.message).toContain('maximum messages exceeded')
    expect(run.messages + run.errors).toBe(50)
    expect(run.messages).toBe((await stateOf(name)).messages)
    expect(stderr).toContain(
      `nats: error: ${run.errors} messages failed: maximum messages exceeded`,
    )
  })

  test('a missing stream, or one with other subjects, is reported', async () => {
    await nats.fails(`bench js pub ${kind} x --stream NOSUCH`, 3, 'stream NOSUCH does not exist')
    const name = next()
    await client.createStream(name, {allow_atomic: true, allow_batched: true})
    await nats.fails(
      `bench js pub ${kind} else --stream ${name}`,
      7,
      `stream ${name} does not store else`,
    )
  })
})

test('js pub fast ends its batch when the time is up', async () => {
  const name = next()
  const words = `--create --stream ${name} --sleep 10ms --duration 300ms --idle-timeout 5s`
  const {run, code} = await bench(nats, `js pub fast ${name} ${words}`)
  expect([code, run.unanswered]).toEqual([0, 0])
  expect((await stateOf(name)).messages).toBe(run.messages)
})

test('many messages are all stored', async () => {
  const name = next()
  const words = `--create --stream ${name} --storage memory --msgs 50k --size 16 --clients 3`
  const {run, code} = await bench(nats, `js pub async ${name} ${words}`)
  expect(code).toBe(0)
  expect(run.messages).toBe(50_000)
  expect(run.messages + run.retries).toBe((await stateOf(name)).messages)
})

test('messages of the maximum size can have a large batch', async () => {
  const name = next()
  const words = `--create --stream ${name} --storage memory --size 1000000 -H A:1 --batch 10000 --msgs 100`
  const {run, code} = await bench(nats, `js pub async ${name} ${words}`)
  expect({code, messages: run.messages, errors: run.errors}).toEqual({
    code: 0,
    messages: 100,
    errors: 0,
  })
})

test('larger messages are refused, including headers', async () => {
  for (const words of ['--size 1048576 -H A:1', '--size 1048570 --dedup --create', '--size 2MB']) {
    const {stderr, stdout, code} = await nats(
      `bench js pub async large --create --stream LARGE ${words}`,
    )
    expect({code, stdout}).toEqual({code: 1, stdout: ''})
    expect(stderr).toContain('exceeds the maximum payload of the server (1048576)')
  }
})

test('an old server supports asynchronous publishing, but no batches', async () => {
  const {nats: old} = await startServer({jetstream: true, version: '2.9'})
  const {run, code} = await bench(old, 'js pub async x --create --msgs 1000')
  expect({code, messages: run.messages}).toEqual({code: 0, messages: 1000})
  const refused: [words: string, what: string][] = [
    ['atomic x', 'an atomic batch (2.12.0)'],
    ['fast x', 'a fast batch (2.14.0)'],
    ['sync x --persistasync', '--persistasync (2.12.0)'],
  ]

  for (const [words, what] of refused) {
    await old.fails(`bench js pub ${words} --create`, 1, `is too old for: ${what}`)
  }
})

describe('the stream', () => {
  const info = (name: string) => nats.json(`stream info ${name}`)

  test('is created with the settings of the flags', async () => {
    const name = next()
    const words =
      '--create --storage memory --replicas 1 --maxbytes 10MB --dedupwindow 30s --persistasync --msgs 5'
    const {result} = await bench(
      nats,
      `js pub sync ${name} --stream ${name} ${words}`.replace('--persistasync', ''),
    )
    const {config} = await info(name)

    expect(config).toMatchObject({
      storage: 'memory',
      num_replicas: 1,
      max_bytes: 10 * 1024 * 1024,
      duplicate_window: 30e9,
      discard: 'new',
      allow_atomic: true,
      allow_batched: true,
    })
    expect(result.stream).toEqual(config)

    const file = next()
    await bench(nats, `js pub sync ${file} --stream ${file} --create --persistasync --msgs 5`)
    expect((await info(file)).config.persist_mode).toBe('async')
  })

  test('is updated by --create', async () => {
    const name = next()
    await bench(nats, `js pub sync ${name} --stream ${name} --create --msgs 5`)
    await bench(
      nats,
      `js pub atomic ${name}.two --stream ${name} --create --maxbytes 20MB --msgs 5`,
    )

    expect((await info(name)).config).toMatchObject({
      subjects: [name, `${name}.two`],
      max_bytes: 20 * 1024 * 1024,
      allow_atomic: true,
    })
  })

  test('ignores its flags without --create, with a warning', async () => {
    const name = next()
    await client.createStream(name, {subjects: [name]})
    const {stderr, code} = await nats(
      `bench js pub sync ${name} --stream ${name} --msgs 5 --storage memory --replicas 3`,
    )
    expect({code, stderr}).toEqual({
      code: 0,
      stderr: expect.stringContaining('Ignored without --create: --storage, --replicas'),
    })
    expect((await info(name)).config).toMatchObject({storage: 'file', num_replicas: 1})
  })

  test('causes an error when it is full', async () => {
    const name = next()
    const words = `--create --stream ${name} --maxbytes 10KB --msgs 1000`
    await nats.fails(`bench js pub async ${name} ${words}`, 9, 'maximum bytes exceeded')
  })

  test('is never changed if no benchmark created it', async () => {
    const name = next()
    await client.createStream(name, {subjects: [name], storage: 'memory', description: 'mine'})
    const {config} = await info(name)
    await nats.fails(
      `bench js pub sync ${name} --stream ${name} --create`,
      8,
      `stream ${name} already exists`,
    )
    await bench(nats, `js pub sync ${name} --stream ${name} --create --storage memory --msgs 5`)
    expect((await info(name)).config).toEqual(config)

    await nats.fails(
      `bench js pub atomic ${name} --stream ${name}`,
      1,
      'does not allow atomic batches',
    )
    await nats.fails(`bench js pub fast ${name} --stream ${name}`, 1, 'does not allow fast batches')
  })

  test('is purged by --purge, after confirmation if no benchmark created it', async () => {
    const own = next()
    const others = next()
    await bench(nats, `js pub sync ${own} --stream ${own} --create --msgs 7`)
    await client.createStream(others, {subjects: [others]})
    await client.storeNumbers(others, 3)
    await bench(nats, `js pub sync ${own} --stream ${own} --purge --msgs 5`)
    expect((await stateOf(own)).messages).toBe(5)
    expect((await stateOf(others)).messages).toBe(3)

    const {stderr} = await nats.fails(
      `bench js pub sync ${others} --stream ${others} --purge --msgs 5`,
      2,
      '--force',
    )
    expect(stderr).toContain(`Purge stream ${others}`)
    expect((await stateOf(others)).messages).toBe(3)
    await bench(nats, `js pub sync ${others} --stream ${others} --purge --force --msgs 5`)
    expect((await stateOf(others)).messages).toBe(5)
  })

  test('cannot have three replicas on one server', async () => {
    await nats.fails(
      'bench js pub sync three --create --stream THREE --replicas 3',
      1,
      'replicas > 1 not supported',
    )
  })
})

describe('with mappings and limits', async () => {
  const {nats, url} = await startServer({
    jetstream: true,
    config: `
      jetstream {limits {duplicate_window: "30s", max_ack_pending: 50}}
      mappings {
        "in.*": "stored.$1"
        "read.*": "kept.$1"
        "half.*": "side.{{partition(2,1)}}.{{wildcard(1)}}"
        "split.*": "part.{{partition(3,1)}}.{{wildcard(1)}}"
      }`,
  })

  const client = await connectTo(url)

  test('a mapped subject: only the messages of the benchmark are stored', async () => {
    await client.createStream('MAPPED', {subjects: ['stored.>']})
    const {run, code} = await bench(nats, 'js pub sync in.a --stream MAPPED --msgs 5')
    expect({code, messages: run.messages}).toEqual({code: 0, messages: 5})
    expect(await nats.json('stream info MAPPED')).toMatchObject({state: {messages: 5, last_seq: 5}})
    await client.createStream('OTHER', {subjects: ['other']})

    await nats.fails(
      'bench js pub sync in.a --stream OTHER --msgs 5',
      7,
      'stream OTHER does not store in.a',
    )

    await nats.fails(
      'bench js pub sync nowhere --stream OTHER --msgs 5',
      7,
      'stream OTHER does not store nowhere',
    )
  })

  describe('behind a partition mapping', () => {
    const PARTS = [0, 1, 2]
    const SPLIT = 'split --multisubject --multisubjectmax 20 --msgs 20'

    beforeAll(async () => {
      for (const i of PARTS) await client.createStream(`PART${i}`, {subjects: [`part.${i}.*`]})
      await client.createStream('APART', {subjects: ['apart']})
    })

    test.each(PARTS)('--multisubject accepts the stream of partition %i', async (i) => {
      const words = `js pub sync ${SPLIT} --stream PART${i}`
      expect(await nats(`bench ${words} --dry-run`)).toMatchObject({code: 10, stderr: ''})
      const {run, code} = await bench(nats, words)
      expect({code, messages: run.messages}).toEqual({code: 0, messages: 20})
    })

    test.each(['', '--dry-run'])('streams without the messages are refused %s', async (flag) => {
      await nats.fails(
        `bench js pub sync ${SPLIT} --stream APART ${flag}`,
        7,
        'stream APART does not store split.00',
      )

      // Its subscribers would miss the messages of the other partitions.
      await nats.fails(
        `bench js pubsub ${SPLIT} --stream PART0 ${flag}`,
        7,
        'stream PART0 does not store split.',
      )
    })
  })

  test.each(['', '--dry-run'])('a partition without a stream is refused %s', async (flag) => {
    const name = flag ? 'SIDE_DRY' : 'SIDE'
    await client.createStream(name, {subjects: ['side.0.*']})
    const line = `bench js pub async half --multisubject --multisubjectmax 20 --stream ${name}`
    await nats.fails(`${line} ${flag}`, 7, `stream ${name} does not store half.`)
    await client.api(`STREAM.DELETE.${name}`)
  })

  test('js pubsub reads mapped subjects, and its dry run delivers nothing', async () => {
    await client.createStream('KEPT', {subjects: ['kept.*']})
    const inbox = await client.listen('kept.*')
    const words = 'js pubsub read --multisubject --multisubjectmax 3 --stream KEPT --msgs 5'
    expect(await nats(`bench ${words} --dry-run`)).toMatchObject({code: 10, stderr: ''})
    await nats('publish kept.end end')
    expect(await inbox.until(1)).toMatchObject([{subject: 'kept.end'}])

    const {run, code} = await bench(nats, words)
    expect([code, run.messages, run.lost]).toEqual([0, 5, 0])
  })

  test('created streams and consumers respect the limits of the server', async () => {
    for (const line of [
      'js pub async limits --create --msgs 1000',
      'js consume --msgs 1000',
      'js fetch --msgs 1000 --batch 100',
      'kv put --msgs 5',
      'object put --msgs 1 --size 10',
    ]) {
      expect(await bench(nats, line), line).toMatchObject({code: 0})
    }
  })
})

testRefusals('bench js pub async', [
  ['x --replicas 0 --create', '--replicas'],
  ['x --replicas 6 --create', '--replicas'],
  ['x --storage bogus --create', '--storage'],
  ['x --maxbytes=-1 --create', '--maxbytes'],
  ['x --batch 0', '--batch'],
  ['x --batch 100001', '--batch'],
  ['x --stream a.b', '"a.b"'],
  ['x.> --create', 'wildcard'],
])

testRefusals('bench js pub fast', [
  ['x --max-outstanding-acks 0', '--max-outstanding-acks'],
  ['x --max-outstanding-acks 1001', '--max-outstanding-acks'],
])
