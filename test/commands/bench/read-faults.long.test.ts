import {describe, expect, test} from 'vitest'
import {bench, readBenchmark} from '#support/run/bench.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startLeafNode, startServer} from '#support/servers/server.ts'

/** Flags that make a benchmark last long enough for a restart of the server. */
const SLOW = '--msgs 100 --sleep 30ms --idle-timeout 20s'

describe('after a restart of the server, continues and counts exactly', async () => {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await client.createStream('IN', {allow_direct: true})
  await client.storeNumbers('in.x', 100)
  await client.nc.flush()

  /** The connections that received more than a few messages. */
  async function busy(): Promise<number[]> {
    const answer = await fetch(`${server.httpUrl}/connz`)
    const {connections} = (await answer.json()) as {connections: {cid: number; out_msgs: number}[]}
    return connections.filter(({out_msgs}) => out_msgs > 25).map(({cid}) => cid)
  }

  test.each([
    `js ordered --stream IN --batch 10 ${SLOW}`,
    `js consume --stream IN --batch 20 --clients 2 ${SLOW}`,
    `js fetch --stream IN --batch 20 ${SLOW}`,
    `js consume --stream IN --doubleack ${SLOW}`,
    `js get sync --stream IN ${SLOW}`,
    `js get batch --stream IN --batch 1 ${SLOW}`,
    `kv put ${SLOW}`,
    `kv get ${SLOW}`,
    'object put --size 32KiB --duration 2s',
    'object get --duration 2s',
  ])('%s', async (words) => {
    if (words.startsWith('kv get')) await server.nats('bench kv put --msgs 100')
    if (words.startsWith('object get')) await server.nats('bench object put --msgs 10 --size 32KiB')
    const before = await busy()
    const running = server.nats.start(`bench ${words} --json`)
    await until(async () => running.hasEnded || (await busy()).some((cid) => !before.includes(cid)))
    await server.restart()

    const {stdout, stderr, code} = await running.done
    const {run} = readBenchmark(stdout, stderr)
    expect({code, errors: run.error_messages}).toEqual({code: 0, errors: []})
    expect(run.reconnects).toBeGreaterThan(0)

    if (words.startsWith('object')) expect(run.messages).toBeGreaterThan(0)
    else expect(run.messages).toBe(100)

    if (words.startsWith('kv put')) {
      expect((await client.api('STREAM.INFO.KV_benchbucket')).state.num_subjects).toBe(100)
    }
  })
})

test('reaches streams and buckets through a domain or an API prefix', {
  timeout: 100_000,
}, async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  const nats = program.on(() => leaf.url)
  const far = await connectTo(hub.url)
  await far.createStream('FAR', {allow_direct: true})
  await far.storeNumbers('far.x', 50)

  const domain = '--js-domain hub'
  const prefix = '--js-api-prefix $JS.hub.API'
  for (const words of [
    ...['ordered', 'consume', 'fetch', 'get sync', 'get batch'].map(
      (kind) => `js ${kind} --stream FAR ${domain}`,
    ),
    ...['kv put', 'kv get', 'object put --size 10KiB', 'object get'].map(
      (kind) => `${kind} --bucket B ${domain}`,
    ),
    `js consume --stream FAR ${prefix}`,
    `kv put --bucket B ${prefix}`,
    `object get --bucket B ${prefix}`,
  ]) {
    const {run, result, code} = await bench(nats, `${words} --msgs 50`)
    expect({words, code, messages: run.messages, errors: run.errors}).toEqual({
      words,
      code: 0,
      messages: 50,
      errors: 0,
    })
    const streams: Record<string, string> = {js: 'FAR', kv: 'KV_B', object: 'OBJ_B'}
    const [topic = ''] = words.split(' ')
    expect(result.stream!.name).toBe(streams[topic])
  }

  expect((await far.api('STREAM.NAMES')).streams.sort()).toEqual(['FAR', 'KV_B', 'OBJ_B'])
})

test('ends at once if permission is denied', async () => {
  const {nats, url} = await startServer({
    jetstream: true,
    config: `authorization { users: [
      {user: all, password: p}
      {user: blind, password: p, permissions: {publish: {deny: ["$JS.API.CONSUMER.INFO.>"]}}}
      {user: some, password: p, permissions: {publish: {deny: ["$JS.API.CONSUMER.MSG.NEXT.>", "$JS.API.DIRECT.GET.>", "$KV.>", "$O.>"]}}}
    ] }`,
  })

  const all = url.replace('://', '://all:p@')
  const client = await connectTo(all)
  await client.createStream('S', {allow_direct: true})
  await client.storeNumbers('s.x', 10)
  await nats('bench kv put --msgs 10', {env: {NATS_URL: all}})
  await nats('bench object put --msgs 1', {env: {NATS_URL: all}})

  const env = {NATS_URL: url.replace('://', '://some:p@')}
  const kinds = [
    'js consume --stream S',
    'js fetch --stream S',
    'js get sync --stream S',
    'js get batch --stream S',
  ]

  for (const words of [...kinds, 'kv put', 'kv get']) {
    const {stderr, code} = await nats(`bench ${words} --msgs 10`, {env})
    expect({words, code, stderr}).toEqual({
      words,
      code: 4,
      stderr: expect.stringMatching(/not permitted/),
    })
  }

  const blind = {NATS_URL: url.replace('://', '://blind:p@')}
  expect(await bench(nats, 'js consume --stream S --msgs 10', {env: blind})).toMatchObject({
    code: 0,
    stderr: '',
  })
})

test.each(['2.9', '2.10'] as const)('works with server version %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version})
  await nats('bench js pub async old --create --storage memory --msgs 100')
  const kinds = [
    'js ordered',
    'js ordered --batch 20',
    'js consume',
    'js fetch --filter old',
    'js get sync',
  ]

  for (const words of [...kinds, 'kv put', 'kv get', 'object put --size 1KiB', 'object get']) {
    const {run, code} = await bench(nats, `${words} --msgs 100`)
    expect({words, code, messages: run.messages}).toEqual({words, code: 0, messages: 100})
  }

  await nats.fails('bench js get batch', 1, 'is too old for: a batched direct get (2.11.0)')
})

test.each(['--doubleack', '--batch 1'])(
  'js consume %s goes on with a new leader',
  async (flags) => {
    const {nats, url} = await startCluster(3)
    const client = await connectTo(url)
    await client.createStream('R', {num_replicas: 3})
    await client.storeNumbers('r.x', 5000)
    await nats('consumer add R C --pull --wait 5s --defaults')

    const running = bench(
      nats,
      `js consume --stream R --consumer C --msgs 4000 --clients 2 ${flags}`,
    )
    await until(async () => (await client.api('CONSUMER.INFO.R.C')).ack_floor.stream_seq > 0)
    await client.api('CONSUMER.LEADER.STEPDOWN.R.C')
    expect(await running).toMatchObject({code: 0, run: {messages: 4000, errors: 0}})
  },
)
