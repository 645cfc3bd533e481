import {beforeAll, expect, test} from 'vitest'
import {leadsWithDeletion} from '#support/program/advice.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode} from '#support/servers/server.ts'
import {type System, startSystem} from '#support/servers/system.ts'
import type {LintReport} from '#topics/diagnosis/lint/lint-report.ts'
import {waitForConsumer} from './scenarios/load.ts'

let system: System
let client: Client

const HOUR = 3_600e9

/** Creates a stream without problems, except those in `config`. */
const createStream = (name: string, config: object = {}) =>
  client.createStream(name, {max_age: 24 * HOUR, storage: 'memory', ...config})

function createConsumer(
  stream: string,
  name: string,
  config: {filter_subject?: string; [field: string]: unknown} = {},
) {
  const whole = {name, durable_name: name, ack_policy: 'explicit', max_deliver: 5, ...config}
  const filter = config.filter_subject ? `.${config.filter_subject}` : ''
  return client.api(`CONSUMER.CREATE.${stream}.${name}${filter}`, {
    stream_name: stream,
    config: whole,
  })
}

/** Requests the next messages of a consumer, and waits for them. */
async function pull(stream: string, consumer: string, batch: number) {
  const reply = `pulled.${stream}.${Math.random()}`
  const inbox = await client.listen(reply)
  client.nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`, JSON.stringify({batch}), {
    reply,
  })
  return inbox.until(batch)
}

/** A stream name with special characters for shells and the flag parser. */
const ODD = "-it's$HOME&"

beforeAll(async () => {
  system = await startSystem({config: (name) => (name === 'N1' ? 'http: "0.0.0.0:-1"' : '')})
  client = await connectTo(system.appUrl)
  await Promise.all([
    createStream('INTEREST', {retention: 'interest'}),
    createStream('WORK', {retention: 'workqueue'}),
    createStream('FILTERS'),
    createStream(ODD, {subjects: ['odd'], max_age: 0}),
    createStream('REPLICAS', {storage: 'file'}),
    createStream('EVEN', {num_replicas: 2}),
    createStream('CONSUMERS'),
    createStream('JOBS', {retention: 'workqueue'}),
    createStream('STORM'),
    createStream('WINDOW', {duplicate_window: HOUR, max_msgs: 10}),
    createStream('TOKENS', {subjects: [`t.${Array(16).fill('*').join('.')}`]}),
    createStream('KV_B', {subjects: ['$KV.B.>'], max_msgs_per_subject: 64}),
  ])
  await createStream('COPIES', {
    subjects: [],
    sources: [{name: 'FILTERS'}, {name: 'FILTERS', filter_subject: 'filters.a'}],
  })

  // A consumer with pending messages would be behind after 30 seconds.
  const idle = {filter_subject: 'consumers.none'}
  await Promise.all([
    createConsumer('WORK', 'A', {filter_subject: 'work.a'}),
    createConsumer('WORK', 'B', {filter_subject: 'work.b'}),
    createConsumer('FILTERS', 'LOST', {filter_subject: 'filter.a', ack_wait: 30_000}),
    createConsumer('CONSUMERS', 'SLOW', {ack_wait: 1e8}),
    createConsumer('CONSUMERS', 'FEW', {...idle, max_ack_pending: 10, max_batch: 500}),
    createConsumer('CONSUMERS', 'PUSH', {
      ...idle,
      deliver_subject: 'pushed',
      deliver_group: 'workers',
    }),
    createConsumer('CONSUMERS', 'UNUSED', idle),
    createConsumer('JOBS', 'PUSH', {
      deliver_subject: 'jobs',
      deliver_group: 'workers',
      max_deliver: 7,
    }),
    createConsumer('WORK', 'ENDLESS', {filter_subject: 'work.c', max_deliver: -1}),
    ...Array.from({length: 100}, (_, i) =>
      createConsumer('STORM', `E${i}`, {
        durable_name: undefined,
        inactive_threshold: HOUR,
        mem_storage: true,
      }),
    ),
    client.storeNumbers('window.x', 20),
    ...Array.from({length: 17}, (_, key) => client.storeNumbers(`$KV.B.${key}`, 64)),
    client.storeNumbers('consumers.x', 2),
  ])

  await waitForConsumer(client, 'CONSUMERS', 'SLOW')
})

/** All problems that lint finds, in the order of its output. */
const MISTAKES = [
  'interest: INTEREST',
  'copies: COPIES',
  'filters: FILTERS > LOST',
  `limits: ${ODD}`,
  'replicas: REPLICAS',
  'even-replicas: EVEN',
  'ephemerals: STORM',
  'duplicate-window: WINDOW',
  'tokens: TOKENS',
  'history: KV_B',
  'max-deliver: WORK > ENDLESS',
  'ack-wait: CONSUMERS > SLOW',
  'ack-pending: CONSUMERS > FEW',
  'push: CONSUMERS > PUSH',
  'push: JOBS > PUSH',
  'unused: CONSUMERS > UNUSED',
  'unlikely: FILTERS > LOST',
  'no-dead-letters: the account',
]

/** Returns the suggested command for each problem. Omits all unused consumers but UNUSED. */
async function found(): Promise<Map<string, string | undefined>> {
  // With `redelivered`, which names all possible causes, `ack-wait` is left out.
  const line = 'lint --idle 1ms --fail-on never --skip redelivered'
  const {findings} = (await system.app.json(line)) as LintReport
  const relevant = findings.filter(
    ({check, object}) => check !== 'unused' || object.endsWith('UNUSED'),
  )
  return new Map(relevant.map(({check, object, command}) => [`${check}: ${object}`, command]))
}

test('checks the servers in a system account', async () => {
  const {stdout, code} = await system.nats('lint --fail-on warning')
  expect(stdout).toMatch(
    /^WARNING Monitoring pages .*\n .*\n {2}N1: serves them on 0\.0\.0\.0:-?\d+\n {2}→ nats server info N1\n\n.* in 3 servers, 1 check\n$/,
  )
  expect(code).toBe(10)
  await system.nats.fails('lint --check limits', 7, 'JetStream not enabled for account')
  await system.app.fails('lint --check monitoring', 4, 'this command needs a system account user')
})

test('finds each problem, and its commands fix it', async () => {
  const [slow, quick] = await pull('CONSUMERS', 'SLOW', 2)
  await client.nc.request(quick!.reply!, '+ACK')
  await pull('CONSUMERS', 'SLOW', 1)

  const commands = await found()
  expect([...commands.keys()]).toEqual(MISTAKES)

  for (const command of commands.values()) {
    expect(leadsWithDeletion(command ?? ''), command).toBe(false)
    const running = system.app.shellInTerminal(command!)
    await Promise.race([running.waitFor('stdout', /Really/).catch(() => {}), running.done])
    if (!running.hasEnded) running.write('y\r')
    const {stdout, code} = await running.done
    expect({command, stdout, code}).toEqual({command, stdout, code: 0})
  }
  // Only a person can decide on these.
  await system.app.each([
    'stream edit COPIES --source FILTERS -f',
    ['stream', 'edit', '--max-age', '1d', '-f', '--', ODD],
    'stream edit STORM --max-consumers 200 -f',
    'stream edit WINDOW --dupe-window 2m -f',
    'kv edit B --history 5 -f',
    'consumer edit WORK ENDLESS --max-deliver 10 -f',
    ...['CONSUMERS PUSH', 'JOBS PUSH', 'CONSUMERS UNUSED'].map(
      (names) => `consumer rm ${names} -f`,
    ),
  ])
  // With the longer ack wait, the client responds in time.
  slow!.respond('+ACK')
  await expect.poll(async () => [...(await found()).keys()]).toEqual([])
})

// Servers reject a new consumer with an overlapping filter. Clusters before 2.15.4 allow an update.
test('finds consumers of a work queue whose filters overlap', async () => {
  const {nats, url} = await startCluster(3, {version: '2.10'})
  const {api, createStream} = await connectTo(url)
  await createStream('WORK', {retention: 'workqueue'})
  for (const [name, filter] of [
    ['A', 'work.a'],
    ['B', 'work.b'],
    ['B', 'work.a'],
  ]) {
    const config = {durable_name: name, ack_policy: 'explicit', filter_subject: filter}
    await api(`CONSUMER.CREATE.WORK.${name}.${filter}`, {stream_name: 'WORK', config})
  }

  const find = async () => (await nats.json('lint --check work-queue --fail-on never')).findings
  const findings = await find()
  expect(findings).toMatchObject([{check: 'work-queue', object: 'WORK'}])
  expect(leadsWithDeletion(findings[0].command)).toBe(false)
  expect((await nats.shell(findings[0].command)).code).toBe(0)
  await nats('consumer rm WORK B -f')
  await expect.poll(find).toEqual([])
})

test('finds a mirror of another domain next to a stream with the same subjects', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await (await connectTo(hub.url)).createStream('ORDERS')
  const here = await connectTo(leaf.url)
  await here.createStream('OWN', {subjects: ['orders.new', 'own']})

  const mirror = {name: 'ORDERS', external: {api: '$JS.hub.API'}}
  await here.createStream('COPY', {subjects: undefined, mirror})
  expect(await leaf.nats.json('lint --check copies')).toMatchObject({
    findings: [
      {
        severity: 'warning',
        object: 'COPY',
        evidence: 'copies orders.> from ORDERS of domain hub, but OWN stores it here, too',
        command: 'nats stream info COPY',
      },
    ],
  })
  await leaf.nats('stream edit OWN --subjects leaf.orders.new,own --force')
  expect(await leaf.nats.json('lint --check copies')).toMatchObject({status: 'ok'})
})

test('finds streams that cannot be reached, as the last test', async () => {
  await createStream('LOST')
  const {cluster} = await client.api('STREAM.INFO.LOST')
  await system.servers.find(({name}) => name === cluster.leader)!.kill()
  const findings = async () =>
    JSON.parse((await system.app('lint --check leader --timeout 5s --json')).stdout || '{}')
      .findings ?? []
  const evidence = expect.stringContaining('cannot be reached')

  await expect
    .poll(findings)
    .toContainEqual(
      expect.objectContaining({check: 'leader', severity: 'critical', object: 'LOST', evidence}),
    )
})
