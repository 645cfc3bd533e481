import {randomBytes} from 'node:crypto'
import {existsSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startHoldingProxy} from '#support/proxies/hold.ts'
import {type Client, connectTo, numbers, until} from '#support/servers/client.ts'
import {startCluster, type TestServer} from '#support/servers/server.ts'

const KILOBYTE = 1000
const servers = await startCluster(3)

describe('reading and backing up a stream while servers of its cluster fail', () => {
  const newClient = () => connectTo(servers.url)
  const args = (...rest: string[]) => ['--timeout', '3s', 'stream', ...rest]

  /** Waits until a stream has a leader, and returns that server. */
  async function leaderOf(client: Client, stream: string): Promise<TestServer> {
    const leader = await client.leaderOf(stream)
    return servers.find(({name}) => name === leader)!
  }

  const create = (client: Client, stream: string) => client.createStream(stream, {num_replicas: 3})

  test('cat continues without missing or repeating a message', async () => {
    const client = await newClient()
    await create(client, 'READ')
    await client.storeNumbers('read.a', 20_000)
    const running = servers.nats.start(
      args('cat', 'READ', '--raw', '--follow', '--limit', '22000'),
      {timeout: 100_000},
    )
    await running.waitFor('stdout', /\n1000\n/)
    await client.api('STREAM.LEADER.STEPDOWN.READ')
    await leaderOf(client, 'READ')
    await client.storeDuringFailover('read.a', 1000, 20_000)
    await running.waitFor('stdout', /\n20999\n/)

    const victim = await consumerServer(client, 'READ')
    await victim.kill()
    await leaderOf(client, 'READ')
    await client.storeDuringFailover('read.a', 1000, 21_000)

    const {stdout, stderr, code} = await running.done
    await victim.restart()
    expect(stdout).toBe(numbers(22_000))
    expect(stderr).toMatch(/Reading resumes after sequence \d+: /)
    expect(code).toBe(0)
  })

  /** Returns the server that is the leader of the only consumer of a stream. */
  async function consumerServer({api}: Client, stream: string): Promise<TestServer> {
    const {consumers} = await api(`CONSUMER.LIST.${stream}`)
    return servers.find(({name}) => name === consumers[0].cluster.leader)!
  }

  describe('backup', () => {
    const COUNT = 4000
    const startBackup = async (client: Client, stream: string) => {
      const subject = `${stream.toLowerCase()}.a`
      await create(client, stream)
      await client.store(
        Array.from({length: COUNT}, () => ({subject, body: randomBytes(KILOBYTE)})),
      )

      const folder = join(temporaryFolder(), 'backup')
      const small = ['--chunk-size', '1k', '--window-size', '1k']
      const running = servers.nats.start(args('backup', stream, folder, ...small), {
        timeout: 100_000,
      })
      await running.waitFor('stdout', /Starting backup/)
      return {folder, running}
    }

    async function countRestored(client: Client, stream: string, folder: string): Promise<number> {
      await client.api(`STREAM.DELETE.${stream}`)
      expect(await servers.nats(args('restore', folder), {timeout: 100_000})).toMatchObject({
        code: 0,
      })
      return (await client.api(`STREAM.INFO.${stream}`)).state.messages
    }

    test('loses nothing when the stream gets another leader', async () => {
      const client = await newClient()
      const {folder, running} = await startBackup(client, 'STEP')
      await client.api('STREAM.LEADER.STEPDOWN.STEP')
      expect(await running.done).toMatchObject({code: 0})
      expect(await countRestored(client, 'STEP', folder)).toBe(COUNT)
    })

    test('starts over when the leader is killed', async () => {
      const client = await newClient()
      const {folder, running} = await startBackup(client, 'KILL')
      const victim = await leaderOf(client, 'KILL')
      await victim.kill()

      const {stderr, code} = await running.done
      await victim.restart()
      expect(stderr).toMatch(/Restarting the backup of KILL: /)
      expect(code).toBe(0)

      await until(() =>
        client
          .api('STREAM.INFO.KILL')
          .then(({cluster}) => cluster.replicas.every(({current}: {current: boolean}) => current)),
      )
      expect(await countRestored(client, 'KILL', folder)).toBe(COUNT)
    })
  })

  test('a backup continues on another server when the connected one freezes', async () => {
    const client = await newClient()
    await create(client, 'FROZEN')
    const messages = Array.from({length: 2000}, () => ({
      subject: 'frozen.a',
      body: randomBytes(KILOBYTE),
    }))
    await client.store(messages)

    const [stuck] = servers
    const dam = await startHoldingProxy(stuck!, 10 * KILOBYTE)
    const folder = join(temporaryFolder(), 'backup')
    const small = ['--chunk-size', '10k', '--window-size', '10k']

    const running = servers.nats.start(
      ['-s', dam.url, ...args('backup', 'FROZEN', folder, ...small)],
      {
        timeout: 100_000,
      },
    )
    await dam.filledBy(running)
    await stuck!.freeze()
    dam.open()

    const {stderr, code} = await running.done
    stuck!.thaw()
    expect(stderr).toMatch(/Restarting the backup of FROZEN: no data received for 3s/)
    expect(code).toBe(0)

    const {state} = JSON.parse(readFileSync(join(folder, 'backup.json'), 'utf8'))
    expect(state.messages).toBe(messages.length)
  })

  test('without a quorum, cat and backup fail within the timeout and leave no files', async () => {
    const client = await newClient()
    await create(client, 'QUORUM')
    await client.storeNumbers('quorum.a', 10)

    // Kill the leader, too: if it remained alone, it would notice the lost quorum only after some
    // time.
    const leader = await leaderOf(client, 'QUORUM')
    const killed = [leader, servers.find((server) => server !== leader)!]
    await Promise.all(killed.map((server) => server.kill()))
    const folder = join(temporaryFolder(), 'backup')
    const [cat, backup] = await Promise.all([
      servers.nats(args('cat', 'QUORUM')),
      servers.nats(args('backup', 'QUORUM', folder)),
    ])

    for (const {stdout, stderr, code} of [cat, backup]) {
      expect(stdout).toBe('')
      expect(stderr).toMatch(/no answer to .* within 3s|temporarily unavailable/)
      expect([1, 6]).toContain(code)
    }

    expect(existsSync(folder)).toBe(false)
    await Promise.all(killed.map((server) => server.restart()))
  })
})

test('each acknowledged increment is counted once when the leader of a counter is killed', async () => {
  const client = await connectTo(servers.url)
  const flags = {allow_msg_counter: true, allow_direct: true, num_replicas: 3}
  await client.createStream('CTR', flags)
  const {cluster} = await client.api('STREAM.INFO.CTR')
  const leader = servers.find(({name}) => name === cluster.leader)!

  const acknowledged: number[] = []
  let unknown = 0
  for (let i = 0; i < 30; i++) {
    if (i === 8) await leader.kill()
    const {stdout, stderr, code} = await servers.nats('counter increment ctr.a 1')
    if (code === 0) acknowledged.push(Number(stdout))
    else if (stderr.includes('it may or may not be stored')) unknown++
    else expect([6, 7], stderr).toContain(code)
  }

  await leader.restart()

  expect(acknowledged.length).toBeGreaterThan(20)
  expect(new Set(acknowledged).size).toBe(acknowledged.length)
  let total = 0
  await until(async () => {
    const {stdout, code} = await servers.nats('counter get ctr.a')
    total = Number(stdout)
    return code === 0 && total >= Math.max(...acknowledged)
  })
  expect(total).toBeGreaterThanOrEqual(acknowledged.length)
  expect(total).toBeLessThanOrEqual(acknowledged.length + unknown)
})

test('reading and consuming continue on another server when the connected one freezes', async () => {
  const admin = await connectTo(servers.url)
  await admin.createStream('ICE', {num_replicas: 3, allow_direct: true})

  // Messages that were delivered to the frozen server are redelivered after `ack_wait`.
  const config = {durable_name: 'C', ack_policy: 'explicit', ack_wait: 2e9, num_replicas: 3}
  await admin.api('CONSUMER.CREATE.ICE.C', {stream_name: 'ICE', config})
  const busy = [await admin.leaderOf('ICE'), await admin.leaderOf('ICE', 'C')]
  const frozen = servers.find(({name}) => !busy.includes(name))!
  const others = servers.filter((server) => server !== frozen)
  const client = await connectTo(others.map(({url}) => url).join(','), {ignoreClusterUpdates: true})
  await client.storeNumbers('ice.x', 1000)

  const running = [
    'stream cat ICE --raw --follow --limit 2000',
    'sub --stream ICE --raw --count 2000',
    'sub --stream ICE --direct --raw --count 2000',
    'consumer next ICE C --raw --count 2000',
  ].map((line) => servers.nats.start(`${line} --timeout 4s -s ${frozen.url}`, {timeout: 90_000}))
  await Promise.all(running.map((command) => command.waitFor('stdout', /\n999\n/)))
  await until(async () => (await client.api('CONSUMER.INFO.ICE.C')).num_ack_pending === 0)

  await frozen.freeze()
  await client.storeNumbers('ice.x', 1000, 1000)
  for (const command of running) {
    const {stdout, stderr, code} = await command.done
    expect(stderr).toMatch(/>>> Disconnected due to: the server does not answer pings/)
    expect(stderr).toMatch(/>>> Reconnected to/)
    const bodies = stdout.trimEnd().split('\n').map(Number)
    expect({lines: bodies.length, code}, stderr).toEqual({lines: 2000, code: 0})

    // `consumer next` prints redelivered messages after newer ones.
    if (command === running.at(-1)) bodies.sort((a, b) => a - b)
    expect(bodies).toEqual(Array.from({length: 2000}, (_, i) => i))
  }

  frozen.thaw()
})
