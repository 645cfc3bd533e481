import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {jetstream} from '@nats-io/jetstream'
import {afterEach, beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {type System, startSystem} from '#support/servers/system.ts'

const WARNING =
  /WARNING: [Ss]tream (\w+)( of account APP)?: adding or moving a replica can delete unread/g
const REFUSAL = 'would probably delete unread messages'
const SAFE_WAY = '"Move an interest stream" in `nats help servers`'

type State = {messages: number; first_seq: number; last_seq: number}
type Replica = State & {server: string}
type Account = {stream_detail?: {name: string; state: State}[]}

let system: System
let client: Client

beforeAll(async () => {
  const config = (name: string) => `server_tags: [${name > 'N2' ? 'second' : 'first'}]`
  system = await startSystem({clusters: {C1: 4}, config})
  client = await connectTo(system.appUrl)
})

afterEach(async () => {
  const {streams} = await client.api('STREAM.NAMES')
  for (const name of streams ?? []) await client.api(`STREAM.DELETE.${name}`)
})

const listWarned = (stderr: string) => [...stderr.matchAll(WARNING)].map(([, name]) => name)

/** The application's commands, on servers that report this version. */
async function onVersion(version: string) {
  const {url} = await startVersionProxy(system.servers[0]!, version)
  return system.app.on(() => url.replace('://', '://app:p@'))
}

async function addBacklog(name: string, config: object) {
  await client.createStream(name, {retention: 'interest', ...config})
  const consumer = {durable_name: 'AUDIT', ack_policy: 'explicit'}
  await client.api(`CONSUMER.CREATE.${name}.AUDIT`, {stream_name: name, config: consumer})
  await client.storeNumbers(`${name.toLowerCase()}.old`, 100)
}

/** The condition that the guide waits for. */
const settle = (name: string) =>
  until(async () => {
    const {cluster} = await client.api(`STREAM.INFO.${name}`)
    return Boolean(cluster.leader) && !cluster.desired
  })

/** Returns the function that stops it. */
function startPublisher(name: string) {
  const js = jetstream(client.nc)
  let isRunning = true
  const running = (async () => {
    while (isRunning) {
      await js.publish(`${name.toLowerCase()}.live`, 'x', {timeout: 500}).catch(() => {})
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  })()
  return () => {
    isRunning = false
    return running
  }
}

/** The replicas of a stream by server, when all have its last message. */
async function readReplicas(name: string, count: number) {
  let replicas: Replica[] = []
  await until(async () => {
    const answers = await system.nats('server request jetstream --accounts --streams 4')
    replicas = answers.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .flatMap(({server, data}) =>
        ((data.account_details ?? []) as Account[])
          .flatMap((account) => account.stream_detail ?? [])
          .filter((stream) => stream.name === name)
          .map(({state}) => ({server: server.name, ...state})),
      )
    return replicas.length === count && new Set(replicas.map((one) => one.last_seq)).size === 1
  })
  return replicas
}

test('a nearly certain loss is refused, and changes nothing', async () => {
  await addBacklog('FRESH', {num_replicas: 2, placement: {tags: ['first']}})
  const before = await client.api('STREAM.INFO.FRESH')
  const nats = await onVersion('2.15.4')

  for (const change of [
    'edit FRESH --tag second',
    'edit FRESH --cluster C1',
    'edit FRESH --replicas 4',
    'cluster evacuate FRESH N1',
  ]) {
    for (const flag of ['--force', '--dry-run']) {
      const {stderr} = await nats.fails(`stream ${change} ${flag}`, 1, REFUSAL)
      expect(stderr).toContain(SAFE_WAY)
    }
  }

  const both = 'stream edit FRESH --tag second --retention limits --force'
  await nats.fails(both, 1, 'the replicas or the retention in another')

  const cwd = temporaryFolder()
  const settings = 'subjects: [fresh.>], retention: interest, num_replicas: 2'
  const file = `streams: [{name: FRESH, ${settings}, placement: {tags: [second]}}]`
  writeFileSync(join(cwd, 'fresh.yaml'), file)
  for (const [line, code, output] of [
    ['apply fresh.yaml --yes --allow-delete FRESH', 9, 'stderr'],
    ['apply fresh.yaml --dry-run', 9, 'stdout'],
    ['diff fresh.yaml', 10, 'stdout'],
  ] as const) {
    const result = await nats(line, {cwd})
    expect(result[output].replace(/\s+/g, ' ')).toContain(SAFE_WAY)
    expect(result.code).toBe(code)
  }

  const after = await client.api('STREAM.INFO.FRESH')
  expect(after.config).toEqual(before.config)
  expect(after.cluster.desired).toBeUndefined()

  for (const [version, warned] of [
    ['2.14.10', []],
    ['2.15.0', ['FRESH']],
    ['2.15.5', ['FRESH']],
  ] as const) {
    const other = await onVersion(version)
    const {stderr, code} = await other('stream edit FRESH --tag second --dry-run')
    expect([listWarned(stderr), code]).toEqual([warned, 10])
  }
})

test('a possible loss is a warning, which needs no --allow-delete', async () => {
  await addBacklog('ONE', {})
  const cwd = temporaryFolder()
  const file = 'streams: [{name: ONE, subjects: [one.>], retention: interest, num_replicas: 3}]'
  writeFileSync(join(cwd, 'one.yaml'), file)

  const host = await client.leaderOf('ONE')
  for (const [line, expected] of [
    ['stream edit ONE --replicas 3 --dry-run', 10],
    ['stream edit ONE --replicas 3', 2],
    [`stream cluster evacuate ONE ${host} --dry-run`, 10],
    ['apply one.yaml --dry-run', 10],
    ['apply one.yaml --yes', 0],
  ] as const) {
    const {stderr, code} = await system.app(line, {cwd})
    expect([line, listWarned(stderr), code]).toEqual([line, ['ONE'], expected])
    expect(stderr).toContain(SAFE_WAY)
  }
  await settle('ONE')
})

test('the evacuation of a server refuses the same, unless --allow-delete names the stream', async () => {
  await addBacklog('PAIR', {num_replicas: 2, placement: {tags: ['first']}})
  const line = 'server cluster evacuate N1'
  for (const flags of ['--force', '--dry-run', '--force --allow-delete OTHER']) {
    const {stderr} = await system.nats.fails(`${line} ${flags}`, 1, REFUSAL)
    expect(stderr).toContain('add --allow-delete PAIR')
  }
  expect((await client.api('STREAM.INFO.PAIR')).cluster.desired).toBeUndefined()
  await system.nats.fails(`${line} --dry-run`, 1, 'WARNING', {env: {NATS_COMPAT: 'go'}})
})

test('commands for a whole server name the streams', async () => {
  const placement = {tags: ['first']}
  await addBacklog('PAIR', {num_replicas: 2, placement})
  await addBacklog('KEPT', {num_replicas: 2, placement, retention: 'limits'})
  await addBacklog('JOBS', {num_replicas: 2, placement, retention: 'workqueue'})
  await client.createStream('UNUSED', {num_replicas: 2, placement, retention: 'interest'})

  for (const command of ['evacuate --allow-delete PAIR', 'peer-remove']) {
    const dry = await system.nats(`server cluster ${command} N1 --dry-run`)
    expect([listWarned(dry.stderr), dry.code]).toEqual([['PAIR'], 10])
    const unasked = await system.nats.fails(`server cluster ${command} N1`, 2, 'pass --force')
    expect(listWarned(unasked.stderr)).toEqual(['PAIR'])
    expect(
      listWarned((await system.nats(`server cluster ${command} N3 --dry-run`)).stderr),
    ).toEqual([])
  }
})

test('the leader of a large backlog can be evacuated after a step-down', async () => {
  await addBacklog('LARGE', {num_replicas: 3})
  const body = new Uint8Array(500_000)
  await client.store(
    Array.from({length: 82}, () => ({subject: 'large.old', body})),
    4,
  )
  const nats = await onVersion('2.15.4')
  const line = `stream cluster evacuate LARGE ${await client.leaderOf('LARGE')} --force`
  await nats.fails(line, 1, 'run nats stream cluster step-down LARGE first')

  expect(await nats('stream cluster step-down LARGE --force')).toMatchObject({code: 0})
  const {stderr, code} = await nats(line)
  expect([listWarned(stderr), code]).toEqual([[], 0])
  const replicas = await readReplicas('LARGE', 3)
  expect(replicas.map(({messages}) => messages)).toEqual([182, 182, 182])
})

test('the way of the guide keeps a backlog and the messages of a publisher', async () => {
  await addBacklog('SAFE', {num_replicas: 2, placement: {tags: ['first']}})
  await system.app('consumer next SAFE AUDIT --count 10')
  const stop = startPublisher('SAFE')

  for (const change of ['--retention limits', '--tag second', '--retention interest']) {
    const {stderr, code} = await system.app(`stream edit SAFE ${change} --force`)
    expect([listWarned(stderr), code]).toEqual([[], 0])
    await settle('SAFE')
  }
  await stop()

  const replicas = await readReplicas('SAFE', 2)
  expect(replicas.map(({server}) => server).sort()).toEqual(['N3', 'N4'])
  for (const {messages, first_seq: first, last_seq: last} of replicas) {
    expect([first, messages]).toEqual([11, last - 10])
    expect(last).toBeGreaterThan(100)
  }
  expect(await system.app('consumer next SAFE AUDIT --raw')).toMatchObject({stdout: '10\n'})
})

test('the commands that a restore prints keep the messages of a publisher', async () => {
  const cwd = temporaryFolder()
  await addBacklog('ORIGIN', {num_replicas: 3})
  await client.createStream('COPY', {sources: [{name: 'ORIGIN'}]})
  await until(async () => (await client.api('STREAM.INFO.COPY')).state.messages === 100)
  expect(await system.app('backup account saved --force', {cwd})).toMatchObject({code: 0})
  for (const name of ['COPY', 'ORIGIN']) await client.api(`STREAM.DELETE.${name}`)

  const {stderr} = await system.app('backup restore account saved --dry-run', {cwd})
  expect(stderr).toContain(SAFE_WAY)
  const [restore, ...rest] = [...stderr.matchAll(/^ {2}nats (.+)/gm)].map(([, line]) => line!)
  expect(await system.app(restore!, {cwd})).toMatchObject({code: 0})

  const stop = startPublisher('ORIGIN')
  for (const line of rest) {
    const {stderr, code} = await system.app(line, {cwd})
    expect([line, listWarned(stderr), code]).toEqual([line, [], 0])
    await settle('ORIGIN')
  }
  await stop()

  const replicas = await readReplicas('ORIGIN', 3)
  for (const {messages, last_seq: last} of replicas) expect(messages).toBe(last)
  expect((await client.api('STREAM.INFO.ORIGIN')).config.retention).toBe('interest')
  const last = replicas[0]!.last_seq
  await until(async () => (await client.api('STREAM.INFO.COPY')).state.messages === last)
})
