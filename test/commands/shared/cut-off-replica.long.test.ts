import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startBalancer} from '#support/proxies/balancer.ts'
import {type Client, connectTo, numbers, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

const WAITING = /Cannot read stream \w+ for \d+s: the stream has no leader; still trying/
const STREAMS = ['ORDERS', 'GAPS', 'KV_CONFIG', 'OBJ_FILES']

/** `Client.api` would wait for a leader. */
async function waitUntilLeaderless({nc}: Client, stream: string): Promise<void> {
  await until(async () => {
    const reply = await nc
      .request(`$JS.API.STREAM.INFO.${stream}`, '', {timeout: 1000})
      .catch(() => {})
    const info = reply?.json<{cluster?: {leader?: string}}>()
    return info?.cluster !== undefined && !info.cluster.leader
  })
}

/** Stores messages, keys and the files of `folder` while the third server is cut off. */
async function leaveBehind(version: ServerVersion) {
  const servers = await startDivisibleCluster(3, {version})
  const [majority, minority] = [servers[0]!, servers[2]!]
  const client = await connectTo(majority.url)
  await client.createStream('ORDERS', {num_replicas: 3})
  await client.createStream('GAPS', {num_replicas: 3})
  await majority.nats.json('kv add CONFIG --replicas 3 --history 5')
  await majority.nats.json('object add FILES --replicas 3')
  const alone = await connectTo(minority.url)
  for (const stream of STREAMS) {
    await until(async () => {
      const {cluster} = await alone.api(`STREAM.INFO.${stream}`)
      return cluster.replicas.every(({current}: {current: boolean}) => current)
    })
  }

  const heal = servers.cutOff([minority])
  for (const stream of STREAMS) await waitUntilLeaderless(alone, stream)
  for (const stream of STREAMS) await client.leaderOf(stream)
  await client.api('STREAM.NAMES')

  const folder = temporaryFolder('site-')
  writeFileSync(join(folder, 'index.html'), 'hello')
  await client.storeDuringFailover('orders.new', 3)
  // Not in ORDERS: a replica that is catching up delivers a message before it applies its deletion.
  await client.storeDuringFailover('gaps.new', 3)
  await client.api('STREAM.MSG.DELETE.GAPS', {seq: 2})
  await majority.nats.json('kv put CONFIG theme dark')
  expect(await majority.nats(['object', 'sync', folder, 'FILES'])).toMatchObject({code: 0})
  return {nats: minority.nats, heal, folder}
}

test.each(['newest', '2.10', '2.9'] as const)(
  'readers on a server that is cut off wait, and read everything after the partition (%s)',
  async (version) => {
    const {nats, heal, folder} = await leaveBehind(version)
    const expected = {
      'stream cat ORDERS --raw': /^0\n1\n2\n$/,
      'stream cat ORDERS --last 1 --raw': /^2\n$/,
      'stream grep ORDERS 2 --raw': /^2\n$/,
      'stream subjects ORDERS': /orders\.new/,
      'stream gaps GAPS': /1 gap found/,
      'sub --stream ORDERS --all --terminate-at-end --raw': /^0\n1\n2\n$/,
      'kv ls CONFIG': /^theme\n$/,
      'kv history CONFIG theme': /dark/,
      'kv export CONFIG': /"theme"/,
      'object ls FILES': /index\.html/,
      [`object sync ${folder} FILES --down --delete --force`]: /^/,
    }

    const readers = []
    for (const [line, output] of Object.entries(expected)) {
      readers.push({line, output, running: nats.start(line)})
    }
    for (const {running} of readers) await running.waitFor('stderr', WAITING)
    heal()

    for (const {line, output, running} of readers) {
      const result = {line, ...(await running.done)}
      expect(result).toMatchObject({line, stdout: expect.stringMatching(output), code: 0})
    }
    expect(readFileSync(join(folder, 'index.html'), 'utf8')).toBe('hello')
  },
)

test('on a server that stays cut off, readers fail after a minute, and delete nothing', async () => {
  const {nats, folder} = await leaveBehind('newest')
  const lines = ['stream cat ORDERS', `object sync ${folder} FILES --down --delete --force`]
  const readers = lines.map((line) => nats.start(line))

  const {state, cluster} = await nats.json('stream info ORDERS')
  expect({messages: state.messages, leader: cluster.leader}).toEqual({messages: 0})

  // These only add a count to their result, so they do not wait for it.
  for (const [line, code, text] of [
    ['object info FILES', 0, 'Cannot count the objects: the stream has no leader'],
    ['stream rm ORDERS', 2, '0 messages (0 B; no leader, so there may be more)'],
    ['kv del CONFIG', 2, 'Really delete bucket CONFIG'],
    ['object del FILES', 2, 'Really delete bucket FILES'],
  ] as const) {
    const {stderr} = await nats.fails(`${line} --timeout 2s`, code, text)
    expect(stderr).not.toMatch(WAITING)
  }

  // A forecast needs the leader, but a repair does not.
  for (const line of [
    'stream purge ORDERS',
    'stream edit ORDERS --max-msgs 1 --dry-run',
    'stream edit ORDERS --replicas 1 --max-msgs 1 --dry-run',
    'kv edit CONFIG --history 1',
  ]) {
    await nats.fails(`${line} --timeout 1s`, 6, 'has no leader')
  }
  await nats.fails(
    'stream edit ORDERS --replicas 1 --timeout 1s',
    2,
    'not checked what this deletes',
  )

  const exporting = nats.start(['kv', 'export', 'CONFIG', join(folder, 'config.jsonl')])
  await exporting.waitFor('stderr', WAITING)
  exporting.kill()
  expect(await exporting.done).toMatchObject({stdout: '', code: 130})

  for (const {done} of readers) {
    expect(await done).toMatchObject({
      stdout: '',
      stderr: expect.stringMatching(
        /could not read stream \w+ for 1m\ds: the stream has no leader/,
      ),
      code: 6,
    })
  }
  expect(readdirSync(folder)).toEqual(['index.html'])
})

test('a follower that reconnects to a server that is cut off does not start again', async () => {
  const servers = await startDivisibleCluster(3)
  const [majority, minority] = [servers[0]!, servers[2]!]
  const client = await connectTo(majority.url)
  await client.createStream('JOBS', {num_replicas: 3, retention: 'workqueue'})
  await client.storeDuringFailover('jobs.new', 1)

  const heal = servers.cutOff([minority])
  await waitUntilLeaderless(await connectTo(minority.url), 'JOBS')
  await client.storeDuringFailover('jobs.new', 1, 1)
  await client.api('STREAM.NAMES')
  const balancer = await startBalancer(majority)
  const follower = majority.nats
    .on(() => balancer.url)
    .start('sub --stream JOBS --all --count 3 --raw')
  await follower.waitFor('stdout', /1\n/)

  balancer.target = minority
  balancer.cut()
  await follower.waitFor('stderr', /still trying|starts again/)
  heal()
  await client.storeDuringFailover('jobs.new', 1, 2)

  const {stdout, stderr, code} = await follower.done
  expect({stdout, code}).toEqual({stdout: numbers(3), code: 0})
  expect(stderr).not.toContain('starts again')
})

test('the old TTLs of a stream are counted up to the end that its leader reports', async () => {
  const servers = await startDivisibleCluster(3)
  const [majority, minority] = [servers[0]!, servers[2]!]
  const client = await connectTo(majority.url)
  await client.createStream('ORDERS', {num_replicas: 3, allow_msg_ttl: true})
  await majority.nats.json('stream add COPY --source ORDERS --replicas 3 --defaults')
  const countCopies = async ({httpUrl}: {httpUrl?: string}) => {
    type Jsz = {account_details: {stream_detail?: {name: string; state: {messages: number}}[]}[]}
    const jsz = (await (await fetch(`${httpUrl}/jsz?streams=1`)).json()) as Jsz
    const streams = jsz.account_details.flatMap(({stream_detail = []}) => stream_detail)
    return streams.find(({name}) => name === 'COPY')?.state.messages
  }
  await client.storeDuringFailover('orders.new', 1)
  await until(async () => (await countCopies(minority)) === 1)

  const heal = servers.cutOff([minority])
  await waitUntilLeaderless(await connectTo(minority.url), 'COPY')
  await client.leaderOf('ORDERS')
  await majority.nats.json('pub orders.new late --jetstream -H Nats-TTL:1h')
  await until(async () => (await countCopies(majority)) === 2)

  const line = 'stream edit COPY --allow-msg-ttl --dry-run --timeout 1m --trace'
  const editing = minority.nats.start(line)
  await editing.waitFor('stderr', /STREAM\.INFO\.COPY.*"state":.*STREAM\.INFO\.COPY/s)
  heal()
  const {stdout, stderr, code} = await editing.done
  expect(stdout + stderr).toContain('Nats-TTL header already')
  expect(code).toBe(10)
})

test('lint reports an object store without a leader, and does not wait to read it', async () => {
  const servers = await startDivisibleCluster(3)
  await servers[0]!.nats.json('object add FILES --replicas 2')
  const {cluster} = await (await connectTo(servers[0]!.url)).api('STREAM.INFO.OBJ_FILES')
  const leader = servers.find(({name}) => name === cluster.leader)!
  const follower = servers.find(({name}) => name === cluster.replicas[0].name)!

  servers.cutOff([leader])
  const client = await connectTo(follower.url)
  await waitUntilLeaderless(client, 'OBJ_FILES')
  await client.api('STREAM.NAMES')
  const unchecked = 'orphaned chunks in OBJ_FILES: the stream has no leader'
  const {stderr} = await follower.nats.fails('lint OBJ_FILES', 10, unchecked)
  expect(stderr).not.toMatch(WAITING)
})
