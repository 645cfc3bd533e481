import {beforeAll, beforeEach, expect, test} from 'vitest'
import {Viewer} from '#support/run/screen.ts'
import {unwrap} from '#support/run/terminal.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {
  startCluster,
  startLeafNode,
  startServer,
  type TestCluster,
} from '#support/servers/server.ts'

const GIVEN_UP = '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES'

let servers: TestCluster
let client: Client

beforeAll(async () => {
  servers = await startCluster(3)
  client = await connectTo(servers.url)
  await servers.nats('dead-letters setup')
})

beforeEach(async () => {
  await client.api('STREAM.PURGE.DEAD_LETTERS')
})

/** Stores the advisories that a server sends when a consumer gives up on messages. */
const giveUp = (stream: string, consumer: string, ...sequences: number[]) =>
  client.store(
    sequences.map((stream_seq) => ({
      subject: `${GIVEN_UP}.${stream}.${consumer}`,
      body: JSON.stringify({stream, consumer, stream_seq, deliveries: 3, timestamp: new Date()}),
    })),
  )

/** Runs a command in a terminal, and calls `act` before it answers the question. */
async function meanwhile(line: string, question: RegExp, act: () => Promise<unknown>) {
  const running = servers.nats.inTerminal(line, {env: {NATS_URL: servers.url}})
  await running.waitFor('stdout', question)
  await act()
  running.write('y\r')
  return running.done
}

const bodies = async (stream: string) =>
  (await servers.nats(`stream cat ${stream} --raw`)).stdout.trim().split('\n')
const letters = async (): Promise<{id: number; consumer: string; problem?: string}[]> =>
  servers.nats.json('dead-letters ls')

test('thousands of messages that a consumer gave up on are published again once, in their order', async () => {
  const count = 3000
  await client.createStream('MANY', {num_replicas: 3})
  await client.storeNumbers('many.x', count)
  const config = {
    durable_name: 'C',
    ack_policy: 'explicit',
    max_deliver: 1,
    ack_wait: 5e8,
    max_ack_pending: -1,
  }
  await client.api('CONSUMER.CREATE.MANY.C', {stream_name: 'MANY', config})
  await servers.nats(`consumer next MANY C --count ${count} --no-ack --raw`)

  // The server sends the advisories only when a client requests more messages.
  await until(async () => {
    await servers.nats('consumer next MANY C --timeout 200ms')
    return (await client.api('STREAM.INFO.DEAD_LETTERS')).state.messages === count
  })
  expect(await letters()).toHaveLength(count)

  const {stderr, code} = await servers.nats('dead-letters replay --stream MANY --force')
  expect({stderr, code}).toEqual({
    stderr: expect.stringContaining('Published 3,000 messages again'),
    code: 0,
  })
  await servers.nats('dead-letters replay --all --force')

  const numbers = Array.from({length: count}, (_, i) => String(i))
  expect(await bodies('MANY')).toEqual([...numbers, ...numbers])
  expect(await letters()).toEqual([])
})

test('a message that several consumers gave up on is published once, also after an interrupted run', async () => {
  await client.createStream('SHARED')
  await client.storeNumbers('shared.x', 1)
  await giveUp('SHARED', 'A', 1)
  await giveUp('SHARED', 'B', 1)
  await servers.nats('dead-letters replay --consumer A --force')
  expect(await letters()).toEqual([])

  // The run stored the message, and was interrupted before it removed the letter.
  await giveUp('SHARED', 'A', 1)
  await servers.nats('dead-letters replay --all --force')
  expect(await bodies('SHARED')).toEqual(['0', '0'])
  expect(await letters()).toEqual([])
})

test('replay --to keeps the letters of other consumers', async () => {
  await client.createStream('SPLIT')
  await client.storeNumbers('split.x', 1)
  await giveUp('SPLIT', 'A', 1)
  await giveUp('SPLIT', 'B', 1)
  await servers.nats('dead-letters replay --consumer A --to split.a --force')
  expect(await letters()).toMatchObject([{consumer: 'B'}])
  await servers.nats('dead-letters replay --consumer B --to split.b --force')
  expect(await bodies('SPLIT')).toEqual(['0', '0', '0'])
})

test.each(['workqueue', 'interest'])(
  'the original is deleted from a stream with %s retention',
  async (retention) => {
    const name = retention.toUpperCase()
    await client.createStream(name, {retention, num_replicas: 3})
    await client.api(`CONSUMER.CREATE.${name}.C`, {
      stream_name: name,
      config: {durable_name: 'C', ack_policy: 'explicit'},
    })
    await client.storeNumbers(`${retention}.x`, 3)
    await giveUp(name, 'C', 2)

    const plan = `Would publish 1 message again, and delete 1 original from ${name}\n`
    expect(await servers.nats('dead-letters replay --all --dry-run')).toMatchObject({
      stdout: plan,
      code: 10,
    })
    expect(await bodies(name)).toEqual(['0', '1', '2'])
    await servers.nats('dead-letters replay --all --force')
    expect(await bodies(name)).toEqual(['0', '2', '1'])
  },
)

test('no message is published to a stream that would drop it', async () => {
  await client.createStream('SOURCE', {retention: 'workqueue'})
  await client.createStream('IDLE', {retention: 'interest'})
  await client.storeNumbers('source.x', 1)
  await giveUp('SOURCE', 'C', 1)

  const line = 'dead-letters replay --all --to idle.x --force'
  await servers.nats.fails(
    line,
    1,
    'the stream that stores "idle.x" would drop the messages: nothing was published',
  )
  expect(await bodies('SOURCE')).toEqual(['0'])
})

test('drop reports messages that remain in a work queue', async () => {
  await client.createStream('QUEUE', {retention: 'workqueue'})
  await client.storeNumbers('queue.x', 1)
  await giveUp('QUEUE', 'C', 1)
  const kept = 'Work queues keep 1 message that no consumer receives'
  expect((await servers.nats('dead-letters drop --all --dry-run')).stderr).toContain(kept)
  expect((await servers.nats('dead-letters drop --all --messages --dry-run')).stderr).toBe('')
})

test('drop counts a message in a work queue once, even if it has two dead letters', async () => {
  await client.createStream('TWICE', {retention: 'workqueue'})
  await client.storeNumbers('twice.x', 1)
  await giveUp('TWICE', 'OLD', 1)
  await giveUp('TWICE', 'NEW', 1)
  const {stderr} = await servers.nats('dead-letters drop --all --dry-run')
  expect(stderr).toContain('Work queues keep 1 message that')
})

test('all letters of a long work queue are listed, also if its messages cannot be read', async () => {
  const config = `
    authorization {users: [
      {user: app, password: p}
      {user: limited, password: p, permissions: {publish: {deny: "$JS.API.STREAM.MSG.GET.LONG"}}}
    ]}
    no_auth_user: app`
  const {nats, url} = await startServer({jetstream: true, config})
  await nats('dead-letters setup')
  const app = await connectTo(url)
  await app.createStream('LONG', {retention: 'workqueue'})

  // These are more messages than are requested at a time.
  const sequences = Array.from({length: 300}, (_, i) => i + 1)
  await app.storeNumbers('long.x', sequences.length)
  const advisory = {stream: 'LONG', consumer: 'C', deliveries: 1, timestamp: new Date()}
  await app.store(
    sequences.map((stream_seq) => ({
      subject: `${GIVEN_UP}.LONG.C`,
      body: JSON.stringify({...advisory, stream_seq}),
    })),
  )

  expect(await nats.json('dead-letters ls')).toMatchObject(
    sequences.map((sequence) => ({sequence, subject: 'long.x'})),
  )
  const problem = expect.stringContaining('not permitted')
  expect(await nats.json('dead-letters ls --user limited --password p')).toMatchObject(
    sequences.map((sequence) => ({sequence, stored: true, problem})),
  )
})

test('a stream that was created again does not have the messages of the old one', async () => {
  await client.createStream('AGAIN')
  const stored = new Date(Date.now() - 60_000)
  const letter = {stream: 'AGAIN', consumer: 'C', stream_seq: 1, deliveries: 1, timestamp: stored}
  await client.store([{subject: `${GIVEN_UP}.AGAIN.C`, body: JSON.stringify(letter)}])
  await client.storeNumbers('again.x', 1)
  expect(await letters()).toMatchObject([{problem: 'no longer stored'}])
})

test('headers that only applied to the first publication are omitted', async () => {
  await client.createStream('ROLLUP', {allow_rollup_hdrs: true})
  const headers = {'Nats-Rollup': 'sub', 'Nats-Expected-Last-Sequence': '0', Customer: 'acme'}
  await client.store([{subject: 'rollup.x', body: 'old', headers}])
  await client.storeNumbers('rollup.x', 1)
  await giveUp('ROLLUP', 'C', 1)
  await servers.nats('dead-letters replay --all --force')
  expect(await bodies('ROLLUP')).toEqual(['old', '0', 'old'])

  const {headers: list} = JSON.parse(
    (await servers.nats('stream cat ROLLUP --last 1 --json')).stdout,
  )
  expect(list).toEqual({
    Customer: ['acme'],
    'Nats-Msg-Id': [expect.stringMatching(/^dead-letter:1:.*:rollup\.x$/)],
  })
})

test('dead letters remain if the stream refuses their messages', async () => {
  await client.createStream('FULL', {max_msgs: 2, discard: 'new'})
  await client.storeNumbers('full.x', 2)
  await giveUp('FULL', 'C', 1, 2)
  const {stderr, code} = await servers.nats('dead-letters replay --all --force')
  expect(stderr).toContain('2 messages not published: maximum messages exceeded')
  expect(code).toBe(9)
  expect(await letters()).toHaveLength(2)
})

test('a message that cannot be published does not stop the others', async () => {
  await client.createStream('LARGE')
  // With the message ID of the copy, the first message exceeds the maximum payload.
  await client.store([{subject: 'large.x', body: 'x'.repeat(2 ** 20)}])
  await client.storeNumbers('large.x', 1)
  await giveUp('LARGE', 'C', 1, 2)
  await servers.nats.fails('dead-letters replay --all --force', 9, '1 message not published')
  expect((await client.api('STREAM.INFO.LARGE')).state.messages).toBe(3)
  expect(await letters()).toHaveLength(1)
})

test('values of a bucket are not replaced by old ones', async () => {
  await servers.nats.each(['kv add CONFIG', 'kv put CONFIG theme dark'])
  await giveUp('KV_CONFIG', 'C', 1)
  await servers.nats.fails(
    'dead-letters replay --all --force',
    1,
    'replaying old messages would change the current values',
  )
})

test('browse lists dead letters, and publishes one again', async () => {
  await client.createStream('SHOWN')
  await client.storeNumbers('shown.x', 1)
  await giveUp('SHOWN', 'C', 1)
  const viewer = new Viewer(
    servers.nats.inTerminal('browse --interval 200ms', {timeout: 60_000}),
    {},
  )
  await viewer.sees(/DEAD_LETTERS .*! has 1 dead letter/)
  viewer.press('/', 'dead', 'return', 'return')
  await viewer.sees(/\[Dead Letters\][\s\S]*❯ +\d+ .*shown\.x/)
  viewer.press('y')
  await viewer.sees(
    /dead-letters replay \d+ --store=DEAD_LETTERS\n.*\n.*twice\n.*Publish 1 message again/,
  )
  viewer.press('y', 'return')
  await viewer.sees(/Published 1 message again.*Press any key/s)
  viewer.press(' ')
  await viewer.sees(/There are no dead letters/)
  viewer.press('q')
  await viewer.running.done
  expect(await bodies('SHOWN')).toEqual(['0', '0'])
})

test('messages in another JetStream domain are shown and published again', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await hub.nats('dead-letters setup')
  const there = await connectTo(leaf.url)
  await there.createStream('EDGE')
  await there.storeNumbers('edge.x', 1)

  const about = {
    stream: 'EDGE',
    consumer: 'C',
    domain: 'leaf',
    stream_seq: 1,
    deliveries: 1,
    timestamp: new Date(),
  }
  await (await connectTo(hub.url)).store([
    {subject: `${GIVEN_UP}.EDGE.C`, body: JSON.stringify(about)},
  ])
  expect(await hub.nats.json('dead-letters ls')).toMatchObject([
    {stream: 'EDGE', domain: 'leaf', subject: 'edge.x'},
  ])
  await hub.nats('dead-letters replay --all --force')
  expect((await leaf.nats('stream cat EDGE --raw')).stdout).toBe('0\n0\n')
  expect(await hub.nats.json('dead-letters ls')).toEqual([])

  // A message in an unreachable domain still counts as stored.
  const lost = JSON.stringify({...about, domain: 'elsewhere'})
  await (await connectTo(hub.url)).store([{subject: `${GIVEN_UP}.EDGE.C`, body: lost}])
  const problem = expect.stringContaining('nothing answers on $JS.elsewhere.API')
  expect(await hub.nats.json('dead-letters ls')).toMatchObject([{stored: true, problem}])
  await hub.nats.fails('dead-letters replay --all --force', 9, '1 message not published')

  await hub.nats.fails(
    'dead-letters drop --all --messages --force',
    1,
    'message 1 of EDGE cannot be deleted',
  )

  const {stderr} = await hub.nats('dead-letters ls --subject edge.x')
  expect(stderr).toContain('Omitted 1 dead letter, because the message cannot be read now')
  const dropped = await hub.nats([
    'dead-letters',
    'drop',
    '--force',
    '--expression',
    'data != "keep"',
  ])
  expect(dropped.stderr).toContain('Omitted 1 dead letter, because the message cannot be read now')
  expect(await hub.nats.json('dead-letters ls')).toHaveLength(1)
})

test.each([
  ['drop', '--messages'],
  ['replay', ''],
])(
  '%s changes nothing if a stream was replaced during the confirmation',
  async (command, flags) => {
    const stream = `REPLACED_${command.toUpperCase()}`
    const subjects = [`replaced.${command}`]
    await client.createStream(stream, {subjects})
    await client.storeNumbers(subjects[0]!, 1)
    await giveUp(stream, 'A', 1)

    const line = `dead-letters ${command} --stream ${stream} ${flags}`
    const {stdout, code} = await meanwhile(line, /1 message.*\?/, async () => {
      await client.api(`STREAM.DELETE.${stream}`)
      await client.createStream(stream, {subjects})
      await client.storeNumbers(subjects[0]!, 1)
    })
    expect(unwrap(stdout)).toContain(
      `stream ${stream} was deleted and created again meanwhile: nothing was changed`,
    )
    expect(code).toBe(8)
    expect((await client.api(`STREAM.INFO.${stream}`)).state.messages).toBe(1)
    expect(await letters()).toHaveLength(1)
  },
)

test('messages that another command has replayed or dropped meanwhile are not published', async () => {
  await client.createStream('SHIFT')
  await client.storeNumbers('shift.x', 3)
  await giveUp('SHIFT', 'C', 1, 2, 3)
  const [first, second] = await letters()

  const {stdout, code} = await meanwhile(
    'dead-letters replay --all',
    /Publish 3 messages again\?/,
    async () => {
      await servers.nats(`dead-letters replay ${first!.id} --force`)
      await servers.nats(`dead-letters drop ${second!.id} --force`)
    },
  )
  expect(stdout).toContain('Skipping 2 messages: replayed or dropped meanwhile')
  expect(stdout).toContain('Published 1 message again')
  expect(code).toBe(0)
  expect(await bodies('SHIFT')).toEqual(['0', '1', '2', '0', '2'])
})

test('drop reports what it deleted before a failure', async () => {
  for (const name of ['OPEN', 'LOCKED']) {
    await client.createStream(name)
    await client.storeNumbers(`${name.toLowerCase()}.x`, 1)
    await giveUp(name, 'C', 1)
  }

  const line = 'dead-letters drop --all --messages'
  const {stdout, code} = await meanwhile(line, /2 messages from OPEN, LOCKED\?/, async () => {
    const {config} = await client.api('STREAM.INFO.LOCKED')
    await client.api('STREAM.UPDATE.LOCKED', {...config, deny_delete: true})
  })
  expect(unwrap(stdout)).toContain(
    'stopped after 1 of 2 messages and 0 of 2 dead letters: message delete not permitted',
  )
  expect(code).toBe(9)
  expect(await letters()).toMatchObject([{stored: false}, {stored: true}])
})

test('at 80 columns, ls shortens the date, and keeps the subject and the reason', async () => {
  const {nats, url} = await startServer({jetstream: true})
  await nats.each(['dead-letters setup', 'stream add ORDERS --subjects orders.> --defaults'])
  const {store} = await connectTo(url)
  const advisory = {stream: 'ORDERS', consumer: 'DISPATCH', stream_seq: 1, deliveries: 5}
  await store([
    {subject: 'orders.eu.created'},
    {
      subject: '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.ORDERS.DISPATCH',
      body: JSON.stringify({...advisory, timestamp: '2100-06-15T12:00:00Z'}),
    },
  ])
  const {stdout} = await nats.shownInTerminal('dead-letters ls', {cols: 80})
  expect(stdout).toMatch(/ 2100-06-1\d │ ORDERS │ DISPATCH │ orders.eu.created │ delivery limit │/)
})
