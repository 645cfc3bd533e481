import {cpSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import type {Running} from '#support/run/cli.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const BUCKET = {subjects: ['$KV.B.>'], max_msgs_per_subject: 1, allow_direct: true}

const put = (client: Client, ...keys: string[]) =>
  client.store(keys.map((key) => ({subject: `$KV.B.${key}`, body: key})))

const FOLLOWERS = [
  'kv watch B --format {{Value}}',
  'kv watch B --history --format {{Value}}',
  'sub --stream KV_B --raw',
  'sub --stream KV_B --last-per-subject --raw',
  'stream cat KV_B --follow --raw',
]

const shows = (readers: Running[], ...keys: string[]) =>
  Promise.all(
    readers.map((reader) => reader.waitFor('stdout', new RegExp(`${keys.join('\n')}\n$`))),
  )

/** Starts a server whose data a test can change while it is stopped. */
async function startWithStore(version: '2.10' | 'newest') {
  const store = temporaryFolder()
  const server = await startServer({version, args: ['--jetstream', '--store_dir', store]})
  const client = await connectTo(server.url)
  await client.createStream('KV_B', BUCKET)
  return {server, store, client}
}

describe.each(['2.10', 'newest'] as const)('on server %s', (version) => {
  test('followers start again if a stream goes back to an earlier sequence', async () => {
    const {server, store, client} = await startWithStore(version)
    const saved = join(temporaryFolder(), 'store')
    await put(client, 'a')
    await server.stop()
    cpSync(store, saved, {recursive: true})
    await server.restart()
    await put(await connectTo(server.url), 'b', 'c')

    const readers = FOLLOWERS.map((line) => server.nats.start(line, {alone: true}))
    await shows(readers, 'a', 'b', 'c')
    // They come back when the stream has passed their sequence.
    for (const reader of readers) reader.kill('SIGSTOP')
    await server.stop()
    rmSync(store, {recursive: true})
    cpSync(saved, store, {recursive: true})
    await server.restart()
    await put(await connectTo(server.url), 'x', 'y', 'z')
    for (const reader of readers) reader.kill('SIGCONT')

    await shows(readers, 'a', 'b', 'c', 'a', 'x', 'y', 'z')
    for (const reader of readers) {
      expect(reader.stderr()).toContain('starts again: the stream KV_B went back to an earlier')
    }
  })

  test('a stream that was edited is the same stream after a restart', async () => {
    const {server} = await startWithStore(version)
    await server.restart()
    const client = await connectTo(server.url)
    await client.api('STREAM.UPDATE.KV_B', {name: 'KV_B', ...BUCKET, description: 'edited'})
    await put(client, 'a')

    const reader = server.nats.start('sub --stream KV_B --raw --count 2')
    await shows([reader], 'a')
    await server.restart()
    await put(await connectTo(server.url), 'b')
    expect(await reader.done).toMatchObject({code: 0, stdout: 'a\nb\n'})
  })
})

test('a watch starts again if a server of a cluster restarts with a memory bucket', async () => {
  const servers = await startCluster(3)
  const client = await connectTo(servers.url)
  await client.createStream('KV_B', {...BUCKET, storage: 'memory'})
  await put(client, 'a', 'b', 'c')
  const {cluster} = await client.api('STREAM.INFO.KV_B')
  const other = servers.find(({name}) => name !== cluster.leader)!
  const watcher = await connectTo(other.url)

  const reader = other.nats.start(FOLLOWERS[0]!)
  await shows([reader], 'a', 'b', 'c')
  await servers.find(({name}) => name === cluster.leader)!.restart()
  await put(watcher, 'x')

  await shows([reader], 'x')
  expect(reader.stderr()).toContain('Reading starts again')
})

test('sub --backup fails instead of starting again, because sequences would repeat', async () => {
  const {server, client} = await startWithStore('newest')
  const folder = join(temporaryFolder(), 'backup')
  const reader = server.nats.start(`sub --stream KV_B --backup ${folder} --trace`, {alone: true})
  // A reader checks the stream twice when it creates its consumer. A check that is answered between
  // the deletion and the creation would find no stream.
  await reader.waitFor('stderr', /CONSUMER\.CREATE(.*<<< \S+STREAM\.INFO){2}/s)

  reader.kill('SIGSTOP')
  await client.api('STREAM.DELETE.KV_B')
  await client.createStream('KV_B', BUCKET)
  reader.kill('SIGCONT')
  const {code, stderr} = await reader.done
  expect(stderr).toContain('error: the stream KV_B was deleted and created again')
  expect(code).toBe(9)
})
