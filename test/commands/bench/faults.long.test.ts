import {describe, expect, onTestFinished, test} from 'vitest'
import {type Benchmark, bench, readBenchmark} from '#support/run/bench.ts'
import type {Running} from '#support/run/cli.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startCluster, startServer} from '#support/servers/server.ts'

const server = await startServer({
  jetstream: true,
  config: `
    no_auth_user: all
    authorization {
      users: [
        {user: all, password: p}
        {user: limited, password: p, permissions: {publish: {deny: "no.>"}, subscribe: {deny: "no.>"}}}
        {user: deaf, password: p, permissions: {subscribe: {deny: "_INBOX.>"}}}
      ]
    }`,
})
const {nats} = server
const client = await connectTo(server.url)
let streams = 0

/** Creates a stream whose subject is its name. */
async function stream(config: object = {}): Promise<string> {
  const name = `F${++streams}`
  await client.createStream(name, {
    subjects: [name],
    allow_atomic: true,
    allow_batched: true,
    ...config,
  })
  onTestFinished(() => client.api(`STREAM.DELETE.${name}`).then(undefined, () => {}))
  return name
}

async function resultOf(running: Running): Promise<Benchmark> {
  const {stdout, stderr, code} = await running.done
  return {...readBenchmark(stdout, stderr), code}
}

const stored = async (name: string): Promise<number> =>
  (await client.api(`STREAM.INFO.${name}`).catch(() => ({state: {messages: 0}}))).state.messages

/** Counts the messages on a subject. */
async function counter(subject: string, {nc} = client): Promise<() => number> {
  let count = 0
  nc.subscribe(subject, {callback: (_, msg) => void (msg.headers?.code === 503 || count++)})
  await nc.flush()
  return () => count
}

const echo = (subject: string, {nc} = client) =>
  nc.subscribe(subject, {callback: (_, msg) => void msg.respond(msg.data)})

const isConnected = () =>
  client.nc.flush().then(
    () => true,
    () => false,
  )

/** Flags that make a benchmark last long enough for a restart of the server. */
const STEADY = '--rate 50 --msgs 150'

describe('after a restart of the server, continues', () => {
  async function restartDuring(
    words: string,
    progress: () => number | Promise<number>,
  ): Promise<Benchmark> {
    const running = nats.start(`bench ${words} --json`)
    await until(async () => running.hasEnded || (await progress()) > 10)
    await server.restart()
    return resultOf(running)
  }

  test('pub, in several threads', async () => {
    const {run, code, stderr} = await restartDuring(
      `pub f.pub ${STEADY} --clients 2`,
      await counter('f.pub'),
    )
    expect(run.messages + run.errors).toBe(150)
    expect(run.reconnects).toBe(2)
    expect(code).toBe(run.errors > 0 ? 9 : 0)

    const message = 'the connection was lost before the server confirmed the message'
    expect(run.error_messages).toEqual(run.errors > 0 ? [{message, count: run.errors}] : [])
    expect(stderr).toContain('>>> Disconnected')
    expect(stderr).toContain('>>> Reconnected')
  })

  test('sub', async () => {
    const running = nats.start('bench sub f.sub --msgs 150 --json')
    await subscribed(server, 'f.sub')
    let sent = 0
    const sender = setInterval(() => client.nc.publish('f.sub', `${sent++}`), 10)
    onTestFinished(() => clearInterval(sender))
    await until(() => running.hasEnded || sent > 10)
    await server.restart()

    const {run, code} = await resultOf(running)
    clearInterval(sender)
    expect({code, messages: run.messages, reconnects: run.reconnects}).toEqual({
      code: 0,
      messages: 150,
      reconnects: 1,
    })
  })

  test('pubsub', async () => {
    const {run, code} = await restartDuring(`pubsub f.pubsub ${STEADY}`, await counter('f.pubsub'))
    const {messages, errors} = run.publishers!
    expect(messages + errors).toBe(150)

    // Blocks that were not confirmed can still arrive.
    expect(run.messages + run.lost).toBeGreaterThanOrEqual(messages)
    expect(run.messages + run.lost).toBeLessThanOrEqual(150)
    expect(run.reconnects).toBe(1)
    expect(code).toBe(errors + run.lost > 0 ? 9 : 0)
  })

  test('latency, which loses the messages of that time', async () => {
    const {run, code} = await restartDuring(
      `latency f.latency ${STEADY}`,
      await counter('f.latency.*'),
    )
    expect(run.messages + run.lost).toBe(150)
    expect(run.reconnects).toBe(1)
    expect(run.lost).toBeGreaterThan(0)
    expect(code).toBe(9)
  })

  test('requests, whose latency includes the wait', async () => {
    const responder = echo('f.request')
    const progress = await counter('f.request')
    const {run, code} = await restartDuring(`latency f.request --request ${STEADY}`, progress)
    responder.unsubscribe()

    expect({code, messages: run.messages, errors: run.errors}).toEqual({
      code: 0,
      messages: 150,
      errors: 0,
    })
    expect(run.reconnects).toBe(1)
    expect(run.latency!.max).toBeGreaterThan(100_000)
  })

  test('service serve', async () => {
    // Clients in threads can answer long before the run begins, and only its reconnects count.
    const running = nats.start('bench service serve f.serve --json')
    await subscribed(server, 'f.serve')
    const answered = await counter('f.answers')
    const sender = setInterval(() => client.nc.publish('f.serve', 'x', {reply: 'f.answers'}), 10)
    onTestFinished(() => clearInterval(sender))
    await until(() => answered() > 10)
    await server.restart()

    const before = answered()
    await until(() => answered() > before + 10)
    clearInterval(sender)
    await client.nc.flush()
    running.kill('SIGINT')

    const {run, code} = await resultOf(running)
    expect({code, errors: run.errors}).toEqual({code: 0, errors: 0})
    expect(run.reconnects).toBeGreaterThanOrEqual(1)
    expect(run.messages).toBeGreaterThanOrEqual(answered())
  })

  test.each(['sync', 'async --dedup', 'atomic --batch 10', 'fast --batch 10'])(
    'js pub %s',
    async (words) => {
      const name = await stream()
      const [kind, ...flags] = words.split(' ')
      const line = `js pub ${kind} ${name} --stream ${name} ${flags.join(' ')} ${STEADY}`
      const {run, code} = await restartDuring(line, () => stored(name))

      expect({code, messages: run.messages, errors: run.errors}).toEqual({
        code: 0,
        messages: 150,
        errors: 0,
      })
      expect(run.reconnects).toBe(1)
      await until(isConnected)

      const count = await stored(name)
      expect(count).toBeGreaterThanOrEqual(150)

      // Without --dedup, messages that were sent again can be stored twice.
      expect(count).toBeLessThanOrEqual(words.includes('--dedup') ? 150 : 150 + run.retries)
    },
  )
})

test('js pub fast stores each message once when the stream gets a new leader', async () => {
  const cluster = await startCluster(3)
  const info = async () => (await cluster.nats.json('stream info benchstream')).state.messages
  const line =
    'bench js pub fast x --create --replicas 3 --storage memory --rate 500 --msgs 1500 --json'
  const running = cluster.nats.start(line)
  await until(async () => running.hasEnded || (await info().catch(() => 0)) > 100)
  expect((await cluster.nats('stream cluster step-down benchstream')).code).toBe(0)

  const {run, code} = await resultOf(running)
  expect({code, messages: run.messages, errors: run.errors}).toEqual({
    code: 0,
    messages: 1500,
    errors: 0,
  })
  expect(await info()).toBe(1500)
})

describe('without the server, ends', () => {
  /** Kills the server of a running benchmark. */
  async function killDuring(words: string, subject: string): Promise<Running> {
    const ownServer = await startServer({jetstream: true})
    const watcher = await connectTo(ownServer.url)
    const count = await counter(subject, watcher)
    if (words.startsWith('service')) echo(subject, watcher)
    const running = ownServer.nats.start(`bench ${words} --rate 100 --json`)
    await until(() => running.hasEnded || count() > 20)
    await ownServer.kill()
    return running
  }

  test.each([
    ['pubsub g', 'g'],
    ['service request g', 'g'],
    ['js pub atomic G --create --stream G --batch 10', 'G'],
    ['js pub fast G --create --stream G --batch 10', 'G'],
  ])('%s, after the idle timeout', async (words, subject) => {
    const running = await killDuring(`${words} --duration 60s --idle-timeout 1s`, subject)
    const {run, result, code, stderr} = await resultOf(running)
    expect({code, incomplete: result.incomplete}).toEqual({code: 6, incomplete: true})
    expect(run.messages).toBeGreaterThan(0)
    expect(stderr).toContain('nothing happened for')
  })

  test('pub, when interrupted', async () => {
    const running = await killDuring('pub x --clients 2', 'x')
    await running.waitFor('stderr', /Disconnected/)
    running.kill('SIGTERM')
    const {run, code} = await resultOf(running)
    expect(code).toBe(143)
    expect(run.messages).toBeGreaterThan(0)
  })
})

describe('after an interruption, reports the result', () => {
  test.each([
    ['pub i', 'i'],
    ['pubsub i --clients 2', 'i'],
    ['latency i', 'i.*'],
    ['service request i', 'i'],
    ['js pub async I --create --stream I', 'I'],
    ['js pub atomic I --create --stream I', 'I'],
    ['js pub fast I --create --stream I', 'I'],
  ])('%s', async (words, subject) => {
    const progress = await counter(subject)
    if (words.startsWith('service')) {
      const responder = echo(subject)
      onTestFinished(() => responder.unsubscribe())
    }

    if (words.startsWith('js')) {
      onTestFinished(() => client.api('STREAM.DELETE.I').then(undefined, () => {}))
    }

    for (const format of words === 'pub i' ? ['--json', '--no-progress'] : ['--json']) {
      const before = progress()
      const running = nats.start(`bench ${words} --rate 100 --msgs 100k ${format}`)
      await until(() => running.hasEnded || progress() > before + 20)
      running.kill('SIGINT')

      const {stdout, stderr, code} = await running.done
      expect({
        code,
        error: stderr.split('\n').find((line) => line.startsWith('nats: error')),
      }).toEqual({
        code: 130,
        error: 'nats: error: interrupted',
      })

      if (format !== '--json') {
        expect(stdout).toMatch(/msgs\/sec/)
        continue
      }

      const {run, result} = readBenchmark(stdout, stderr)
      expect([result.incomplete, run.interrupted, run.errors]).toEqual([true, true, 0])
      expect(run.messages).toBeGreaterThan(10)
      expect(run.messages).toBeLessThanOrEqual(progress() - before)
    }
  })
})

describe('permission denied', () => {
  const as = (user: string) => ({env: {NATS_URL: server.url.replace('://', `://${user}:p@`)}})

  test.each([
    ['pub no.x', 'no.x'],
    ['pub no.x --clients 3 --msgs 50k', 'no.x'],
    ['sub no.x', 'no.x'],
    ['pubsub no.x', 'no.x'],
    ['latency no.x', 'no.x.0'],
    ['service request no.x', 'no.x'],
    ['service serve no.x', 'no.x'],
  ])('%s', async (words, subject) => {
    const {stderr, stdout, code} = await nats(`bench ${words} --json`, as('limited'))
    expect(code).toBe(4)
    expect(stderr).toMatch(
      new RegExp(
        `nats: error: not permitted to (publish|subscribe) to "${subject.replaceAll('.', '\\.')}"`,
      ),
    )

    // Reported once, not for each message.
    expect(stderr.split('\n').filter((line) => line.includes('ermi'))).toHaveLength(2)
    if (stdout) expect(readBenchmark(stdout, stderr).run.messages).toBe(0)
  })

  test.each(['sync', 'async', 'atomic', 'fast'])('js pub %s', async (kind) => {
    const name = await stream({subjects: ['no.>']})
    const line = `bench js pub ${kind} no.x --stream ${name}`
    const {stderr} = await nats.fails(line, 4, 'not permitted to publish to "no.x"', as('limited'))
    expect(stderr.split('\n').filter((line) => line.includes('ermi'))).toHaveLength(2)
  })

  test('for the inbox', async () => {
    const {stderr} = await nats.fails(
      ...([
        'bench service request f',
        4,
        'not permitted to subscribe to "_INBOX.',
        as('deaf'),
      ] as const),
    )
    expect(stderr).toContain('--inbox-prefix')
  })
})

describe('JetStream', () => {
  test('is not available', async () => {
    const plain = await startServer()
    for (const kind of ['sync', 'fast']) {
      await plain.nats.fails(`bench js pub ${kind} x --create`, 7, 'JetStream is not available')
    }
  })

  test('refuses messages: the stream is full', async () => {
    const name = await stream({max_bytes: 10_000, discard: 'new'})
    const {run, code} = await bench(nats, `js pub async ${name} --stream ${name} --msgs 500`)
    expect({code, sum: run.messages + run.errors}).toEqual({code: 9, sum: 500})
    expect(run.error_messages).toEqual([
      {message: expect.stringContaining('maximum bytes exceeded'), count: run.errors},
    ])
  })

  test('refuses all messages for longer than the idle timeout, which does not end the run', async () => {
    const name = await stream({max_msgs: 1, discard: 'new'})
    const words = `js pub sync ${name} --stream ${name} --rate 20 --msgs 40 --idle-timeout 700ms`
    const {run, code} = await bench(nats, words)
    expect({code, messages: run.messages, errors: run.errors}).toEqual({
      code: 9,
      messages: 1,
      errors: 39,
    })
  })
})

test('a message that was sent late has the full time for its answer', async () => {
  let busy = Promise.resolve()
  client.nc.subscribe('late', {
    callback: (_, msg) => {
      busy = busy
        .then(() => new Promise((resolve) => setTimeout(resolve, 10)))
        .then(() => void msg.respond())
    },
  })

  // All requests are due within 100 ms, but the last ones are sent after more than the idle
  // timeout.
  const {run, code} = await bench(
    nats,
    'service request late --rate 2000 --msgs 200 --idle-timeout 1s',
  )

  expect({code, messages: run.messages, errors: run.errors}).toEqual({
    code: 0,
    messages: 200,
    errors: 0,
  })
  expect(run.latency!.max).toBeGreaterThan(1.5e6)
})

test('the server disconnects a slow subscriber, whose messages are lost', async () => {
  const strict = await startServer({config: 'max_payload: 65536, max_pending: 65536'})
  const words = 'pubsub slow --msgs 3000 --size 32768 --clients 2 --subscribers 3'
  const {run, code, stderr} = await bench(strict.nats, words)
  const {messages} = run.publishers!
  expect(run.messages + run.lost).toBe(3 * messages)
  expect(run.lost).toBeGreaterThan(0)
  expect(run.reconnects).toBeGreaterThan(0)
  expect(code).toBe(9)
  expect(stderr).toMatch(/^nats: error: ([\d,]+ messages? failed: .*; )?[\d,]+ messages? lost$/m)
})

test('a client that fails ends the others', async () => {
  // The second of four clients starts with the forbidden subject.
  const limited = await startServer({
    config:
      'authorization { users: [{user: u, password: p, permissions: {publish: {deny: "one.100000"}}}] }',
  })
  const env = {NATS_URL: limited.url.replace('://', '://u:p@')}
  const words = 'pub one --clients 4 --msgs 400k --rate 400 --multisubject --multisubjectmax 400k'
  const {run, code, stderr} = await bench(nats, words, {env})
  expect(code).toBe(4)
  expect(stderr).toContain('not permitted to publish to "one.100000"')
  expect(run.messages).toBeLessThan(400_000)
})

test('an unknown context or server is reported', async () => {
  await nats.fails('bench pub x --context nosuch', 3, 'nosuch')
  const [port] = await freePorts(1)
  await nats.fails(`bench pub x --server nats://127.0.0.1:${port}`, 5, `127.0.0.1:${port}`)
})

test.each(['pub', 'pubsub', 'latency', 'service request', 'service serve'])(
  '%s refuses messages that are too large',
  async (kind) => {
    const message =
      'a message of 2097152 bytes, headers included, exceeds the maximum payload of the server (1048576)'
    await nats.fails(`bench ${kind} x --size 2MB --msgs 2`, 1, message)
  },
)
