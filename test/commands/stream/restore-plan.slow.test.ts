import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Client, connectTo, numbers, until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const [server, cluster] = await Promise.all([startServer({jetstream: true}), startCluster(3)])
const [client, clustered] = await Promise.all([connectTo(server.url), connectTo(cluster.url)])
const cwd = temporaryFolder()
const nats = (line: string) => server.nats(line, {cwd})
const inCluster = (line: string) => cluster.nats(line, {cwd})

const readInfo = (from: Client, stream: string) => from.api(`STREAM.INFO.${stream}`)
const listConsumers = async (from: Client, stream: string) =>
  (await from.api(`CONSUMER.NAMES.${stream}`)).consumers

function addConsumer(to: Client, stream: string, name: string, config = {}) {
  return to.api(`CONSUMER.CREATE.${stream}.${name}`, {
    stream_name: stream,
    config: {durable_name: name, ack_policy: 'explicit', ...config},
  })
}

test('a dry run prints the plan, and restores nothing', async () => {
  await client.createStream('PLAN', {allow_msg_ttl: true})
  await client.store([
    {subject: 'plan.a', headers: {'Nats-TTL': '2s'}},
    {subject: 'plan.a', headers: {'Nats-TTL': 'never'}},
    {subject: 'plan.a'},
  ])
  await addConsumer(client, 'PLAN', 'C')
  await nats('consumer next PLAN C --count 2 --no-ack')
  await nats('backup stream PLAN plan')
  const {state} = JSON.parse(readFileSync(join(cwd, 'plan/backup.json'), 'utf8'))
  await until(async () => (await readInfo(client, 'PLAN')).state.messages === 2)
  await client.api('STREAM.DELETE.PLAN')

  const {stdout, stderr, code} = await nats('backup restore stream plan --dry-run')
  expect(code).toBe(10)
  expect(stdout).toContain(`Stream PLAN: ${state.messages} messages, 1 consumer, 1 replica`)
  expect(stdout).toMatch(/unacknowledged messages? to redeliver/)
  // On a busy machine, the message may have expired before the backup.
  expect(stderr.includes('the header Nats-TTL deletes 1 message')).toBe(state.messages === 3)
  await expect(readInfo(client, 'PLAN')).rejects.toThrow('not found')
})

test('failed jobs of a work queue in a cluster are kept, or nothing is restored', async () => {
  await clustered.createStream('JOBS', {retention: 'workqueue', num_replicas: 3})
  await addConsumer(clustered, 'JOBS', 'C', {max_deliver: 1})
  await clustered.storeNumbers('jobs.a', 3)
  await inCluster('consumer next JOBS C --count 2 --nak')
  await inCluster('consumer next JOBS C')
  await until(async () => (await readInfo(clustered, 'JOBS')).state.messages === 2)
  await inCluster('backup stream JOBS jobs')
  await clustered.api('STREAM.DELETE.JOBS')

  const refused = await inCluster('backup restore stream jobs')
  expect(refused.code).toBe(1)
  expect(refused.stderr).toContain('would lose 2 failed messages')
  expect(refused.stderr).toContain('--no-consumers')

  expect((await inCluster('backup restore stream jobs --no-consumers')).code).toBe(0)
  expect(await listConsumers(clustered, 'JOBS')).toEqual([])
  expect((await inCluster('stream cat JOBS --raw')).stdout).toBe(numbers(2))
})

test.each([
  ['workqueue', {max_deliver: 5}],
  ['interest', {}],
])('a message that awaits its acknowledgement is not lost: %s', async (retention, config) => {
  const name = `PENDING_${retention}`
  await client.createStream(name, {retention})
  await addConsumer(client, name, 'C', {ack_wait: 3600e9, ...config})
  await client.storeNumbers(`${name.toLowerCase()}.a`, 3)
  await nats(`consumer next ${name} C --count 2 --no-ack`)
  await nats(`backup stream ${name} ${name}`)
  await client.api(`STREAM.DELETE.${name}`)

  const {stdout, stderr} = await nats(`backup restore stream ${name} --dry-run --json`)
  expect({stderr, ...JSON.parse(stdout)}).toMatchObject({stderr: '', messages: 0})
  expect((await nats(`backup restore stream ${name}`)).code).toBe(0)
  expect((await readInfo(client, name)).state.messages).toBe(3)
})

test('an interest stream without its consumers announces the loss of its messages', async () => {
  await client.createStream('WANTED', {retention: 'interest'})
  await addConsumer(client, 'WANTED', 'C')
  await client.storeNumbers('wanted.a', 4)
  await nats('backup stream WANTED wanted')
  await client.api('STREAM.DELETE.WANTED')

  expect((await nats('backup restore stream wanted --dry-run')).stderr).toBe('')
  const {stderr} = await nats('backup restore stream wanted --no-consumers --dry-run')
  expect(stderr).toContain('deletes 4 messages that no consumer waits for')
})

test('a copy has nothing that reaches live subscribers and streams', async () => {
  await client.createStream('QUEUE', {retention: 'workqueue'})
  await client.createStream('LIVE', {
    sources: [{name: 'QUEUE'}],
    republish: {src: 'live.>', dest: 'republished.>'},
  })
  await addConsumer(client, 'LIVE', 'PUSH', {deliver_subject: 'pushed'})
  await addConsumer(client, 'LIVE', 'PULL')
  // The messages begin in the chunk of the consumers, and fill several more.
  await client.storeNumbers('live.a', 30_000)
  await nats('backup stream LIVE live')

  const {stderr, code} = await nats('backup restore stream live --name COPY --subjects copy.>')
  expect(code, stderr).toBe(0)
  expect(stderr).toMatch(/republish is left out.*not follow QUEUE.*left out.*: PUSH\n/s)
  const {config} = await readInfo(client, 'COPY')
  expect([config.republish, config.sources]).toEqual([undefined, undefined])
  expect(await listConsumers(client, 'COPY')).toEqual(['PULL'])
  expect((await nats('stream cat COPY --raw')).stdout).toBe(numbers(30_000))
})

test('names a mirror that is ahead of the backup', async () => {
  await client.createStream('BACK')
  await client.createStream('STANDBY', {subjects: undefined, mirror: {name: 'BACK'}})
  await client.storeNumbers('back.a', 3)
  await nats('backup stream BACK back')
  await client.storeNumbers('back.a', 2)
  await until(async () => (await readInfo(client, 'STANDBY')).state.messages === 5)
  await client.api('STREAM.DELETE.BACK')

  const {stderr} = await nats('backup restore stream back --dry-run')
  expect(stderr).toContain('its mirror STANDBY is at sequence 5, and the backup at 3')
})

test('a message above max_payload is found before anything is sent', async () => {
  const small = await startServer({jetstream: true, config: 'max_payload: 2000'})
  await client.createStream('LARGE')
  await client.store([{subject: 'large.a', body: 'x'.repeat(3000)}])
  await nats('backup stream LARGE large')

  const {stderr, code} = await small.nats('backup restore stream large --trace', {cwd})
  expect(code).toBe(1)
  expect(stderr).toContain('exceeds the max_payload of the server, 2000')
  expect(stderr).not.toContain('STREAM.RESTORE')
})

describe('the backup of an account in a cluster', async () => {
  const laptop = await startServer({jetstream: true})
  const local = await connectTo(laptop.url)
  for (const name of ['A', 'B']) {
    await clustered.createStream(name, {num_replicas: 3})
    await addConsumer(clustered, name, 'C', {num_replicas: 3})
    await clustered.storeNumbers(`${name.toLowerCase()}.x`, 5)
    await inCluster(`backup stream ${name} account/${name}`)
  }
  const restore = (flags: string) => laptop.nats(`backup restore account account ${flags}`, {cwd})

  test('is restored on one server with --replicas 1, in parts', async () => {
    const refused = await restore('--stream A')
    expect(refused.code).toBe(1)
    expect(refused.stdout).toContain('--replicas 1')

    expect((await restore('--replicas 1 --stream A')).code).toBe(0)
    expect((await restore('--replicas 1')).code).toBe(8)
    const {stdout} = await restore('--replicas 1 --skip-existing --json')
    expect(JSON.parse(stdout)).toMatchObject({skipped: ['A'], streams: [{config: {name: 'B'}}]})
    expect(await listConsumers(local, 'B')).toEqual(['C'])
  })

  test('is not skipped where a restore was interrupted', async () => {
    await local.api('STREAM.DELETE.B')
    await nats('backup edit account/B part --last-seq 2 --renumber')
    await laptop.nats('backup restore stream part --replicas 1', {cwd})

    const {stderr, code} = await restore('--replicas 1 --skip-existing')
    expect(code).toBe(8)
    expect(stderr).toMatch(/"B" already exists, but is incomplete.*nats stream rm B/s)
  })

  test.each([{keep: 1}, {}])('nor when its oldest messages are gone: %j', async (purge) => {
    await local.api('STREAM.PURGE.B', purge)

    const {stderr, code} = await restore('--replicas 1 --skip-existing')
    expect([code, stderr]).toEqual([8, expect.stringContaining('is incomplete')])
  })

  test('skips a complete stream without its oldest messages, and warns about a new one', async () => {
    await local.api('STREAM.PURGE.A', {keep: 1})
    await local.api('STREAM.DELETE.B')
    await local.createStream('B')
    await local.storeNumbers('b.x', 1)

    const {stderr, code} = await restore('--replicas 1 --skip-existing')
    expect(code).toBe(0)
    expect(stderr.match(/Stream \w is missing the messages/g)).toEqual([
      'Stream B is missing the messages',
    ])
  })

  test('can be validated and shown', async () => {
    const {stdout} = await nats('backup info account --json')
    expect(JSON.parse(stdout).streams).toMatchObject([{messages: 5}, {messages: 5}])

    writeFileSync(join(cwd, 'account/A/stream.arc.s2'), 'damaged')
    const validated = await nats('backup validate account')
    expect(validated.code).toBe(1)
    expect(validated.stdout).toContain('OK: ')
    expect(validated.stderr).toContain('1 of 2 backups are damaged')
  })
})

test.each([
  'backup stream LIVE -',
  'backup account - --force',
  'backup restore stream -',
  'backup validate -',
  'backup edit live -',
  'sub a --backup -',
])('"-" is no folder: %s', async (line) => {
  const {stderr, code} = await nats(line)
  expect([code, stderr]).toEqual([2, expect.stringContaining('a backup cannot be read from stdin')])
})

test('an edit warns if it cuts objects', async () => {
  writeFileSync(join(cwd, 'file'), Buffer.alloc(300_000))
  await nats('object add FILES')
  await nats('object put FILES file --force')
  await nats('backup stream OBJ_FILES files')

  const {stdout, stderr} = await nats('backup edit files cut --last-per-subject 1')
  expect(stdout + stderr).toContain('without 2 chunks, some objects cannot be read')
})

test('sub --backup refuses a consumer that delivers no bodies', async () => {
  await client.createStream('HEADS')
  await addConsumer(client, 'HEADS', 'C', {headers_only: true})
  await client.storeNumbers('heads.a', 1)

  expect((await nats('sub --stream HEADS --durable C --backup heads')).code).toBe(2)
  expect((await client.api('CONSUMER.INFO.HEADS.C')).delivered.consumer_seq).toBe(0)
})
