// Defaults that must not lose a job, a protection or a login.
import {randomUUID} from 'node:crypto'
import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})

function save(content: object): string {
  const file = join(temporaryFolder(), 'file.json')
  writeFileSync(file, JSON.stringify(content))
  return `'${file}'`
}

describe.each([undefined, '2.9'] as const)('a file without ack_policy on %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version})
  await nats.each(['stream add JOBS --subjects jobs --retention interest --defaults'])
  const add = async (config: object, flags = '', env = {}) =>
    JSON.parse(
      (await nats(`consumer add JOBS --json --config ${save(config)} ${flags}`.trim(), {env}))
        .stdout,
    ).config.ack_policy

  test('gives a pull consumer explicit, so a failed job stays', async () => {
    expect(await add({durable_name: 'WORKER'})).toBe('explicit')
    await nats.each(['pub jobs job --jetstream', 'consumer next JOBS WORKER --no-ack'])
    expect((await nats.json('stream info JOBS')).state.messages).toBe(1)
  })

  test('gives none to a push consumer, and with NATS_COMPAT=go', async () => {
    expect(await add({durable_name: 'PUSH', deliver_subject: 'out'})).toBe('none')
    expect(await add({durable_name: 'GO'}, '', {NATS_COMPAT: 'go'})).toBe('none')
  })

  test.each(['none', 'all'])('leaves an existing consumer its policy %s', async (policy) => {
    expect(await add({durable_name: policy, ack_policy: policy})).toBe(policy)
    expect(await add({durable_name: policy})).toBe(policy)
    expect(await add({durable_name: policy}, '--update')).toBe(policy)
  })
})

describe('new metadata keeps the marks of apply, and replaces other keys', async () => {
  const marked = {prevent_delete: true, metadata: {old: '1'}}
  const consumers = [
    {name: 'A', ...marked},
    {name: 'B', ...marked},
  ]
  const streams = [
    {name: 'S', subjects: ['s'], consumers, ...marked},
    {name: 'T', subjects: ['t'], ...marked},
  ]
  const set = save({streams, buckets: [{name: 'K', ...marked}]})
  await nats.each([`apply -f ${set} --set shop --yes`])
  const file = save({metadata: {team: 'sales'}})

  test.each([
    'stream edit S --metadata team=sales',
    `stream edit T --config ${file}`,
    'consumer edit S A --metadata team=sales',
    `consumer edit S B --config ${file}`,
    'kv edit K --metadata team=sales',
  ])('%s', async (line) => {
    const {metadata} = JSON.parse((await nats(`${line} --force --json`)).stdout).config
    const marks = {'nats-cli-set': 'shop', 'nats-cli-prevent-delete': 'true'}
    expect(metadata).toMatchObject({...marks, team: 'sales'})
    expect(metadata).not.toHaveProperty('old')
  })
})

test.each([
  'stream add SAME --subjects same --defaults',
  'consumer add SAME SAME --pull --defaults',
  'kv add SAME',
  'object add SAME',
])('an unchanged %s --update says in one line what it keeps', async (line) => {
  await nats.each(['stream add SAME --subjects same --defaults', line])
  expect((await nats(`${line} --update`)).stdout).toBe(
    'No difference in configuration; settings that were not given keep their values\n',
  )
})

test('stream purge --ignore-not-found ignores only missing streams', async () => {
  await nats.each(['stream add LOGS --subjects logs --defaults', 'pub logs line --jetstream'])
  await nats.fails('stream purge OLD --force', 3, 'not found')
  await nats.fails('stream purge OLD --force --ignore-not-found', 0, 'Nothing to delete')
  expect(await nats.json("stream purge OLD 'OLD_*' --force --ignore-not-found")).toEqual([])
  expect(await nats.json('stream purge OLD LOGS --force --ignore-not-found')).toMatchObject([
    {purged: 1},
  ])
  expect((await nats('stream purge OLD --force --ignore-not-found --js-domain none')).code).toBe(7)
})

test.each(['kv', 'object'])(
  '%s del of a pattern names a command that deletes the buckets',
  async (topic) => {
    await nats.each([`${topic} add TEST_A`, `${topic} add TEST_B`, `${topic} add TESTED`])
    const {stderr} = await nats.fails(`${topic} del 'TEST_*' --force`, 2, 'nats stream rm')
    await nats.shell(`${/`(nats stream rm .*?)`/.exec(stderr)![1]} --force`)
    expect((await nats(`${topic} ls --names`)).stdout.match(/TEST\w+/g)).toEqual(['TESTED'])
  },
)

test('kv history shows 200 whole characters of a value', async () => {
  await nats.each([
    'kv add LONG --history 2',
    `kv put LONG a ${'x'.repeat(200)}`,
    `kv put LONG a ${'😀'.repeat(201)}`,
  ])
  const {stdout} = await nats('kv history LONG a')
  expect(stdout).toMatch(/ x{200} /)
  expect(stdout).toMatch(/ (😀){200}… /u)
})

describe('logins', async () => {
  const password = randomUUID()
  const limited = `{user: limited, password: "${password}", permissions: {publish: orders}}`
  const {nats, url} = await startServer({
    config: `authorization {users: [{user: app, password: "${password}"}, ${limited}]}`,
  })
  const login = `--user app --password ${password}`

  test.each([
    ['app', 'never'],
    ['limited', 'unknown'],
  ])('account info of the user %s says that it expires: %s', async (user, expires) => {
    const line = `account info --user ${user} --password ${password}`
    const {stdout, stderr} = await nats(line)
    expect(stdout).toContain(`Expires: ${expires}`)
    expect(stderr.includes('nats auth explain')).toBe(expires === 'unknown')
    expect((await nats(`${line} --json`)).stdout).toContain(`"expires": "${expires}"`)
  })

  test('a program of the shell can log in if a flag refers to its own variable', async () => {
    const env = {NATS_USER: 'app', NATS_PASSWORD: password}
    const script = "echo '! nats pub news hello' | nats shell --password env://NATS_PASSWORD"
    expect((await nats.shell(script, {env})).stderr).toContain('Published')
  })

  test.each([
    [`copy admin guest ${login}`, 'guest', false],
    [`edit admin ${login}`, 'admin', false],
    ['edit admin --description Shop', 'admin', true],
  ])('context %s', async (line, name, keepsLogin) => {
    const options = {home: temporaryFolder(), env: {NATS_URL: ''}}
    const withLogin = url.replace('//', '//root:oldsecret@')
    await nats.each([`context add admin --server ${withLogin}`, `context ${line}`], options)
    const saved = readFileSync(join(options.home, '.config/nats/context', `${name}.json`), 'utf8')
    expect(saved.includes('oldsecret')).toBe(keepsLogin)
  })

  test('a context with only a login keeps the event prefix of a shell', async () => {
    const options = {home: temporaryFolder(), env: {NATS_URL: ''}}
    await nats.each([`context add admin ${login}`], options)
    const shell = `nats shell --server ${url} ${login} --js-event-prefix hub.events`
    const {stdout} = await nats.shell(`echo 'context explain --context admin' | ${shell}`, options)
    expect(stdout).toContain('hub.events')
  })
})

test.each([null, 17, {}])('a backup whose digest is %j gets a clear error', async (digest) => {
  const folder = join(temporaryFolder(), 'saved')
  await nats.each([
    'stream add SAVED --subjects saved --defaults',
    `stream backup SAVED '${folder}'`,
    'stream rm SAVED --force',
  ])
  const description = JSON.parse(readFileSync(join(folder, 'backup.json'), 'utf8'))
  description.integrity.digest = digest
  writeFileSync(join(folder, 'backup.json'), JSON.stringify(description))
  for (const command of ['stream restore', 'backup validate']) {
    await nats.fails(`${command} '${folder}'`, 1, 'its digest is not text')
  }
  await nats.fails('stream info SAVED', 3, 'not found')
})
