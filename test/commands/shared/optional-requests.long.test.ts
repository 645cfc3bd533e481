import {describe, expect, test} from 'vitest'
import {type Permissions, passwordAuth} from '#support/fixtures/auth.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServerOptions} from '#support/servers/server.ts'

const allowApi = (...subjects: string[]): Permissions => ({
  publish: {allow: subjects.map((subject) => `$JS.API.${subject}`)},
})

/** Starts a server with these users. `as` also returns the violations that a command caused. */
async function startRestricted(
  users: Record<string, Permissions>,
  options: TestServerOptions = {},
) {
  const all = {admin: {publish: {deny: ['marker.*']}}, ...users}
  const config = passwordAuth(
    Object.entries(all).map(([user, permissions]) => ({user, password: 'p', permissions})),
  )
  const server = await startServer({jetstream: true, config, ...options})
  const toUrl = (user: string) => `nats://${user}:p@127.0.0.1:${server.port}`
  const admin = await connectTo(toUrl('admin'))

  const as = async (user: string, line: string, stdin?: string) => {
    const start = server.log().length
    const result = await server.nats(line, {env: {NATS_URL: toUrl(user)}, stdin})
    // The log is complete once it has a later violation.
    admin.nc.publish(`marker.${start}`)
    await until(() => server.log().includes(`"marker.${start}"`))
    const found = server
      .log()
      .slice(start)
      .matchAll(/Violation.*Subject "(?!marker)([^"]+)"/g)
    return {...result, violations: [...found].map(([, subject]) => subject)}
  }
  return {admin, as}
}

describe('restricted users', async () => {
  const {admin, as} = await startRestricted({
    lister: allowApi('STREAM.LIST'),
    partial: allowApi('STREAM.LIST', 'CONSUMER.LIST.S9', 'STREAM.INFO.JOBS', 'STREAM.CREATE.*'),
    owner: allowApi('STREAM.INFO.*', 'STREAM.UPDATE.*', 'CONSUMER.INFO.>'),
    remover: allowApi('STREAM.DELETE.*', 'CONSUMER.DELETE.>'),
    publisher: {publish: {allow: ['news']}, subscribe: {deny: ['>']}},
    requester: {publish: {allow: ['news']}},
  })
  for (let i = 0; i < 12; i++) {
    await admin.createStream(`S${i}`)
    await admin.api(`CONSUMER.CREATE.S${i}.C`, {
      stream_name: `S${i}`,
      config: {durable_name: 'C', ack_policy: 'explicit'},
    })
  }
  await admin.createStream('JOBS', {retention: 'workqueue'})
  await admin.storeNumbers('jobs.a', 3)
  await admin.storeNumbers('s0.a', 5)

  test('a refused request is not sent for each further stream', async () => {
    const {code, stderr, violations} = await as('lister', 'stream report')
    expect(code).toBe(0)
    expect(stderr).toMatch(/the consumers of \d+ streams were not checked/)
    expect(violations).toHaveLength(1)
  })

  test('each command of a shell has its own setting and refusals', async () => {
    const script = 'stream report --minimal-requests\nstream report\nstream report\n'
    expect((await as('lister', 'shell', script)).violations).toHaveLength(2)
  })

  test('the setting of a shell reaches commands in pipes', async () => {
    const result = await as(
      'lister',
      'shell --minimal-requests',
      'stream report\nstream report | cat\n',
    )
    expect(result).toMatchObject({code: 0, violations: []})
  })

  test('a required request is sent after a refusal for another stream', async () => {
    const {code, stdout} = await as('partial', 'consumer report --all-streams')
    expect(code).toBe(9)
    expect(stdout).toContain('S9')
  })

  test('a safety check looks at a stream after a refusal for another one', async () => {
    const {stderr} = await as(
      'partial',
      'stream add NEW --source S1 --source JOBS --defaults --dry-run',
    )
    expect(stderr).toContain('messages from work queue JOBS, at most 3')
    expect(stderr).toContain('not checked whether stream S1 loses messages')
  })

  test('a benchmark publishes without the permission for an inbox', async () => {
    const {code, stderr} = await as('publisher', 'bench pub news --msgs 5')
    expect(code).toBe(0)
    expect(stderr).toContain('not checked whether this deletes messages')
    expect((await as('publisher', 'bench pub other --msgs 5')).code).toBe(4)
  })

  test.each([
    ['lister', 'stream report', 0, 'streams were not checked'],
    ['remover', 'stream rm S10 --force', 0, 'not checked which streams copy'],
    ['remover', 'consumer rm S11 C --force', 0, 'not checked whether this deletes'],
    ['partial', 'stream add COPY --mirror S1 --defaults', 0, 'not checked whether stream S1'],
    ['owner', 'stream edit S0 --max-msgs 2 --force', 0, 'deletes 3 messages'],
    ['owner', 'stream info NOSUCH', 3, 'stream not found'],
    ['owner', 'consumer info S1 NOSUCH', 3, 'consumer not found'],
    ['owner', 'kv info NOSUCH', 3, 'not found'],
    ['publisher', 'bench pub news --msgs 5', 0, 'not checked whether this deletes'],
    ['requester', 'request news hello', 7, 'responders'],
    ['requester', 'pub news hello --jetstream', 7, 'no stream stores'],
  ])('--minimal-requests causes no violation: %s: %s', async (user, line, code, text) => {
    const result = await as(user, `${line} --minimal-requests`)
    expect(result).toMatchObject({code, stderr: expect.stringContaining(text), violations: []})
  })
})

test('a missing import counts as a refusal, and a wrong prefix still fails', async () => {
  const subjects = ['CONSUMER.MSG.NEXT.S.C', 'STREAM.DELETE.S']
  const exports = subjects.map((one) => `{service: "$JS.API.${one}", response_type: stream}`)
  const imports = subjects.map(
    (one) => `{service: {account: A, subject: "$JS.API.${one}"}, to: "a.${one}"}`,
  )
  const config = `no_auth_user: b, accounts {
    A {jetstream: enabled, users: [{user: a, password: p}], exports: [${exports}]}
    B {users: [{user: b, password: p}], imports: [${imports}]}
  }`
  const {nats, port} = await startServer({jetstream: true, config})
  const admin = await connectTo(`nats://a:p@127.0.0.1:${port}`)
  await admin.createStream('S')
  await admin.storeNumbers('s.a', 1)
  await admin.api('CONSUMER.CREATE.S.C', {
    stream_name: 'S',
    config: {durable_name: 'C', ack_policy: 'explicit'},
  })

  expect(await nats('consumer next S C --raw --no-ack --js-api-prefix a')).toMatchObject({
    code: 0,
    stdout: '0\n',
  })
  await nats.fails('consumer next S C --js-api-prefix wrong', 7, 'nothing answers on wrong')
  expect(await nats('stream rm S --force --js-api-prefix a')).toMatchObject({code: 0})
})

describe.each(['2.9', '2.10', 'newest'] as const)(
  'a user who may not read, on server %s',
  async (version) => {
    const janitor = allowApi('STREAM.INFO.*', 'STREAM.PURGE.*', 'CONSUMER.*.*.C')
    const {admin, as} = await startRestricted({janitor}, {version})
    let count = 0

    /** The stream has the sequences 1 to 4, 7 and 9. */
    async function createWithGaps(storage: string) {
      const name = `S${count++}`
      await admin.createStream(name, {storage})
      await admin.storeNumbers(`${name.toLowerCase()}.a`, 10)
      for (const seq of [5, 6, 8, 10]) await admin.api(`STREAM.MSG.DELETE.${name}`, {seq})
      return name
    }

    test.each([
      ['--keep 1', 1],
      ['--keep 2', 2],
      ['--keep 3', 3],
      ['--seq 5', 2],
      ['--seq 10', 0],
    ])('purges with %s', async (flag, messages) => {
      for (const storage of ['file', 'memory']) {
        const result = await as(
          'janitor',
          `stream purge ${await createWithGaps(storage)} ${flag} -f --json`,
        )
        expect(result).toMatchObject({code: 0, violations: []})
        expect(JSON.parse(result.stdout)).toMatchObject({state: {messages}})
      }
    })

    test('cannot purge where the server is wrong, and has too many gaps to list', async () => {
      await admin.createStream('MANY', {storage: 'memory', max_msgs_per_subject: 1})
      await admin.store([{subject: 'many.a'}, {subject: 'many.b'}])
      await as('admin', 'pub many.c x --jetstream --count 150000 --quiet')

      const {code} = await as('janitor', 'stream purge MANY --keep 2 -f')
      expect(code).toBe(version === 'newest' ? 0 : 4)
      const {stdout} = await as('admin', 'stream purge MANY --keep 2 -f --json')
      expect(JSON.parse(stdout)).toMatchObject({purged: code === 0 ? 0 : 1, state: {messages: 2}})
    })

    test.each(['file', 'memory'])(
      'adds a consumer with a start time to a %s stream',
      async (storage) => {
        const name = await createWithGaps(storage)
        const {message} = await admin.api(`STREAM.MSG.GET.${name}`, {seq: 7})
        const {code, stderr} = await as(
          'janitor',
          `consumer add ${name} C --pull --deliver ${message.time} --defaults`,
        )

        const wouldCrash = version === '2.9' && storage === 'memory'
        expect(code).toBe(wouldCrash ? 4 : 0)
        expect(stderr.includes('may not start at the first message')).toBe(
          version !== 'newest' && !wouldCrash,
        )
      },
    )
  },
)
