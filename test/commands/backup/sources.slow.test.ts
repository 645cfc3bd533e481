// Since 2.15, a server takes a restored origin for a new stream, and would copy it again.
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '../../support/lifetime.ts'
import {connectTo, until} from '../../support/servers/client.ts'
import {startServer} from '../../support/servers/server.ts'
import type {ServerVersion} from '../../support/servers/versions.ts'

async function start(version: ServerVersion) {
  const server = await startServer({jetstream: true, version})
  const client = await connectTo(server.url)
  const readLast = async () =>
    (await server.nats('stream get ALL --last-for orders.new --raw')).stdout

  /** Publishes one more message, and returns all that ALL has when that has arrived. */
  const readAfter = async (body: string) => {
    await client.store([{subject: 'orders.new', body}])
    await until(async () => (await readLast()) === body)
    return (await server.nats('stream cat ALL --raw')).stdout.trim().split('\n')
  }
  return {...server, readAfter}
}

async function startWithBackup(version: ServerVersion, source = 'ORDERS') {
  const server = await start(version)
  await server.nats.each([
    'stream add ORDERS --subjects orders.* --defaults',
    `stream add ALL --source '${source}' --defaults`,
  ])
  await server.readAfter('a')
  await server.readAfter('b')
  const cwd = temporaryFolder()
  expect((await server.nats('backup account . --force', {cwd})).code).toBe(0)
  return {server, cwd}
}

describe.each(['2.10', 'newest'] as const)(
  'on server %s, no message is copied twice',
  (version) => {
    test.each([
      ['ORDERS', 'backup restore account .'],
      ['{"name": "ORDERS", "filter_subject": "orders.new"}', 'backup restore account .'],
      ['ORDERS', 'backup restore stream ORDERS && nats backup restore stream ALL'],
    ])('from the source %s after %s', async (source, line) => {
      const {cwd} = await startWithBackup(version, source)
      const target = await start(version)
      expect((await target.nats.shell(`nats ${line}`, {cwd})).code).toBe(0)
      expect(await target.readAfter('c')).toEqual(['a', 'b', 'c'])
    })

    test('if the origin has stayed, and the source is not changed', async () => {
      const {server, cwd} = await startWithBackup(version)
      await server.nats.each(['stream rm ALL --force', 'backup restore stream ALL'], {cwd})
      expect(await server.readAfter('c')).toEqual(['a', 'b', 'c'])
      expect((await server.nats.json('stream info ALL')).config.sources).toEqual([{name: 'ORDERS'}])
    })
  },
)

test('removing the start sequence warns, and is safe after a new message', async () => {
  const {cwd} = await startWithBackup('newest')
  const target = await start('newest')
  await target.nats('backup restore account .', {cwd})
  await target.readAfter('c')
  await target.nats.fails('stream edit ALL --source ORDERS -f', 0, 'loses the start sequence 3')
  expect(await target.readAfter('d')).toEqual(['a', 'b', 'c', 'd'])
})

test('a restore warns if the copied messages are gone, and with them the position', async () => {
  const {server} = await startWithBackup('newest')
  const cwd = temporaryFolder()
  await server.nats.each(['stream purge ALL --force', 'backup account . --force'], {cwd})
  const target = await start('newest')
  await target.nats.fails('backup restore account . --dry-run', 10, 'messages come back', {cwd})
})

test('a restore before that of the origin warns', async () => {
  const {cwd} = await startWithBackup('newest')
  const target = await start('newest')
  await target.nats.fails('backup restore stream ALL --dry-run', 10, 'restore ORDERS first', {cwd})
})

test('the restore of an origin warns, and its advice prevents the second copy', async () => {
  const {server, cwd} = await startWithBackup('newest')
  await server.nats('stream rm ORDERS --force')
  const {stderr} = await server.nats('backup restore stream ORDERS --dry-run', {cwd})
  const [, advice] = /will copy its messages a second time.*first run: (.*)/.exec(stderr)!
  expect((await server.nats.shell(`${advice} --force`)).code).toBe(0)

  const restored = await server.nats('backup restore stream ORDERS', {cwd})
  expect(restored).toMatchObject({code: 0, stderr: expect.not.stringContaining('second time')})
  expect(await server.readAfter('c')).toEqual(['a', 'b', 'c'])
})
