import {existsSync, readdirSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

async function serverWithStreams(version: 'newest' | '2.10' = 'newest') {
  const server = await startServer({jetstream: true, version})
  const client = await connectTo(server.url)
  for (const name of ['B', 'A', 'KV_bucket']) {
    const subject = name.toLowerCase()
    await client.createStream(name)
    await client.storeNumbers(`${subject}.x`, 100)
  }

  await client.createStream('MEM', {storage: 'memory'})
  return {...client, nats: server.nats}
}

test('account backup reports streams that an old server cannot back up as warnings, or failures with -w', async () => {
  const {nats} = await serverWithStreams('2.10')
  const target = join(temporaryFolder(), 'account')
  const {stdout, code} = await nats([
    'account',
    'backup',
    target,
    '--force',
    '--no-consumers',
    '--check',
  ])
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /Backup Warnings:\n {2}MEM: this server cannot back up streams with memory storage\n$/,
  )
  expect(readdirSync(target).sort()).toEqual(['A', 'B', 'KV_bucket'])

  const strict = await nats(['account', 'backup', target, '--force', '-w', '--json'])
  expect(strict).toMatchObject({
    code: 9,
    stderr: expect.stringContaining('the backup failed for 1 of 4 streams'),
  })

  const {streams, failed, warnings} = JSON.parse(strict.stdout)
  expect(streams.map(({stream}: {stream: string}) => stream)).toEqual(['A', 'B', 'KV_bucket'])
  expect(failed).toEqual([
    {stream: 'MEM', reason: 'this server cannot back up streams with memory storage'},
  ])
  expect(warnings).toEqual([])
})

test('account backup asks in a terminal', async () => {
  const {nats} = await serverWithStreams()
  const target = join(temporaryFolder(), 'account')
  const asked = nats.inTerminal(['account', 'backup', target])
  await asked.waitFor('stdout', /Perform backup\?/)
  asked.write('n\r')
  expect(await asked.done).toMatchObject({code: 1})
  expect(existsSync(target)).toBe(false)
})

test('account backup reports streams that cannot be reached, even if there are no others', async () => {
  const server = await startServer()
  const {nc} = await connectTo(server.url)
  const answer = {total: 1, offset: 0, limit: 256, streams: [], missing: ['AWAY']}
  nc.subscribe('$JS.API.STREAM.LIST', {
    callback: (_, request) => void request.respond(JSON.stringify(answer)),
  })

  const target = join(temporaryFolder(), 'account')
  const {stdout, stderr, code} = await server.nats([
    'account',
    'backup',
    target,
    '--force',
    '--json',
  ])
  expect({stderr, code}).toEqual({
    stderr: 'nats: error: the backup failed for 1 of 1 streams\n',
    code: 1,
  })
  expect(JSON.parse(stdout).failed).toEqual([
    {stream: 'AWAY', reason: expect.stringContaining('cannot be reached')},
  ])
})
