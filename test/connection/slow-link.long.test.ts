import {randomBytes} from 'node:crypto'
import {join} from 'node:path'
import {describe, expect, onTestFinished, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startSlowProxy} from '#support/proxies/slow.ts'
import {connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

// What depends on the timers and buffers of a real server. test/faults has many more links.

const config = `
  no_auth_user: all
  authorization {users: [
    {user: all, password: p}
    {user: push, password: p, permissions: {publish: {deny: "$JS.API.CONSUMER.MSG.NEXT.>"}}}
  ]}`
const server = await startServer({jetstream: true, config})
const client = await connectTo(server.url)

/** Matches a stderr that has nothing but the reason for a long wait. */
const explains = (reason: string) =>
  expect.stringMatching(`^(\\S+ Still waiting after the timeout of 4s: ${reason}.*\n)+$`)

async function fill(name: string, count: number, bytes: number, to = client): Promise<string> {
  const bodies = Array.from({length: count}, () => randomBytes(bytes / 2).toString('hex'))
  await to.createStream(name)
  await to.store(bodies.map((body) => ({subject: `${name.toLowerCase()}.a`, body})))
  return bodies.map((body) => `${body}\n`).join('')
}

describe('a large backlog', async () => {
  const all = await fill('BACKLOG', 700, 10_000)
  const read = async (url: string, flags = '') => {
    const pulls = await client.listen('$JS.API.CONSUMER.MSG.NEXT.BACKLOG.*')
    const {stdout, stderr, code} = await server.nats(`stream cat BACKLOG --raw -s ${url} ${flags}`)
    expect(code).toBe(0)
    expect(stdout === all).toBe(true)
    return {stderr, pulls: pulls.messages.length}
  }

  test('is pulled over a slow link, because the server would push more and more', async () => {
    const {stderr, pulls} = await read((await startSlowProxy(server, 500_000)).url)
    expect(stderr).toBe('')
    expect(pulls).toBeGreaterThan(0)
  })

  test('is pushed over a slow link if the user may not pull', async () => {
    const {pulls} = await read(
      (await startSlowProxy(server, 500_000)).url,
      '--user push --password p',
    )
    expect(pulls).toBe(0)
  })
})

describe('the last message of each subject is not skipped at the end of a window', async () => {
  const keys = Array.from({length: 600}, (_, i) => `k${i}`)
  const body = 'x'.repeat(10_000)
  await server.nats('kv add HISTORY --history 5')
  await client.store(keys.map((key) => ({subject: `$KV.HISTORY.${key}`, body})))
  const readLines = (text: string) =>
    text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))

  test('by a reader on a slow link', async () => {
    const {url} = await startSlowProxy(server, 700_000)
    const {stdout} = await server.nats(`kv export HISTORY -s ${url}`)
    expect(readLines(stdout).map(({key}) => key)).toEqual(keys)
  })

  test('by a durable consumer', async () => {
    await server.nats(
      "consumer add KV_HISTORY C --pull --deliver subject --filter '$KV.HISTORY.>' --defaults",
    )
    const {stdout} = await server.nats('consumer next KV_HISTORY C --count 600 --json')
    expect(readLines(stdout).map(({subject}) => subject.split('.').at(-1))).toEqual(keys)
  })
})

test('a websocket frame may take longer than the timeout', async () => {
  const web = await startServer({
    jetstream: true,
    config: 'websocket {listen: "127.0.0.1:-1", no_tls: true}',
  })
  const all = await fill('WEB', 1, 800_000, await connectTo(web.url))
  const {url} = await startSlowProxy({port: Number(new URL(web.websocketUrl!).port)}, 100_000)

  const flags = `-s ${url.replace('nats', 'ws')} --timeout 4s`
  const {stdout, stderr, code} = await web.nats(`stream cat WEB --raw ${flags}`)
  expect({code, stderr}).toEqual({code: 0, stderr: explains('data from the server')})
  expect(stdout === all).toBe(true)
})

test('a stuck server does not get the time that a large message may need', async () => {
  const stuck = await startServer({config: 'max_payload: 8MB'})
  const connection = await connectAsCommand(stuck.url, '4s')
  await stuck.freeze()
  onTestFinished(stuck.thaw)

  // Over the slowest link, this would take longer than a test may.
  const answer = connection.request('a', Buffer.alloc(8_000_000), {timeout: 4000})
  await expect(answer).rejects.toThrow('timeout')
})

test('a pull consumer delivers messages that are larger than the first window', async () => {
  const all = await fill('LARGE', 3, 900_000)
  await server.nats('consumer add LARGE C --pull --max-deliver 1 --defaults')

  const {stdout, stderr, code} = await server.nats('consumer next LARGE C --count 3 --raw')
  expect({code, stderr}).toEqual({code: 0, stderr: ''})
  expect(stdout === all).toBe(true)
})

test('one message may take longer than the timeout, in each direction', async () => {
  const {url} = await startSlowProxy(server, 100_000)
  const value = 'x'.repeat(600_000)
  const options = {env: {NATS_URL: url, NATS_TIMEOUT: '4s'}}
  await server.nats('kv add VALUES')

  const put = await server.nats('kv put VALUES a', {...options, stdin: value})
  expect(put).toMatchObject({code: 0, stderr: explains('the data may still be on its way')})
  const get = await server.nats('kv get VALUES a --raw', options)
  expect(get).toMatchObject({code: 0, stderr: explains('data from the server')})
  expect(get.stdout === value).toBe(true)
})

test('a backup succeeds although the first window is too much for the write deadline', async () => {
  const strict = await startServer({jetstream: true, config: 'write_deadline: "2s"'})
  const all = await fill('SAVED', 1200, 10_000, await connectTo(strict.url))
  const {url} = await startSlowProxy(strict, 1_000_000)
  const folder = join(temporaryFolder(), 'backup')

  expect(await strict.nats(['backup', 'stream', 'SAVED', folder, '-s', url])).toMatchObject({
    code: 0,
  })
  const {stdout} = await strict.nats(['stream', 'cat', folder, '--raw'])
  expect(stdout === all).toBe(true)
})
