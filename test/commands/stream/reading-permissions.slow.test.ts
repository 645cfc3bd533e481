import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer, type TestServer} from '#support/servers/server.ts'

const api = (...subjects: string[]) => subjects.map((subject) => `$JS.API.${subject}`)
const CONSUMERS = api('STREAM.INFO.*', 'CONSUMER.CREATE.*.*.>', 'CONSUMER.DELETE.>')
const WRITES = ['$KV.>', '$O.>', ...api('STREAM.INFO.*', 'STREAM.PURGE.*')]
const USERS = {
  admin: ['>'],
  pull: [...CONSUMERS, ...api('CONSUMER.MSG.NEXT.>', 'DIRECT.GET.OBJ_LARGE.>')],
  push: [...CONSUMERS, ...api('CONSUMER.CREATE.*.*'), '$JS.FC.>'],
  stuck: CONSUMERS,
  noflow: api('>'),
  noinfo: [...api('INFO', 'CONSUMER.>'), '$JS.FC.>'],
  unfiltered: [...api('STREAM.INFO.*', 'CONSUMER.CREATE.*.*', 'CONSUMER.DELETE.>'), '$JS.FC.>'],
  direct: [...WRITES, ...api('DIRECT.GET.>')],
  leader: [...WRITES, ...api('STREAM.MSG.GET.*')],
  writer: WRITES,
  getter: api('STREAM.MSG.GET.*'),
  onekey: api('STREAM.INFO.*', 'DIRECT.GET.KV_B.$KV.B.colur', 'DIRECT.GET.OBJ_B.$O.B.M.Y29sdXI='),
}
type User = keyof typeof USERS

const config = passwordAuth(
  Object.entries(USERS).map(([user, allow]) => ({
    user,
    password: 'p',
    permissions: {publish: {allow}},
  })),
)
const server = await startServer({jetstream: true, config})
const login = (user: User, {port}: TestServer = server) => `nats://${user}:p@127.0.0.1:${port}`
const as = (user: User, at = server) => nats.on(() => login(user, at))
const admin = await connectTo(login('admin'))

/** Runs a command, and adds the subjects that the server has refused to its result. */
async function run(user: User, line: string, at = server) {
  const start = at.log().length
  const result = await as(user, at)(line)
  // The log is complete when it has a later violation.
  await as('stuck', at)('pub end x')
  await until(() => at.log().includes('Subject "end"', start))
  const found = at
    .log()
    .slice(start)
    .matchAll(/Violation.*Subject "(\$.*)"/g)
  return {...result, refused: [...found].map(([, subject]) => subject)}
}

const BODIES = Array.from({length: 300}, (_, i) => `${i}`.padEnd(10_000, '.'))
const ALL = `${BODIES.join('\n')}\n`
const readNumbers = (text: string) => [...text.matchAll(/(\d+)\.{9000}/g)].map(([, i]) => i)
const storeBodies = (prefix: string) =>
  admin.store(BODIES.map((body, i) => ({subject: `${prefix}.${i}`, body})))

await as('admin').each([
  'kv add LARGE',
  'object add LARGE',
  'kv add B',
  'object add B',
  'kv put B colour red',
])
await as('admin')('object put LARGE --name all', {stdin: ALL})
await as('admin')('object put B --name colour', {stdin: 'red'})
await admin.createStream('LARGE')
await Promise.all(['large', '$KV.LARGE'].map(storeBodies))

describe('more than 2 MiB', () => {
  test.each([
    'stream cat LARGE --raw',
    'sub --stream LARGE --all --raw --count 300',
    'kv export LARGE',
    'object cat LARGE all',
  ])('are pulled after flow control was refused: %s', async (line) => {
    const {stdout, stderr, code, refused} = await run('pull', line)
    expect(readNumbers(stdout)).toEqual(readNumbers(ALL))
    expect(stderr).not.toContain('permitted')
    expect({code, refused}).toEqual({code: 0, refused: [expect.stringContaining('$JS.FC.')]})
  })

  test.each<[User, string, number]>([
    ['pull', '--minimal-requests', 0],
    ['push', '--no-minimal-requests', 0],
    ['push', '--minimal-requests', 1],
  ])('are read by the user %s with %s', async (user, flag, violations) => {
    const {stdout, code, refused} = await run(user, `stream cat LARGE --raw ${flag}`)
    expect([stdout === ALL, code, refused.length]).toEqual([true, 0, violations])
  })

  test('are read by a user who may only create consumers without a filter', async () => {
    const {stdout, code} = await run('unfiltered', 'stream cat LARGE --raw')
    expect([stdout === ALL, code]).toEqual([true, 0])
  })

  test('fail without any way to get the rest', async () => {
    const {stderr, code} = await run('stuck', 'stream cat LARGE --raw')
    expect(stderr).toContain('not permitted to publish to "$JS.API.CONSUMER.MSG.NEXT.LARGE.')
    expect(code).toBe(4)
  })

  test('of an interest stream are not lost between the two consumers', async () => {
    await admin.createStream('EVENTS', {retention: 'interest'})
    const reading = run('noflow', 'sub --stream EVENTS --all --raw --count 300')
    await until(async () => (await admin.api('STREAM.INFO.EVENTS')).state.consumer_count > 0)
    await storeBodies('events')
    expect(readNumbers((await reading).stdout)).toEqual(readNumbers(ALL))
  })
})

test.each<[User, string, number, string]>([
  ['onekey', 'kv get B colur', 3, 'did you mean colour?'],
  ['onekey', 'object info B colur', 3, 'did you mean "colour"?'],
  ['direct', 'kv get B colour --revision 99', 3, 'key not found'],
  ['writer', 'kv del B coloru -f', 0, 'key not found: B > coloru; did you mean colour?'],
  ['writer', 'kv purge B olour -f', 0, 'key not found: B > olour; did you mean colour?'],
])('a missing name causes no violation for %s: %s', async (user, line, code, text) => {
  expect(await run(user, line)).toMatchObject({
    code,
    refused: [],
    stderr: expect.stringContaining(text),
  })
})

test.each([
  ['limits', 'push'],
  ['workqueue', 'direct'],
] as const)(
  'a stream with gaps and %s retention is read without a violation',
  async (retention, user) => {
    await admin.createStream(retention, {retention, allow_direct: true})
    await admin.store(
      [...'aabab'].map((end, i) => ({subject: `${retention}.${end}`, body: `${i + 1}`})),
    )
    for (const seq of [4, 5]) await admin.api(`STREAM.MSG.DELETE.${retention}`, {seq})

    for (const [selection, stdout] of [
      ['--all', '1\n2\n3\n'],
      ['--since 1h', '1\n2\n3\n'],
      ['--last', '3\n'],
      [`${retention}.a --last`, '2\n'],
      [`${retention}.none --last`, ''],
      [`${retention}.a ${retention}.none --all`, '1\n2\n'],
    ]) {
      const line = `sub --stream ${retention} ${selection} -T --raw`
      expect(await run(user, line), line).toMatchObject({stdout, code: 0, refused: []})
    }
  },
)

test('a stream whose last message is deleted is read without its state', async () => {
  await admin.createStream('TAIL')
  await admin.storeNumbers('tail.a', 4)
  await admin.api('STREAM.MSG.DELETE.TAIL', {seq: 4})
  expect((await as('getter')('stream cat TAIL --raw')).stdout).toBe('0\n1\n2\n')
  expect((await as('getter')('sub --stream TAIL --last -T --raw')).stdout).toBe('2\n')
})

test('a refused filter is not tried again for further consumers', async () => {
  await admin.createStream('GAP')
  await admin.storeNumbers('gap.a', 5)
  await admin.api('STREAM.MSG.DELETE.GAP', {seq: 4})
  expect(await run('unfiltered', 'stream cat GAP --last 2 --raw')).toMatchObject({
    stdout: '2\n4\n',
    refused: [expect.stringContaining('CONSUMER.CREATE')],
  })
})

/** Runs commands in an account that imports one request for the bucket B. */
async function importOnly(request: string, prefix: string) {
  const subject = `$JS.API.${request}`
  const accounts = {
    SHOP: {
      jetstream: 'enabled',
      users: [{user: 'admin', password: 'p'}],
      exports: [{service: subject}],
    },
    PARTNER: {
      users: [{user: 'direct', password: 'p'}],
      imports: [{service: {account: 'SHOP', subject}, to: `${prefix}.${request}`}],
    },
  }
  const shop = await startServer({
    jetstream: true,
    config: `accounts: ${JSON.stringify(accounts)}`,
  })
  await as('admin', shop).each(['kv add B', 'kv put B k v'])
  return as('direct', shop)
}

test.each(['DIRECT.GET.KV_B.>', 'STREAM.MSG.GET.KV_B'])(
  'kv get works if only %s is imported under the prefix of a domain',
  async (request) => {
    const partner = await importOnly(request, '$JS.shop.API')
    expect(await partner('kv get B k --raw --js-domain shop')).toMatchObject({stdout: 'v', code: 0})
  },
)

test('keys are listed if only gets are imported', async () => {
  const partner = await importOnly('STREAM.MSG.GET.KV_B', 'shop')
  expect(await partner('kv ls B --js-api-prefix shop')).toMatchObject({stdout: 'k\n', code: 0})
})

test('readers cause no violation while the stream grows', async () => {
  await as('admin').each(['kv add BUSY --history 64', 'kv put BUSY a 1'])
  const writing = as('admin').start('pub $KV.BUSY.b x --count 100000 --sleep 1ms')
  await until(async () => (await admin.api('STREAM.INFO.KV_BUSY')).state.messages > 1)
  for (const line of ['sub --stream KV_BUSY --all --count 1', 'kv ls BUSY', 'kv history BUSY a']) {
    expect(await run('push', line), line).toMatchObject({code: 0, refused: []})
  }
  writing.kill('SIGINT')
})

test('the response of a mirror does not count, also if it has no message', async () => {
  await as('admin').each(['kv add ORIGIN', 'kv put ORIGIN old 1'])
  const mirror = {name: 'KV_ORIGIN', filter_subject: '$KV.ORIGIN.old'}
  await admin.createStream('COPY', {subjects: undefined, mirror, mirror_direct: true})
  await until(async () => {
    const answer = await admin.nc.request('$JS.API.DIRECT.GET.KV_ORIGIN.$KV.ORIGIN.old')
    return answer.headers?.get('Nats-Stream') === 'COPY'
  })
  await admin.api('STREAM.PURGE.KV_ORIGIN')
  await as('admin')('kv put ORIGIN new 2')

  // The mirror gets half of the requests.
  for (let i = 0; i < 10; i++) {
    await as('admin').fails('kv get ORIGIN old', 3, 'key not found')
    await as('admin').each(['kv get ORIGIN new', 'kv get ORIGIN new --revision 2'])
  }
})

test('a replicated bucket is read from its leader, if that is permitted and wanted', async () => {
  const first = (await startCluster(3, {config}))[0]!
  const client = await connectTo(login('admin', first))
  await client.createStream('KV_R', {subjects: ['$KV.R.>'], num_replicas: 3, allow_direct: true})
  await as('admin', first)('kv put R k old')
  await until(async () => (await as('direct', first)('kv get R k')).code === 0)

  expect((await run('direct', 'kv get R k', first)).refused).toEqual(api('STREAM.MSG.GET.KV_R'))
  expect((await run('direct', 'kv get R k --minimal-requests', first)).refused).toEqual([])
  for (const user of ['admin', 'leader'] as const) {
    await as(user, first)(`kv put R k ${user}`)
    expect(await as(user, first)('kv get R k --raw')).toMatchObject({stdout: user, code: 0})
  }
})

test('an older server and an unknown retention policy cause a warning about failed messages', async () => {
  const old = await startServer({version: '2.9', jetstream: true, config})
  await as('admin', old).each([
    'stream add JOBS --subjects jobs --retention interest --defaults',
    'consumer add JOBS WORKER --pull --defaults',
    'pub jobs one --jetstream',
  ])

  const line = 'sub --stream JOBS --all --raw --count 1'
  expect(await as('noinfo', old)(line)).toMatchObject({
    code: 0,
    stdout: 'one\n',
    stderr: expect.stringContaining('reading deletes its failed messages'),
  })
  expect((await as('admin', old)(line)).stderr).not.toContain('deletes')
})

test('a user who may not pull keeps watching when its consumer is deleted', async () => {
  await as('admin').each(['kv add WATCHED', 'kv put WATCHED key 0'])
  const watching = as('push').start('kv watch WATCHED')
  await watching.waitFor('stdout', /key: 0/)

  // The watch may first have a pull consumer, which it removes when its requests are refused.
  const findPushConsumer = async () => {
    const {consumers} = await admin.api('CONSUMER.LIST.KV_WATCHED')
    return consumers.length === 1 && consumers[0].config.deliver_subject && consumers[0].name
  }
  for (const value of [1, 2]) {
    await until(findPushConsumer)
    await admin.api(`CONSUMER.DELETE.KV_WATCHED.${await findPushConsumer()}`)
    await as('admin')(`kv put WATCHED key ${value}`)
    await watching.waitFor('stdout', new RegExp(`key: ${value}`))
  }

  watching.kill('SIGINT')
  expect(await watching.done).toMatchObject({code: 0})
})
