import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as bare} from '#support/run/cli.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({
  jetstream: true,
  config: `
    system_account: SYS
    accounts {
      SYS {users: [{user: sys, password: p}]}
      APP {jetstream: enabled, users: [{user: app, password: p}, {user: guest, password: p, permissions: {publish: {deny: ">"}}}]}
      SMALL {
        jetstream {max_bytes_required: true, max_file: 1GB, disk_max_stream_bytes: 10MB, max_ack_pending: 50}
        users: [{user: small, password: p}]
      }
    }`,
})
const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
const as = (user: string) => server.nats.on(() => urlOf(user))
const nats = as('app')
const client = await connectTo(urlOf('app'))

test('stream cat --consumer shows what is not finished, and consumes nothing', async () => {
  await client.createStream('W', {retention: 'workqueue'})
  await nats('consumer add W C --pull --filter w.a --defaults')
  await client.storeNumbers('w.b', 2, 100)
  await client.storeNumbers('w.a', 5)
  await nats.each(['consumer next W C', 'consumer next W C --count 2 --no-ack'])

  const {stdout, stderr} = await nats('stream cat W --consumer C --raw')
  expect(stdout).toBe(numbers(4, 1))
  expect(stderr).toContain('up to sequence 5, with 2 unacknowledged')
  expect((await client.api('CONSUMER.INFO.W.C')).delivered.consumer_seq).toBe(3)
})

test('consumer reset and stream purge take a time', async () => {
  await client.createStream('T')
  await nats('consumer add T C --pull --defaults')
  await client.storeNumbers('t.a', 3)
  const time = Date.now() + 5
  await until(() => Date.now() > time)
  await client.storeNumbers('t.a', 2, 3)
  const between = new Date(time).toISOString()

  await nats(`consumer reset T C --from ${between} --force`)
  expect((await nats('consumer next T C --raw')).stdout).toBe('3\n')
  expect((await nats.json('stream purge T --before 1h --force')).purged).toBe(0)
  expect((await nats.json(`stream purge T --before ${between} --force`)).purged).toBe(3)
  expect((await nats.json('stream purge T --before 0s --force')).purged).toBe(2)
})

test('the context NAME-sys is used to read, and named for a change', async () => {
  const options = {env: {XDG_CONFIG_HOME: temporaryFolder()}}
  await bare(`context add lab --server ${server.url} --user app --password p`, options)
  await bare(`context add lab-sys --server ${server.url} --user sys --password p`, options)

  const list = await bare('server list --context lab', options)
  expect([list.code, list.stderr]).toEqual([0, expect.stringContaining('context lab-sys')])
  const change = await bare('server account purge APP --force --context lab', options)
  expect([change.code, change.stderr]).toEqual([4, expect.stringContaining('--context lab-sys')])
})

test('--unsynced gives a verdict', async () => {
  await client.createStream('SYNCED')
  const {stdout} = await as('sys')('server stream-check --unsynced')
  expect(stdout).toMatch(/^Servers: 1\nStreams: \d+\nAll replicas are in sync\n$/)
})

describe('the limits of an account', () => {
  const small = as('small')

  test.each([
    'stream add S --subjects s --defaults',
    'consumer add S C --pull --defaults',
    'dead-letters setup',
  ])('are respected by %s', async (line) => {
    expect(await small(line)).toMatchObject({code: 0})
  })

  test.each([
    ['stream add L --subjects l --max-bytes 1GB --defaults', 'set --max-bytes 10MiB'],
    ['kv add K --max-bucket-size=-1', '--max-bucket-size'],
    ['consumer add S D --pull --max-pending 500 --defaults', '--max-pending'],
  ])('have a hint for %s', async (line, flag) => {
    expect((await small(line)).stderr).toMatch(new RegExp(`hint: .*${flag}`))
  })
})

describe('NATS_COMPAT=go', () => {
  const env = {NATS_COMPAT: 'go'}

  test('keeps the words of the server, and the failure of rtt', async () => {
    expect((await as('guest')('pub a b', {env})).stderr).toContain(
      'Permissions Violation for Publish',
    )
    expect((await as('nobody')('rtt', {env})).code).toBe(1)
  })

  test('prints no error with the exit code 0', async () => {
    const {stderr, code} = await nats('request nobody x', {env})
    expect([code, stderr.includes('nats: error:')]).toEqual([0, false])
    expect(stderr).toContain('nats: warning:')
  })

  test('restores templates on stdin, --count 0 and "nil body"', async () => {
    await client.createStream('G')
    await nats('pub g.a -J --count 0 --force-stdin', {env, stdin: 'number {{Count}}'})
    await client.store([{subject: 'g.a'}])
    const {stdout} = await nats('sub --stream G --all --count 2 --raw', {env})
    expect(stdout).toBe('number 1\nnil body\n')
  })

  test.each([
    ['stream find --expression true --invert', 'also inverts'],
    ['context ls --json', 'passwords'],
    ['consumer pause T C 2100-01-01T00:00:00 --force', 'local time'],
  ])('warns of what %s does differently', async (line, text) => {
    expect((await nats(line, {env: {...env, TZ: 'Asia/Kolkata'}})).stderr).toContain(text)
  })
})
