import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

test('before 2.15, a backup that lacks consumers is kept, and is incomplete', async () => {
  const {nats, url} = await startCluster(3, {version: '2.10'})
  const {api, createStream} = await connectTo(url)
  const cwd = temporaryFolder()
  await createStream('S', {num_replicas: 2})
  const add = (name: string, replicas: number) =>
    api(`CONSUMER.DURABLE.CREATE.S.${name}`, {
      stream_name: 'S',
      config: {durable_name: name, ack_policy: 'explicit', num_replicas: replicas},
    })

  // The tar file has a long name in an entry of its own.
  await add('L'.repeat(120), 2)
  expect((await nats('backup stream S saved', {cwd})).stderr).toBe('')

  const {leader} = (await api('STREAM.INFO.S')).cluster
  const elsewhere: string[] = []
  for (let i = 0; elsewhere.length < 2; i++) {
    if ((await add(`W${i}`, 1)).cluster.leader !== leader) elsewhere.push(`W${i}`)
  }
  const {code, stdout, stderr} = await nats('backup account . -f --critical-warnings --json', {cwd})
  expect(stderr).toContain(`the stream's leader: ${elsewhere.sort().join(', ')}\n`)
  expect({code, ...JSON.parse(stdout)}).toMatchObject({code: 9, warnings: [], failed: []})

  const line = 'backup stream S single --json'
  const single = await nats.fails(line, 9, 'as many replicas as their stream has', {cwd})
  expect(JSON.parse(single.stdout).missing_consumers).toEqual(elsewhere)
  await nats.fails(line, 0, 'lacks these consumers', {cwd, env: {NATS_COMPAT: 'go'}})

  const without = await nats('backup stream S other --no-consumers --trace', {cwd})
  expect(without.stderr).not.toMatch(/WARNING|CONSUMER\.LIST/)
  expect(without.code).toBe(0)

  for (const name of elsewhere) await nats(`consumer edit S ${name} --replicas 2 --force`)
  await until(async () => (await nats('backup stream S complete', {cwd})).code === 0)
})

test('a cluster of 2.15 prints one notice of acknowledged messages above the ack floor', async () => {
  const {nats, url} = await startCluster(3)
  const {api, createStream, storeNumbers} = await connectTo(url)
  const backUp = async () => (await nats('backup account . -f', {cwd: temporaryFolder()})).stderr
  for (const name of ['A', 'B']) {
    await createStream(name, {num_replicas: 3})
    await storeNumbers(`${name.toLowerCase()}.a`, 5)
    await nats.each([
      `consumer add ${name} W --pull --wait 1h --defaults`,
      `consumer next ${name} W --no-ack`,
    ])
  }
  expect(await backUp()).toBe('')

  for (const name of ['A', 'B']) {
    await nats(`consumer next ${name} W --count 4`)
    await until(async () => (await api(`CONSUMER.INFO.${name}.W`)).num_ack_pending === 1)
  }
  expect(await backUp()).toMatch(/^\S+ A cluster saves only the ack floor .* by A > W, B > W\n$/)
})

test('a consumer in memory, which no backup before 2.15 can have, is only a warning', async () => {
  const {nats} = await startServer({jetstream: true, version: '2.10'})
  await nats.each([
    'stream add ORDERS --subjects orders --defaults',
    'consumer add ORDERS CACHE --pull --memory --defaults',
    'consumer add ORDERS BILLING --pull --defaults',
  ])
  const options = {cwd: temporaryFolder()}
  const line = 'backup stream ORDERS one --json'
  const {stdout} = await nats.fails(line, 0, 'lacks these consumers', options)
  expect(JSON.parse(stdout).missing_consumers).toEqual(['CACHE'])
  await nats.fails('backup account all --force', 0, 'lacks these consumers', options)
})
