import {randomBytes} from 'node:crypto'
import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {startPausingProxy} from '#support/proxies/pause.ts'
import {nats as program} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const objects = await objectsOn(server.url)
await objects.create('OB')

const MB = 1024 * 1024
const cwd = temporaryFolder()
const file = (name: string, data: Uint8Array | string = 'hello object\n') => {
  mkdirSync(join(cwd, name, '..'), {recursive: true})
  writeFileSync(join(cwd, name), data)
  return name
}
const via = (url: string) => ({cwd, env: {NATS_URL: url}, timeout: 100_000})
const CHUNKS_LEFT = /Chunks may be left on (\S+): .* then remove them: nats (.+)/

test('chunks that cannot be removed are reported', async () => {
  await objects.create('GONE')
  const own = await startServer({jetstream: true})
  await (await objectsOn(own.url)).create('GONE')
  const put = own.nats.start('object put GONE --name x --timeout 1s', {stdin: randomBytes(3 * MB)})
  const ownObjects = await objectsOn(own.url)
  await until(async () => Object.keys(await ownObjects.chunks('GONE')).length > 0)

  const [nuid] = Object.keys(await ownObjects.chunks('GONE'))
  await own.kill()
  put.write(randomBytes(16 * MB))
  put.end()

  const {stderr, code} = await put.done
  expect(stderr).toContain(`the chunks on $O.GONE.C.${nuid} could not be deleted`)
  expect(code).toBe(5)
})

test.each([
  ['put continues when the connection is lost', '', 1],
  [
    'put starts over when the connection is lost and chunks are too large for IDs',
    '--chunk-size 1MiB',
    1,
  ],
])(
  '%s',
  async (_, flags) => {
    const bucket = flags ? 'CUT2' : 'CUT1'
    await objects.create(bucket)
    const {url, cuts} = await startDisconnectingProxy(server, {up: true, bytes: 5 * MB + 1000})
    const data = randomBytes(10 * MB)
    file('cut', data)

    const {stdout, stderr, code} = await program(
      `object put ${bucket} cut ${flags} --json`,
      via(url),
    )
    expect(cuts()).toBe(1)
    expect(code).toBe(0)
    if (flags) expect(stderr).toContain('Starting over with cut: ')
    const {nuid, chunks} = JSON.parse(stdout)
    expect(await objects.chunks(bucket)).toEqual({[nuid]: chunks})
    expect(await objects.digest(bucket, 'cut')).toBe(sha256(data))
    expect(sha256((await nats(`object cat ${bucket} cut`)).raw)).toBe(sha256(data))
  },
  60_000,
)

test('put from a pipe fails if the connection is lost and chunks are too large for IDs', async () => {
  await objects.create('CUT3')
  const {url} = await startDisconnectingProxy(server, {up: true, bytes: 5 * MB + 1000})
  const put = ['object', 'put', 'CUT3', '--name', 'x']
  const taken = await program(put, {...via(url), stdin: randomBytes(10 * MB)})
  expect(taken.code).toBe(0)

  const second = await startDisconnectingProxy(server, {up: true, bytes: 5 * MB + 1000})
  const failed = await program([...put, '-f', '--chunk-size', '1MiB'], {
    ...via(second.url),
    stdin: randomBytes(10 * MB),
  })
  expect(failed.stderr).toContain('it may or may not be stored')
  expect(failed.code).toBe(5)

  // The server can store a chunk of the lost connection after the removal.
  expect(failed.stderr).toMatch(CHUNKS_LEFT)
  const [, subject = '', advice = ''] = CHUNKS_LEFT.exec(failed.stderr)!
  await objects.client.store([{subject, body: 'late'}])
  expect((await nats(`${advice.replaceAll("'", '')} -f`)).code).toBe(0)

  const {nuid, chunks} = await objects.info('CUT3', 'x')
  expect(await objects.chunks('CUT3')).toEqual({[nuid]: chunks})
})

test('put that starts over deletes a chunk of the lost connection that is stored late', async () => {
  await objects.create('LATE')
  const commit = await startPausingProxy(server, /^HPUB \$O\.LATE\.M\./)
  const {url} = await startDisconnectingProxy(
    {port: Number(new URL(commit.url).port)},
    {up: true, bytes: 5 * MB + 1000},
  )
  file('late', randomBytes(10 * MB))
  const put = program.start('object put LATE late --chunk-size 1MiB --json', via(url))

  await commit.paused
  await until(() => put.stderr().includes('Starting over'))
  expect(put.stderr()).toMatch(CHUNKS_LEFT)
  const [, subject = ''] = CHUNKS_LEFT.exec(put.stderr())!
  await objects.client.store([{subject, body: 'late'}])
  commit.resume()

  const {stdout, code} = await put.done
  expect(code).toBe(0)
  const {nuid, chunks} = JSON.parse(stdout)
  expect(await objects.chunks('LATE')).toEqual({[nuid]: chunks})
})

test('a lost chunk is never stored behind later ones: put starts over with a file, and fails for a pipe', async () => {
  await objects.create('LOST')
  const data = randomBytes(6 * MB)
  file('lost', data)
  const first = await startDroppingProxy(server, /^HPUB \$O\.LOST\.C\./, 7)
  const {stdout, stderr, code} = await program(
    'object put LOST lost --timeout 2s --json',
    via(first.url),
  )
  expect(stderr).toContain('Starting over with lost: ')
  expect(code).toBe(0)

  const {nuid, chunks} = JSON.parse(stdout)
  expect(await objects.chunks('LOST')).toEqual({[nuid]: chunks})
  expect(await objects.digest('LOST', 'lost')).toBe(sha256(data))

  const second = await startDroppingProxy(server, /^HPUB \$O\.LOST\.C\./, 7)
  const piped = await program('object put LOST --name piped --timeout 2s', {
    ...via(second.url),
    stdin: data,
  })
  expect(piped.stderr).toContain('later messages are stored already')
  expect(piped.code).toBe(6)
  expect(await objects.chunks('LOST')).toEqual({[nuid]: chunks})
})

test('put to a frozen server ends, and reports remaining chunks', async () => {
  const own = await startServer({jetstream: true})
  const ownObjects = await objectsOn(own.url)
  await ownObjects.create('STUCK')
  const put = own.nats.start('object put STUCK --name x --timeout 1s', {
    stdin: randomBytes(3 * MB),
    timeout: 100_000,
  })
  await until(async () => Object.values(await ownObjects.chunks('STUCK'))[0]! > 10)

  const [nuid] = Object.keys(await ownObjects.chunks('STUCK'))
  await own.freeze()
  put.write(randomBytes(8 * MB))
  put.end()

  const {stderr, code} = await put.done
  own.thaw()
  expect(stderr).toContain(`the chunks on $O.STUCK.C.${nuid} could not be deleted`)
  expect([5, 6]).toContain(code)
})

test('put continues after a restart of the server', async () => {
  const own = await startServer({jetstream: true})
  const ownObjects = await objectsOn(own.url)
  await ownObjects.create('RS')
  const data = randomBytes(12 * MB)
  const put = own.nats.start('object put RS --name x --json', {
    stdin: data.subarray(0, 4 * MB),
    timeout: 100_000,
  })
  await until(async () => Object.values(await ownObjects.chunks('RS'))[0]! > 20)
  put.write(data.subarray(4 * MB, 8 * MB))
  await own.restart()
  put.write(data.subarray(8 * MB))
  put.end()

  const {stdout, stderr, code} = await put.done
  expect(code, stderr).toBe(0)
  const {nuid, chunks} = JSON.parse(stdout)
  expect(await ownObjects.chunks('RS')).toEqual({[nuid]: chunks})
  expect(sha256((await own.nats('object cat RS x')).raw)).toBe(sha256(data))
})
