import {randomBytes} from 'node:crypto'
import {readdirSync, readFileSync} from 'node:fs'
import {writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {nats as program} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const objects = await objectsOn(server.url)
await objects.create('OB')
const MB = 1024 * 1024
const put = (name: string, data: Uint8Array | string, bucket = 'OB', chunkSize?: number) =>
  objects.put(bucket, name, data, chunkSize)
/** Creates a working folder. `ls` lists its files, including hidden ones. */
const folder = () => {
  const cwd = temporaryFolder()
  return {
    cwd,
    ls: () => readdirSync(cwd).sort(),
    read: (name: string) => readFileSync(join(cwd, name)),
  }
}
const get = (words: string[], cwd: string, url = server.url) =>
  program(['object', 'get', ...words], {cwd, env: {NATS_URL: url}, timeout: 100_000})

test('get never mixes the old and the new content of an object that is replaced', async () => {
  await objects.create('RE')
  const before = randomBytes(3 * MB)
  const after = randomBytes(3 * MB)
  await put('x', before, 'RE')

  const {cwd, read} = folder()
  let isDone = false
  const replacing = (async () => {
    for (let i = 0; !isDone; i++) {
      await nats('object put RE --name x -f', {stdin: i % 2 === 0 ? after : before})
    }
  })()

  for (let i = 0; i < 5; i++) {
    const {code} = await get(['RE', 'x', '-f'], cwd)
    expect([0, 9]).toContain(code)
    if (code === 0) expect([sha256(before), sha256(after)]).toContain(sha256(read('x')))
  }

  isDone = true
  await replacing
})

test('get continues when the connection is lost', async () => {
  const data = randomBytes(24 * MB)
  await put('cut', data)
  const {url, cuts} = await startDisconnectingProxy(server, {bytes: 9 * MB})
  const {cwd, ls, read} = folder()
  expect(await get(['OB', 'cut'], cwd, url)).toMatchObject({code: 0})
  expect(cuts()).toBe(1)
  expect(ls()).toEqual(['cut'])
  expect(read('cut').equals(data)).toBe(true)
})

test('cat continues after a restart of the server while its output is not read', async () => {
  const own = await startServer({jetstream: true})
  const ownObjects = await objectsOn(own.url)
  await ownObjects.create('OB')
  const data = randomBytes(24 * MB)
  await ownObjects.put('OB', 'big', data)

  const {cwd} = folder()
  const script = 'mkfifo gate; nats object cat OB big | { head -c 1000000; cat gate; cat; }'
  const slow = own.nats.startShell(script, {cwd, timeout: 100_000})
  await until(() => slow.stdout().length > 500_000)
  await own.restart()

  // Let `cat gate` end, so that the rest of the output is read. Opening the FIFO waits for its
  // reader.
  await writeFile(join(cwd, 'gate'), '')
  expect(sha256((await slow.whole()).raw)).toBe(sha256(data))
})
