import {beforeAll, describe, expect, test} from 'vitest'
import {type Client, connectTo, numbers, until} from '#support/servers/client.ts'
import {
  startCluster,
  startServer,
  type TestCluster,
  type TestServer,
} from '#support/servers/server.ts'

describe('a server that restarts', () => {
  test('causes no gaps or duplicates', async () => {
    const own = await startServer({jetstream: true})
    const {storeNumbers, createStream} = await connectTo(own.url)
    await createStream('AGAIN', {allow_direct: true})
    await storeNumbers('again.a', 1000)

    const readers = [
      {args: '--stream AGAIN', first: 0},
      {args: '--stream AGAIN --direct', first: 0},
      {args: 'again.> --last-per-subject', first: 999},
    ].map(({args, first}) => ({
      args,
      first,
      running: own.nats.start(`sub ${args} --raw --count ${1500 - first}`),
    }))
    await Promise.all(readers.map(({running}) => running.waitFor('stdout', /(^|\n)999\n$/)))
    await own.kill()
    await own.restart()
    await (await connectTo(own.url)).storeNumbers('again.a', 600, 1000)

    for (const {args, first, running} of readers) {
      const {stdout, stderr, code} = await running.done
      expect(stdout, args).toBe(numbers(1500 - first, first))
      // --direct sends separate requests. A restart between two of them does not interrupt it.
      expect(stderr, args).toMatch(
        args.includes('--direct') ? /Reconnected to/ : /Reading resumes after sequence \d+: /,
      )
      expect(code, args).toBe(0)
    }
  })

  test('does not stop a durable consumer, and each message is acknowledged after it was shown', async () => {
    const own = await startServer({jetstream: true})
    const {storeNumbers, createStream, api} = await connectTo(own.url)
    await createStream('WORK')
    await storeNumbers('work.a', 500)

    const config = {durable_name: 'D', ack_policy: 'explicit', ack_wait: 1e9}
    await api('CONSUMER.DURABLE.CREATE.WORK.D', {stream_name: 'WORK', config})
    const running = own.nats.start('sub --stream WORK --durable D --ack --raw')
    await running.waitFor('stdout', /\n499\n$/)
    await own.kill()
    await own.restart()

    const client = await connectTo(own.url)
    await client.storeNumbers('work.a', 500, 500)
    await until(
      async () => (await client.api('CONSUMER.INFO.WORK.D')).ack_floor.stream_seq === 1000,
    )
    running.kill('SIGTERM')

    const {stdout, code} = await running.done
    const seen = new Set(stdout.trim().split('\n').map(Number))
    expect(seen.size).toBe(1000)
    expect(code).toBe(0)
  })
})

describe('a cluster', () => {
  let servers: TestCluster
  let client: Client
  beforeAll(async () => {
    servers = await startCluster(3)
    client = await connectTo(servers.url)
    return () => client.nc.close()
  })

  test.each(['workqueue', 'interest'])(
    'can have replicated streams with %s retention, which are readable',
    async (retention) => {
      const name = retention.toUpperCase()
      await client.createStream(name, {num_replicas: 3, retention})
      if (retention === 'interest') {
        await client.api(`CONSUMER.CREATE.${name}.C`, {
          stream_name: name,
          config: {name: 'C', ack_policy: 'explicit'},
        })
      }

      await client.storeNumbers(`${retention}.a`, 3)
      expect(await servers.nats(`sub --stream ${name} --raw -T`)).toMatchObject({
        stdout: numbers(3),
        code: 0,
      })
      expect(await servers.nats(`stream cat ${name} --raw`)).toMatchObject({
        stdout: numbers(3),
        code: 0,
      })
    },
  )

  test('whose leader is killed loses no messages, and readers receive them in order', async () => {
    await client.createStream('HA', {num_replicas: 3, allow_direct: true})
    await client.storeNumbers('ha.a', 1000)
    const args = 'sub --stream HA --raw --count 1300'
    const ordered = servers.nats.start(args, {timeout: 100_000})
    const direct = servers.nats.start(`${args} --direct`, {timeout: 100_000})
    await Promise.all([ordered, direct].map((running) => running.waitFor('stdout', /\n999\n/)))

    const {cluster} = await client.api('STREAM.INFO.HA')
    const leader = servers.find(({name}) => name === cluster.leader)!
    await client.storeDuringFailover('ha.a', 10, 1000)
    const storing = client.storeDuringFailover('ha.a', 290, 1010)
    await leader.kill()
    await storing

    const results = await Promise.all([ordered.done, direct.done])
    for (const {stdout, code} of results) {
      expect(stdout).toBe(numbers(1300))
      expect(code).toBe(0)
    }

    const {state} = await client.api('STREAM.INFO.HA')
    expect(state.messages).toBe(1300)
    await leader.restart()
  })
})

test('a signal removes the consumer and ends as a success', async () => {
  const own = await startServer({jetstream: true})
  const {createStream, storeNumbers, api} = await connectTo(own.url)
  await createStream('END')
  await storeNumbers('end.a', 3)

  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    const running = own.nats.start('sub end.> --all --raw')
    await running.waitFor('stdout', /2\n$/)
    expect((await api('CONSUMER.NAMES.END')).total).toBe(1)
    running.kill(signal)
    const {stdout, code} = await running.done
    expect({stdout, code}).toEqual({stdout: numbers(3), code: 0})
    expect((await api('CONSUMER.NAMES.END')).total).toBe(0)
  }
})

describe.each(['2.9', '2.10'] as const)('nats-server %s', (version) => {
  let server: TestServer
  let client: Client
  beforeAll(async () => {
    server = await startServer({jetstream: true, version})
    client = await connectTo(server.url)
    await client.createStream('OLD', {allow_direct: true})
    await client.storeNumbers('old.a', 5)
    await client.storeNumbers('old.b', 5, 5)
    return () => client.nc.close()
  })

  test.each<[string[], string]>([
    [['old.>', '--all'], numbers(10)],
    [['--stream', 'OLD', 'old.b'], numbers(5, 5)],
    [['old.a', '--last'], '4\n'],
    [['old.>', '--last-per-subject'], '4\n9\n'],
    [['old.>', '--start-sequence', '9'], numbers(2, 8)],
    [['old.>', '--since', '1h', '--count', '2'], numbers(2)],
  ])('supports sub %j', async (args, expected) => {
    expect(await server.nats(['sub', ...args, '--raw', '-T'])).toMatchObject({
      stdout: expected,
      code: 0,
    })
  })

  test('supports durable pull and push consumers', async () => {
    for (const push of [{}, {deliver_subject: 'to.me'}]) {
      const name = push.deliver_subject ? 'PUSH' : 'PULL'
      const config = {durable_name: name, ack_policy: 'explicit', ...push}
      await client.api(`CONSUMER.DURABLE.CREATE.OLD.${name}`, {stream_name: 'OLD', config})
      const {stdout, code} = await server.nats([
        'sub',
        '--stream',
        'OLD',
        '--durable',
        name,
        '--ack',
        '--raw',
        '-T',
      ])
      expect({stdout, code}).toEqual({stdout: numbers(10), code: 0})
      expect((await client.api(`CONSUMER.INFO.OLD.${name}`)).ack_floor.stream_seq).toBe(10)
    }
  })

  test('is reported as too old for newer flags', async () => {
    const {stdout, stderr, code} = await server.nats('sub old.> --all --direct -T')
    expect(stderr).toMatch(
      /error: the server, version [\d.]+, is too old for: --direct \(2\.11\.0\)\n/,
    )
    expect({stdout, code}).toEqual({stdout: '', code: 1})

    const several = await server.nats('sub old.a old.b --all -T --raw')
    if (version === '2.10') {
      expect(several).toMatchObject({stdout: numbers(10), code: 0})
    } else {
      expect(several).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('too old for: several subjects (2.10.0)'),
      })
    }
  })
})
