import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {bench, counts, expectNotAhead} from '#support/run/bench.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

test('NATS_COMPAT=go ignores --size beside --payload, and --filter beside --consumer', async () => {
  const options = {cwd: temporaryFolder(), env: {NATS_COMPAT: 'go'}}
  writeFileSync(join(options.cwd, 'body'), 'abc')
  await client.createStream('IGNORED', {subjects: ['ignored']})
  await nats('consumer add IGNORED C --pull --filter ignored --defaults')

  const stream = '--stream IGNORED --msgs 2 --json'
  const written = await nats(`bench js pub sync ignored ${stream} --payload body --size 9`, options)
  expect(written).toMatchObject({code: 0, stderr: expect.stringContaining('--size is ignored')})
  expect(JSON.parse(written.stdout).plan.size).toBe(3)

  const line = `bench js consume ${stream} --consumer C --filter ignored`
  await nats.fails(line, 2, '--consumer and --filter contradict each other')
  expect(await nats(line, options)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('--filter is ignored with --consumer'),
  })
})

describe('counts', () => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 1 --clients 3', [1]],
    ['--msgs 2 --clients 3', [1, 1]],
    ['--msgs 10 --clients 3', [4, 3, 3]],
    ['--msgs 30001 --clients 3', [10001, 10000, 10000]],
  ])('%s', async (words, each) => {
    const total = each.reduce((sum, count) => sum + count)
    const inbox = total > 10 ? undefined : await client.listen('b.counts')
    const {run, code} = await bench(nats, `pub b.counts --size 16 ${words}`)
    expect(code).toBe(0)
    expect(counts(run)).toEqual(each)

    expect(run).toMatchObject({
      messages: total,
      bytes: 16 * total,
      errors: 0,
      retries: 0,
      reconnects: 0,
      lost: 0,
    })
    expect(run.clients.map((each) => each.client)).toEqual(each.map((_, i) => i + 1))
    expect(run.latency!.count).toBeGreaterThan(0)
    expect(run.rate).toBeCloseTo(total / run.seconds, 0)
    await inbox?.until(total)
    if (inbox) expect(inbox.messages).toHaveLength(total)
  })

  test('the result equals the count of the server', async () => {
    await client.createStream('COUNTS', {subjects: ['counts.>']})
    const {run, stderr} = await bench(nats, 'pub counts.a --msgs 30000 --clients 3 --size 100')
    expect(run.messages).toBe(30_000)
    expect(stderr).toMatch(/^\S+ WARNING: Stream COUNTS stores messages on counts.a/)
    // The stream stores them later than the server receives them.
    await until(async () => (await client.api('STREAM.INFO.COUNTS')).state.messages === 30_000)
  })
})

describe('messages', () => {
  test('consist of --size zeros', async () => {
    const inbox = await client.listen('b.size')
    const {run} = await bench(nats, 'pub b.size --msgs 3 --size 1KB')
    expect(run.bytes).toBe(3072)
    const [message] = await inbox.until(3)
    expect(Buffer.from(message!.data)).toEqual(Buffer.alloc(1024))
    expect(message!.headers).toBeUndefined()
  })

  test('contain the unchanged --payload', async () => {
    const file = join(temporaryFolder(), 'payload')
    const bytes = Buffer.from([0, 255, 13, 10, 128, ...Buffer.from('PUB x 1\r\n')])
    writeFileSync(file, bytes)
    const inbox = await client.listen('b.payload')
    const {run, result} = await bench(nats, ['pub', 'b.payload', '--msgs', '5', '--payload', file])
    expect(run.bytes).toBe(5 * bytes.length)
    expect(result.plan.size).toBe(bytes.length)

    const messages = await inbox.until(5)
    for (const {data} of messages) expect(Buffer.from(data)).toEqual(bytes)
  })

  test('have headers, which count', async () => {
    const inbox = await client.listen('b.headers')
    const {run} = await bench(
      nats,
      'pub b.headers --msgs 4 --size 10 -H A:1 -H "B: two words" -H A:3',
    )

    const messages = await inbox.until(4)
    for (const {headers} of messages) {
      expect(headers!.values('A')).toEqual(['1', '3'])
      expect(headers!.values('B')).toEqual(['two words'])
    }

    const block = 'NATS/1.0\r\nA: 1\r\nB: two words\r\nA: 3\r\n\r\n'
    expect(run.bytes).toBe(4 * (10 + block.length))
  })

  test.each([
    [1, 10, 4],
    [3, 10, 4],
    [3, 5, 8],
    [1, 101, 100],
  ])(
    '--multisubject with %i clients, %i messages, %i subjects',
    async (clients, messages, subjects) => {
      for (const random of ['', '--multisubjectrandomize']) {
        const prefix = `b.m${clients}-${messages}${random.slice(-9)}`
        const inbox = await client.listen(`${prefix}.*`)
        const words = `pub ${prefix} --msgs ${messages} --clients ${clients} --multisubject --multisubjectmax ${subjects} ${random}`
        await bench(nats, words)

        const all = (await inbox.until(messages)).map(({subject}) => subject)
        expect(new Set(all).size).toBe(Math.min(messages, subjects))
        for (const subject of all) {
          // As many digits as the number of subjects, as in the Go client.
          const number = subject.slice(prefix.length + 1)
          expect(number).toHaveLength(String(subjects).length)
          expect(Number(number)).toBeLessThan(subjects)
        }
      }
    },
  )

  test('have different subjects for each client if their number is unknown', async () => {
    const inbox = await client.listen('b.endless.*')
    const words =
      'pub b.endless --duration 1s --rate 100 --clients 4 --multisubject --multisubjectmax 1000'
    const {run} = await bench(nats, words)
    const all = (await inbox.until(run.messages)).map(({subject}) => subject)
    expect(new Set(all).size).toBe(all.length)
  })
})

test('a result names Bun as its runtime only in the executable', async () => {
  const {result} = await bench(nats, 'pub b.runtime --msgs 1')
  const isExecutable = Boolean(process.env.NATS_PROGRAM)
  expect(result.environment.bun).toEqual(isExecutable ? expect.any(String) : undefined)
})

describe('rates', () => {
  test('--rate is shared by the clients', async () => {
    const {run} = await bench(nats, 'pub b.rate --rate 500 --msgs 100 --clients 3')
    expect(run).toMatchObject({wanted_rate: 500, messages: 100})
    expectNotAhead(run, 500)
  })

  test('a missed rate causes a warning', async () => {
    const {result, stderr} = await bench(nats, 'pub b.rate --rate 1G --msgs 500k --size 16')
    expect(result.warnings.join()).toContain(
      'The target rate of 1,000,000,000 messages per second was not reached',
    )
    expect(stderr).toContain('was not reached')
  })

  test('--sleep applies between two messages of a client', async () => {
    const {run} = await bench(nats, 'pub b.sleep --sleep 20ms --msgs 10 --clients 2')
    expect(run.messages).toBe(10)
    expect(run.seconds).toBeGreaterThanOrEqual(4 * 0.02)
  })

  test('--duration replaces the number of messages', async () => {
    const {run, result} = await bench(nats, 'pub b.duration --duration 300ms --sleep 10ms')
    expect(result.plan.messages).toBeUndefined()
    expect(run.messages).toBeGreaterThan(0)
    expect(run.seconds).toBeGreaterThanOrEqual(0.29)
  })
})

test('very long times and low rates are accepted', async () => {
  const long = await bench(
    nats,
    'pub b.long --duration 1000y --idle-timeout 1000y --rate 50 --msgs 10',
  )
  expect({code: long.code, messages: long.run.messages}).toEqual({code: 0, messages: 10})

  const slow = await bench(nats, 'pub b.slow --rate 2 --msgs 3 --idle-timeout 100ms --clients 3')
  expect({code: slow.code, messages: slow.run.messages}).toEqual({code: 0, messages: 3})
  const resting = await bench(nats, 'pub b.rest --sleep 400ms --msgs 3 --idle-timeout 100ms')
  expect({code: resting.code, messages: resting.run.messages}).toEqual({code: 0, messages: 3})
})

test('the result has each run without its warm-up, and their median', async () => {
  const {result} = await bench(nats, 'pub b.warm --warmup 50ms --rate 1000 --msgs 50 --repeat 3')
  expect(result.runs.map(({messages}) => messages)).toEqual([50, 50, 50])
  const [min, median, max] = result.runs.map(({rate}) => rate).sort((a, b) => a - b)
  expect(result.rate).toEqual({min, median, max})
})

test('prints the lines of the Go client', async () => {
  const {stdout, stderr, code} = await nats('bench pub b.text --msgs 10 --clients 2')
  expect(code).toBe(0)
  expect(stdout).toMatch(/NATS Core NATS publisher .*msgs\/sec ~ /)
  const lines = stderr.trimEnd().split('\n')

  expect(lines).toEqual([
    expect.stringMatching(
      /^\d\d:\d\d:\d\d Starting Core NATS publisher benchmark \[clients=2, msg-size=128 B, msgs=10, /,
    ),
    expect.stringMatching(/ \[1\] Starting Core NATS publisher, publishing 5 messages$/),
    expect.stringMatching(/ \[2\] Starting Core NATS publisher, publishing 5 messages$/),
  ])
})

testRefusals('bench pub', [
  ['b --msgs 0', '--msgs'],
  ['b --msgs=-1', '--msgs'],
  ['b --msgs 1.5', '--msgs'],
  ['b --msgs 1e300', '--msgs'],
  ['b --clients 0', '--clients'],
  [
    'b --clients 10001',
    '--clients: "10001" is not a number of clients; give a whole number from 1 to 10000',
  ],
  ['b --size 0', '--size'],
  ['b --size abc', '--size'],
  ['b --size 1PB', '--size'],
  ['b --repeat 0', '--repeat'],
  ['b --repeat 100000', '--repeat'],
  ['b --throughput abc', '--throughput'],
  ['b --throughput=-5', '--throughput'],
  ['b --rate 1e-9', '--throughput'],
  ['b --rate 10 --sleep 1s', '--throughput and --sleep'],
  ['b --duration soon', '--duration'],
  ['b --sleep=-1s', '--sleep'],
  ['b --idle-timeout never', '--idle-timeout'],
  ['b --idle-timeout 0', '--idle-timeout must be more than 0'],
  ['b --rate 1e999', '--throughput'],
  ['b --multisubjectmax 10', '--multisubjectmax needs --multisubject'],
  ['b --multisubjectrandomize', '--multisubjectrandomize needs --multisubject'],
  ['b --multisubject --multisubjectmax 0', '--multisubjectmax'],
  ['b --multisubject --multisubjectmax 10000001', '--multisubjectmax'],
  ['b --payload /nosuch/file', '--payload "/nosuch/file": there is no such file'],
  ['b --payload /', '--payload'],
  ['b --payload package.json --size 10', '--payload and --size contradict'],
  ['b -H bad', 'header 1 has no colon'],
  ['b -H "a b:c"', 'the header name "a b"'],
  ['a..b', 'empty token'],
  ['"a b"', 'whitespace'],
  ['b.*', 'wildcard'],
  ['b.>', 'wildcard'],
  ['', 'subject'],
])
