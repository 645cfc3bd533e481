import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startCluster, type TestCluster} from '#support/servers/server.ts'

let cluster: TestCluster
let client: Client
let kvm: Kvm

beforeAll(async () => {
  cluster = await startCluster(3, {name: 'kv'})
  client = await connectTo(cluster.url)
  kvm = new Kvm(client.nc)
})

/** Creates a bucket with three replicas as soon as all servers of the cluster are back. */
const create = (bucket: string, history: number) =>
  client.create(`KV_${bucket}`, () => kvm.create(bucket, {replicas: 3, history}))

const leaderOf = (bucket: string) => client.leaderOf(`KV_${bucket}`)

const entries = async (line: string) =>
  (await cluster.nats(line)).stdout
    .trim()
    .split('\n')
    .map((text) => JSON.parse(text))

test('acknowledged values are stored when a bucket loses its leader, and other writes report an error', async () => {
  await create('PUTS', 1)
  const old = await leaderOf('PUTS')

  const server = cluster.find(({name}) => name === old)!
  const acknowledged: string[] = []
  for (let i = 0; i < 30; i++) {
    if (i === 8) await server.kill()
    const {code, stderr, stdout} = await cluster.nats(`kv put PUTS k${i} v${i} --json`)
    if (code === 0) {
      acknowledged.push(`k${i} ${JSON.parse(stdout).revision}`)
    } else {
      expect({code, stderr}).toEqual({
        code: expect.toSatisfy((c) => [5, 6, 7].includes(c)),
        stderr: expect.stringMatching(/^nats: error: /),
      })
    }
  }

  expect(acknowledged.length).toBeGreaterThan(20)
  await server.restart()
  await leaderOf('PUTS')
  const found = (await entries('kv history PUTS > --json')).map(
    ({key, revision}) => `${key} ${revision}`,
  )
  expect(found).toEqual(expect.arrayContaining(acknowledged))
})

test('successive kv updates leave no gap when a bucket loses its leader', async () => {
  const kv = await create('COUNT', 64)
  await kv.put('n', '0')
  const old = await leaderOf('COUNT')

  const server = cluster.find(({name}) => name === old)!
  let unconfirmed = 0
  for (let i = 1; i <= 20; i++) {
    if (i === 5) await server.kill()
    // Reads fail until the next leader is elected.
    let read = ''
    await until(async () => {
      read = (await cluster.nats('kv get COUNT n --json')).stdout
      return read !== ''
    })

    const {value, revision} = JSON.parse(read)
    const {code} = await cluster.nats(`kv update COUNT n ${Number(value) + 1} ${revision}`)
    if (code !== 0) unconfirmed++
  }

  await server.restart()
  const values = (await entries('kv history COUNT n --json')).map(({value}) => Number(value))
  expect(values).toEqual(Array.from({length: values.length}, (_, i) => i))
  expect(values.length).toBeGreaterThanOrEqual(21 - unconfirmed)
})

test('kv get reads a value from a replica without a leader, and exits with 9', async () => {
  const kv = await create('REPLICA', 1)
  await kv.put('k', 'v')
  const leader = await leaderOf('REPLICA')
  const first = cluster.find(({name}) => name !== leader)!
  const others = cluster.filter((server) => server !== first)

  // A replica subscribes to direct reads some seconds after it received the stream, and never does
  // without a leader.
  await until(async () => {
    const response = await fetch(`${first.httpUrl}/subsz?subs=1&limit=10000`)
    return (await response.text()).includes('DIRECT.GET.KV_REPLICA')
  })
  for (const server of others) await server.kill()
  const {nc} = await connectTo(first.url)

  const isAnswered = () =>
    nc.request('$JS.API.DIRECT.GET.KV_REPLICA.$KV.REPLICA.k', '', {timeout: 1000}).then(
      () => true,
      () => false,
    )
  await until(isAnswered)

  const {stdout, stderr, code} = await first.nats('kv get REPLICA k --raw --timeout 1s')
  for (const server of others) await server.restart()
  expect({stdout, code}).toEqual({stdout: 'v', code: 9})
  expect(stderr).toContain('the value comes from a replica, and may be outdated')
})
