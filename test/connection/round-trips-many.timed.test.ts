import {randomBytes} from 'node:crypto'
import {readdirSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startCountingProxy} from '#support/proxies/round-trips.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

/** If a busy machine pauses the client between two requests, the proxy counts a round trip twice. */
const SLACK = 1.5

/** Runs a command, and counts its round trips and the most requests in one of them. */
async function count(
  server: TestServer,
  line: string | string[],
  run: TestServer['nats']['shownInTerminal'] = server.nats,
) {
  const {url, requests} = await startCountingProxy(server)
  const result = await run(line, {env: {NATS_URL: url}})
  const mostAtOnce = Math.max(...requests.map((subjects) => subjects.length))
  return {...result, requests, trips: requests.length, mostAtOnce}
}

const findStreams = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map(([, name]) => name)

describe('200 streams with a message and a consumer each', async () => {
  const server = await startServer({jetstream: true})
  const {api, createStream, store} = await connectTo(server.url)
  const names = Array.from({length: 200}, (_, i) => `S${i}`).sort()
  for (const name of names) {
    await createStream(name)
    await store([{subject: `${name.toLowerCase()}.a`}])
    const config = {durable_name: 'C', ack_policy: 'explicit'}
    await api(`CONSUMER.CREATE.${name}.C`, {stream_name: name, config})
  }
  const filled = Date.now()

  test.for(['stream report', 'consumer report --all-streams', 'export'])(
    '%s',
    async (line, {annotate}) => {
      const {code, stdout, trips, mostAtOnce} = await count(server, line)
      await annotate(`${trips} round trips`)
      expect(code).toBe(0)
      expect(new Set(stdout.match(/\bS\d+\b/g)).size).toBe(200)
      expect(trips).toBeLessThanOrEqual(6 * SLACK)
      expect(mostAtOnce).toBeLessThanOrEqual(100)
    },
  )

  test('backup account', async ({annotate}) => {
    const target = join(temporaryFolder(), 'account')
    const {code, stdout, stderr, trips, mostAtOnce} = await count(server, [
      'backup',
      'account',
      target,
      '-f',
    ])
    await annotate(`${trips} round trips`)
    expect({code, stderr}).toEqual({code: 0, stderr: ''})
    expect(findStreams(stdout, /stream "(\w+)"/gi)).toEqual(names.flatMap((name) => [name, name]))
    expect(readdirSync(target).sort()).toEqual(names)
    expect(trips).toBeLessThanOrEqual(40 * SLACK)
    expect(mostAtOnce).toBeLessThanOrEqual(16)
  })

  test('lint', async ({annotate}) => {
    // Backlogs of this age are looked at twice.
    await until(() => Date.now() - filled > 5000)
    const {code, requests, trips, mostAtOnce} = await count(server, 'lint --fail-on never')
    await annotate(`${trips} round trips`)
    expect(code).toBe(0)
    expect(requests.flat().filter((subject) => subject.includes('.MSG.GET.'))).toHaveLength(400)
    expect(trips).toBeLessThanOrEqual(25 * SLACK)
    expect(mostAtOnce).toBeLessThanOrEqual(100)
  })
})

describe.each(['2.9', 'newest'] as const)('server %s', async (version) => {
  const server = await startServer({jetstream: true, version})
  const {api, createStream, store, storeNumbers} = await connectTo(server.url)

  async function createQueue(name: string, retention = 'workqueue') {
    await createStream(name, {retention})
    const config = {durable_name: 'C', ack_policy: 'explicit'}
    await api(`CONSUMER.DURABLE.CREATE.${name}.C`, {stream_name: name, config})
  }

  test.for(['workqueue', 'interest'])(
    'stream cat of 10,000 messages, %s',
    async (retention, {annotate}) => {
      const name = retention.toUpperCase()
      await createQueue(name, retention)
      await storeNumbers(`${retention}.a`, 10_000)

      const {code, stdout, trips, mostAtOnce} = await count(server, `stream cat ${name} --raw`)
      await annotate(`${trips} round trips`)
      expect({code, stdout}).toEqual({code: 0, stdout: numbers(10_000)})
      expect(trips).toBeLessThanOrEqual(30 * SLACK)
      expect(mostAtOnce).toBeLessThanOrEqual(500)
    },
  )

  test('stream cat of a work queue with gaps at the start, in the middle and at the end', async () => {
    await createQueue('GAPS')
    const isKept = (i: number) => (i >= 500 && i < 1500) || (i >= 2500 && i < 4000 && i % 3 > 0)
    const all = Array.from({length: 4500}, (_, i) => i)
    await store(all.map((i) => ({subject: isKept(i) ? 'gaps.kept' : 'gaps.done', body: `${i}`})))
    await api('STREAM.PURGE.GAPS', {filter: 'gaps.done'})

    const {code, stdout, trips} = await count(server, 'stream cat GAPS --raw')
    expect({code, stdout}).toEqual({code: 0, stdout: `${all.filter(isKept).join('\n')}\n`})
    expect(trips).toBeLessThanOrEqual(50 * SLACK)
  })

  test('stream cat of a work queue with large messages after small ones stays connected', async () => {
    await createQueue('MIXED')
    await storeNumbers('mixed.a', 1000)
    const body = 'x'.repeat(500_000)
    await store(
      Array.from({length: 150}, () => ({subject: 'mixed.a', body})),
      10,
    )

    const {code, stdout, stderr} = await server.nats('stream cat MIXED --raw')
    expect({code, stderr}).toEqual({code: 0, stderr: ''})
    expect(stdout.length).toBe(numbers(1000).length + 150 * (body.length + 1))
  })

  test('stream view of a work queue', async ({annotate}) => {
    await createQueue('VIEW')
    await storeNumbers('view.a', 1000)
    const {url, requests} = await startCountingProxy(server)
    const viewing = server.nats.inTerminal('stream view VIEW', {env: {NATS_URL: url}})
    await viewing.waitFor('stdout', /Next Page\?/)
    await annotate(`${requests.length} round trips`)

    expect(requests.length).toBeLessThanOrEqual(13)
    expect(requests.flat().length).toBeLessThan(100)
    viewing.write('n\r')
    expect(await viewing.done).toMatchObject({code: 0})
  })

  test('stream edit and stream rm still say what is lost', async () => {
    await createStream('EDIT')
    await storeNumbers('edit.a', 5)
    expect(await count(server, 'stream edit EDIT --max-msgs 2 -f')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('3 messages'),
      trips: 4,
    })

    const {code, stdout, stderr, trips} = await count(server, 'stream rm EDIT -f --json')
    expect({code, trips}, stderr).toEqual({code: 0, trips: 3})
    expect(JSON.parse(stdout)).toMatchObject({deleted: true, messages: 2})
  })
})

test.each(['2.10', 'newest'] as const)(
  'backup account saves large streams one at a time, on server %s',
  async (version) => {
    const server = await startServer({jetstream: true, version})
    const {createStream, store} = await connectTo(server.url)
    for (const name of ['A', 'B', 'LARGE1', 'LARGE2', 'Y', 'Z']) await createStream(name)
    for (const subject of ['large1.a', 'large2.a']) {
      await store(Array.from({length: 4}, () => ({subject, body: randomBytes(500_000)})))
    }

    const target = join(temporaryFolder(), 'account')
    const {code, requests} = await count(server, ['backup', 'account', target, '-f'])
    expect(code).toBe(0)
    expect(requests.filter((subjects) => subjects.join().includes('LARGE'))).toEqual([
      ['$JS.API.STREAM.SNAPSHOT.LARGE1'],
      ['$JS.API.STREAM.SNAPSHOT.LARGE2'],
    ])
  },
)

test('backup account reports a stream that is not permitted in its place, and saves the others', async () => {
  const permissions = {publish: {deny: ['$JS.API.STREAM.SNAPSHOT.S25']}}
  const config = passwordAuth([{user: 'u', password: 'p', permissions}])
  const server = await startServer({jetstream: true, config})
  const url = `nats://u:p@127.0.0.1:${server.port}`
  const {createStream} = await connectTo(url)
  const names = Array.from({length: 40}, (_, i) => `S${i + 10}`)
  for (const name of names) await createStream(name)

  const target = join(temporaryFolder(), 'account')
  const {code, stdout} = await server.nats(['backup', 'account', target, '-f'], {
    env: {NATS_URL: url},
  })
  expect(code).toBe(9)
  expect(findStreams(stdout, /(?:for stream "|^Backup of )(\w+)/gm)).toEqual(names)
  expect(readdirSync(target).sort()).toEqual(names.filter((name) => name !== 'S25'))
})
