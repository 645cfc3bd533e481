import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {createGate} from '#support/run/gate.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
await client.createStream('WORK')
await client.storeNumbers('work.a', 10)

type Info = {
  num_ack_pending: number
  ack_floor: {stream_seq: number}
}
const info = (name: string): Promise<Info> => client.api(`CONSUMER.INFO.WORK.${name}`)

/**
 * Creates a consumer, and returns the flags that select it. Push consumers deliver to `to.NAME`.
 */
async function consumer(
  name: string,
  kind: 'pull' | 'push',
  config: object = {},
): Promise<string[]> {
  const push = kind === 'push' ? {deliver_subject: `to.${name}`} : {}
  const all = {durable_name: name, ack_policy: 'explicit', ack_wait: 60e9, ...push, ...config}
  await client.api(`CONSUMER.DURABLE.CREATE.WORK.${name}`, {stream_name: 'WORK', config: all})
  return ['--stream', 'WORK', '--durable', name]
}

describe.each(['pull', 'push'] as const)('a durable %s consumer', (kind) => {
  const named = (test: string) => `${kind}-${test}`

  test('shows repeated deliveries and new messages until SIGINT', async () => {
    const args = await consumer(named('live'), kind, {ack_wait: 500e6})
    await nats(['sub', ...args, '--count', '1', '--no-ack'])
    const running = nats.start(['sub', ...args, '--ack'])
    await running.waitFor('stdout', /seq: 10 \/ pending: 0/)
    await running.waitFor(
      'stdout',
      /seq: 1 \/ pending: \d+ \/ subject: work.a \/ time: [-\d: ]+ \/ tries: (?!1\n)\d+\n0\n/,
    )
    await until(async () => (await info(named('live'))).num_ack_pending === 0)
    running.kill('SIGINT')
    expect(await running.done).toMatchObject({code: 0})
  })

  test('--wait ends the command if no message arrives', async () => {
    const args = await consumer(named('wait'), kind)
    const words = ['sub', ...args, '--raw', '--ack', '--wait', '50ms']
    const gate = createGate()
    const running = nats.start([...words, '--trigger', gate.wait])
    await running.waitFor('stdout', /9\n$/)
    gate.open()
    expect(await running.done).toMatchObject({stdout: numbers(10), code: 0})
    expect((await info(named('wait'))).ack_floor.stream_seq).toBe(10)

    expect(await nats(words)).toMatchObject({stdout: '', code: 0})
  })

  test('a deleted consumer is reported', async () => {
    const args = await consumer(named('gone'), kind)
    const running = nats.start(['sub', ...args, '--raw'])
    await running.waitFor('stdout', /9\n$/)
    await client.api(`CONSUMER.DELETE.WORK.${named('gone')}`)
    const {stderr, code} = await running.done
    expect(stderr).toContain(`consumer WORK > ${named('gone')} was deleted`)
    expect(code).toBe(3)
  })
})

describe('a consumer that is acknowledged by flow control', () => {
  const flow = {
    ack_policy: 'flow_control',
    ack_wait: 0,
    flow_control: true,
    idle_heartbeat: 1e9,
    max_ack_pending: 3,
  }

  test('delivers all messages, and acknowledges only those that were shown', async () => {
    const args = await consumer('flow', 'push', flow)
    expect(await nats(['sub', ...args, '--raw', '--count', '5'])).toMatchObject({
      stdout: numbers(5),
      code: 0,
    })

    const {ack_floor: floor, num_ack_pending: open} = await info('flow')
    expect(floor.stream_seq).toBeLessThanOrEqual(5)
    expect(open).toBeGreaterThan(0)
    const again = nats.start(['sub', ...args, '--raw', '--count', String(10 - floor.stream_seq)])
    await again.waitFor(
      'stderr',
      /does not redeliver .* automatically; to redeliver, run: nats consumer reset WORK flow/,
    )
    await nats('consumer reset WORK flow -f')
    expect(await again.done).toMatchObject({
      stdout: numbers(10 - floor.stream_seq, floor.stream_seq),
      code: 0,
    })
  })

  test('fails if a broken connection loses messages, because the next ones would acknowledge them', async () => {
    await client.createStream('CUT')
    await client.store(
      Array.from({length: 500}, () => ({subject: 'cut.a', body: 'x'.repeat(1000)})),
    )

    const config = {...flow, durable_name: 'C', deliver_subject: 'to.cut', max_ack_pending: 100}
    await client.api('CONSUMER.DURABLE.CREATE.CUT.C', {stream_name: 'CUT', config})
    const {url} = await startDisconnectingProxy(server, {bytes: 150_000})
    const {stderr, code} = await nats([
      'sub',
      '--stream',
      'CUT',
      '--durable',
      'C',
      '--raw',
      '-s',
      url,
    ])
    expect(stderr).toContain('redeliver them with: nats consumer reset CUT C')
    expect(code).toBe(1)
  })
})

test('-T ends although another client received the last message', async () => {
  const args = await consumer('shared', 'pull')
  const running = nats.start(['sub', ...args, '--raw', '-T', '--count', '50'])
  await running.waitFor('stdout', /0\n/)
  expect(await running.done).toMatchObject({stdout: numbers(10), code: 0})

  const other = await consumer('other', 'pull', {max_batch: 1})
  const gate = createGate()
  const translate = `sh -c '${gate.wait}; cat'`
  const slow = nats.start(['sub', ...other, '--raw', '-T', '--translate', translate])
  await until(async () => (await info('other')).num_ack_pending === 1)
  expect(await nats('consumer next WORK other --count 9 --raw')).toMatchObject({
    stdout: numbers(9, 1),
    code: 0,
  })
  gate.open()
  expect(await slow.done).toMatchObject({stdout: '0\n', code: 0})
})

test('a message that could not be read is not acknowledged', async () => {
  const args = await consumer('unread', 'pull')
  const {started, done} = nats.start(['sub', ...args, '--ack', '--raw'], {alone: true})
  const {child} = await started
  child!.stdout!.destroy()
  await done
  const {num_ack_pending: open, ack_floor: floor} = await info('unread')
  expect({open, floor: floor.stream_seq}).toEqual({open: 10, floor: 0})
})

test('a reader that exits early ends the command, and the messages are not acknowledged', async () => {
  let attempt = 0
  // `head` must exit within 50 ms. On a busy machine, this can take several attempts.
  await until(async () => {
    const name = `head${++attempt}`
    const args = await consumer(name, 'pull')
    const {stdout, code} = await nats.shell(`nats sub ${args.join(' ')} --raw | head -1`)
    expect({stdout, code}).toEqual({stdout: '0\n', code: 0})
    const {num_ack_pending: open, ack_floor: floor} = await info(name)
    return open === 10 && floor.stream_seq === 0
  })
})

test.each([
  ['sub --stream WORK --durable NAME --raw --count 3', 'pull', 3],
  ['sub --stream WORK --durable NAME --json --count 3', 'push', 3],
  ['sub to.NAME --ack --raw --count 3', 'push', 3],
  ['consumer next WORK NAME --count 3 --raw', 'pull', 3],
  ['consumer next WORK NAME --count 3 --json --term', 'pull', 3],
  ['consumer next WORK NAME --count 3 --raw --wait 100ms', 'pull', 3],
  ['consumer sub WORK NAME --raw', 'pull', 1],
] as const)(
  '%s acknowledges the printed messages, although the reader exits at once',
  async (command, kind, count) => {
    const name = `counted-${command.replace(/\W+/g, '-')}`
    await consumer(name, kind)
    const {stdout, code} = await nats.shell(
      `nats ${command.replace('NAME', name)} 2>err | head -${count}; cat err >&2; exit $PIPESTATUS`,
      {cwd: temporaryFolder()},
    )
    expect({lines: stdout.match(/\n/g)?.length, code}).toEqual({lines: count, code: 0})
    expect((await info(name)).ack_floor.stream_seq).toBe(count)
  },
)

test('after a reader exits early, messages that were not in the pipe are not acknowledged', async () => {
  await client.createStream('LONG')
  await client.store(
    Array.from({length: 10}, () => ({subject: 'long.a', body: 'x'.repeat(200_000)})),
  )

  const config = {durable_name: 'C', ack_policy: 'explicit', ack_wait: 60e9}
  await client.api('CONSUMER.DURABLE.CREATE.LONG.C', {stream_name: 'LONG', config})
  const {stdout, code} = await nats.shell(
    'nats sub --stream LONG --durable C --raw | head -1 | wc -c | xargs',
  )
  expect({stdout, code}).toEqual({stdout: '200001\n', code: 0})

  const after = await client.api('CONSUMER.INFO.LONG.C')
  const acknowledged = after.ack_floor.stream_seq
  expect(acknowledged).toBeLessThanOrEqual(1)
  // The command can end before the server has delivered all messages.
  expect(after.num_ack_pending + after.num_pending).toBe(10 - acknowledged)
})

test('--ack without a stream acknowledges messages that a push consumer sends to the subject', async () => {
  await consumer('plain', 'push')
  const {stdout, code} = await nats('sub to.plain --ack --raw --count 10')
  expect(stdout).toBe(numbers(10))
  expect(code).toBe(0)
  expect(await info('plain')).toMatchObject({num_ack_pending: 0, ack_floor: {stream_seq: 10}})
})

describe.each(['pull', 'push'] as const)('-T without acknowledgements on a %s consumer', (kind) => {
  let consumers = 0
  /** Returns a function that reads a new consumer of 10 messages to its end. */
  async function createReader(max_ack_pending: number) {
    const stream = `BACKLOG-${kind}-${++consumers}`
    await client.createStream(stream)
    await client.storeNumbers(`${stream.toLowerCase()}.a`, 10)
    const mode = kind === 'push' ? `--target to.${stream}` : '--pull'
    await nats(
      `consumer add ${stream} C ${mode} --ack explicit --wait 1h --max-pending=${max_ack_pending} --defaults`,
    )
    return (flags: string) => nats(`sub --stream ${stream} --durable C -T ${flags}`)
  }
  const UNREAD = /error: .* has 6 more messages, .*\n.* run: nats (.*)/

  test.each(['--no-ack --raw', '--no-ack --json', '--no-ack --count 8', '--report-subjects'])(
    'stops at max ack pending with %s, and names a command for the whole backlog',
    async (flags) => {
      const {stderr, code} = await (await createReader(4))(flags)
      expect({stderr, code}).toEqual({stderr: expect.stringMatching(UNREAD), code: 9})
      expect((await nats(`${UNREAD.exec(stderr)![1]} --raw`)).stdout).toBe(numbers(10))
    },
  )

  test('does not wait for the redelivery of messages that are already pending', async () => {
    const read = await createReader(4)
    expect((await read('--no-ack --count 1')).code).toBe(0)
    expect(await read('--no-ack')).toMatchObject({stderr: expect.stringMatching(UNREAD), code: 9})
  })

  test('succeeds if the consumer has no messages left', async () => {
    const read = await createReader(4)
    expect((await read('--raw --ack')).stdout).toBe(numbers(10))

    const {stdout, stderr, code} = await read('--raw --no-ack')
    expect({stdout, code}).toEqual({stdout: '', code: 0})
    expect(stderr).not.toContain('WARNING')
  })

  test.each([
    [10, '--no-ack'],
    [-1, '--no-ack'],
    [4, '--ack'],
  ])('reads everything with a max ack pending of %d and %s', async (max, flag) => {
    const {stdout, stderr, code} = await (await createReader(max))(`--raw ${flag}`)
    expect([stdout, code]).toEqual([numbers(10), 0])
    expect(stderr).not.toContain('WARNING')
  })
})

describe.each(['--report-subjects', '--report-subscriptions'])('counting with %s', (flag) => {
  let streams = 0
  async function prepare(retention: string, config: object) {
    const name = `COUNTED${flag}${++streams}`
    await client.createStream(name, {retention})
    const request = {stream_name: name, config: {durable_name: 'C', ...config}}
    await client.api(`CONSUMER.DURABLE.CREATE.${name}.C`, request)
    await client.storeNumbers(`${name.toLowerCase()}.a`, 10)
    return {name, line: `sub --stream ${name} --durable C -T ${flag}`}
  }

  test.each([
    ['workqueue', {ack_policy: 'explicit', max_deliver: 1}, 'use up the only delivery'],
    ['interest', {ack_policy: 'none'}, 'deletes delivered messages that are only counted'],
  ])('is refused with the retention %s and %j', async (retention, config, error) => {
    const {name, line} = await prepare(retention, config)
    await nats.fails(line, 2, error)
    expect((await client.api(`CONSUMER.INFO.${name}.C`)).num_pending).toBe(10)
  })

  test.each([
    ['workqueue', {ack_policy: 'explicit', max_deliver: 2}],
    ['limits', {ack_policy: 'none'}],
  ])('keeps all messages with the retention %s and %j', async (retention, config) => {
    const {name, line} = await prepare(retention, config)
    expect(await nats(line)).toMatchObject({code: 0, stdout: expect.stringMatching(/\b10\b/)})
    expect((await client.api(`STREAM.INFO.${name}`)).state.messages).toBe(10)
  })
})

test('--json does not hide that an existing consumer ignores a starting point', async () => {
  const {stderr} = await nats(['sub', ...(await consumer('start', 'pull')), '-T', '--last', '-j'])
  expect(stderr).toContain('--last is ignored')
})

test.each([
  ['reads all messages that fit into a request', {}, 10],
  ['stops before the next request', {max_batch: 4}, 4],
])('-T --no-ack that outlasts the ack wait %s, and repeats none', async (_, config, count) => {
  const name = `slow-${count}`
  const args = await consumer(name, 'pull', {ack_wait: 1e9, ...config})
  const slow = ['--translate', 'sh -c "sleep 0.3; cat"']
  const {stdout} = await nats(['sub', ...args, '-T', '--no-ack', '--raw', '--count', '10', ...slow])

  expect(stdout).toBe(numbers(count))
  expect(await info(name)).toMatchObject({delivered: {consumer_seq: count}})
})

test('-T --no-ack ends before a push consumer with a short ack wait redelivers', async () => {
  const args = await consumer('short-wait', 'push', {ack_wait: 7e8})
  const {stdout} = await nats(['sub', ...args, '-T', '--no-ack', '--raw'])
  expect(stdout).toBe(numbers(10))
})

test('-T --no-ack stops at a redelivery that overtakes the last messages', async () => {
  // The proxy turns the fifth message into a redelivery of the first.
  const args = await consumer('overtaken', 'push')
  const {url} = await startProxy(server, (socket, upstream) => {
    socket.pipe(upstream)
    splitOperations(upstream, (_line, bytes) => {
      socket.write(bytes.toString().replace('.overtaken.1.5.5.', '.overtaken.2.1.5.'))
    })
  })
  const {stdout, code} = await nats(['sub', ...args, '-T', '--no-ack', '--raw', '-s', url])
  expect({stdout, code}).toEqual({stdout: numbers(4), code: 0})
})
