import {randomBytes} from 'node:crypto'
import {appendFileSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startHoldingProxy} from '#support/proxies/hold.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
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
const DIGEST = '120cebcdb0bd8c49afa8786a52049351e19b799de11990e29b718a63aeb48ff8'

test('put uses chunks of the size that the server accepts', async () => {
  const small = await startServer({jetstream: true, config: 'max_payload: 65536'})
  const smallObjects = await objectsOn(small.url)
  await smallObjects.create('SM')
  const data = randomBytes(200_000)
  file('data', data)
  expect(await small.nats.json('object put SM data', {cwd})).toMatchObject({
    options: {max_chunk_size: 65536},
    chunks: 4,
  })
  expect(await smallObjects.digest('SM', 'data')).toBe(sha256(data))

  await small.nats.fails(
    'object put SM data -f --chunk-size 65537',
    2,
    '--chunk-size: 65,537 bytes',
    {cwd},
  )
})

test.each([0, 1, 64, 65, 128])('nats.js reads %i bytes in chunks of 64', async (size) => {
  const data = randomBytes(size)
  file('bytes', data)
  const {chunks} = await nats.json(`object put OB bytes --name s${size} --chunk-size 64`, {cwd})
  expect(chunks).toBe(Math.ceil(size / 64))
  expect(await objects.digest('OB', `s${size}`)).toBe(sha256(data))
})

test.each([131072, 131073, 5 * MB + 1])(
  'nats.js reads %i bytes in chunks of the default size',
  async (size) => {
    const data = randomBytes(size)
    file('bytes', data)
    expect(await nats.json(`object put OB bytes -f`, {cwd})).toMatchObject({
      chunks: Math.ceil(size / 131072),
      size,
    })
    expect(await objects.digest('OB', 'bytes')).toBe(sha256(data))
    await nats('object put OB --name piped -f', {stdin: data})
    expect(await objects.digest('OB', 'piped')).toBe(sha256(data))
  },
)

test.each(['a b/u*>.x', 'a\nb', `${'n'.repeat(2800)}`])(
  'put accepts special and long names: %#',
  async (name) => {
    file('hello.txt')
    const {code} = await nats(['object', 'put', 'OB', 'hello.txt', '-f', '--name', name], {cwd})
    expect(code).toBe(0)
    expect(await objects.digest('OB', name)).toBe(DIGEST)
    expect((await objects.info('OB', name)).name).toBe(name)
  },
)

test.each(['a b/ü*>.x', '🎉'])(
  'put and cat work with an object called %j, whose name nats.js encodes in another way',
  async (name) => {
    file('hello.txt')
    expect(
      (await nats(['object', 'put', 'OB', 'hello.txt', '-f', '--name', name], {cwd})).code,
    ).toBe(0)
    expect((await objects.raw('OB', name)).meta.name).toBe(name)
    expect((await nats(['object', 'cat', 'OB', name])).stdout).toBe('hello object\n')
  },
)

test('4 puts at the same time store their own files', async () => {
  await objects.create('MANY')
  const contents = Array.from({length: 4}, () =>
    randomBytes(300_000 + Math.floor(Math.random() * 200_000)),
  )
  const puts = contents.map((data, i) =>
    nats(`object put MANY ${file(`r${i}`, data)}`, {cwd, timeout: 100_000}),
  )
  expect((await Promise.all(puts)).map(({code}) => code)).toEqual(contents.map(() => 0))

  for (const [i, data] of contents.entries()) {
    expect(await objects.digest('MANY', `r${i}`)).toBe(sha256(data))
  }
})

test('put shows the existing object and asks in a terminal', async () => {
  await nats('object put OB --name asked', {stdin: 'old'})
  file('asked', 'new')
  const no = nats.inTerminal('object put OB asked', {cwd})
  await no.waitFor('stdout', /Replace existing file OB > asked/)
  no.write('n\r')
  expect(await no.done).toMatchObject({code: 1})
  expect(no.stdout()).toContain(`SHA-256 ${sha256('old')}`)
  expect(await objects.digest('OB', 'asked')).toBe(sha256('old'))

  const yes = nats.inTerminal('object put OB asked', {cwd})
  await yes.waitFor('stdout', /Replace existing file OB > asked/)
  yes.write('y\r')
  expect(await yes.done).toMatchObject({code: 0})
  expect(await objects.digest('OB', 'asked')).toBe(sha256('new'))
})

test('put replaces deleted objects and unreadable metadata without a question', async () => {
  await objects.create('DEL')
  await nats('object put DEL --name x', {stdin: 'old'})
  await (await objects.create('DEL')).delete('x')
  expect(await nats.json('object put DEL --name x', {stdin: 'new'})).toMatchObject({size: 3})
  await objects.client.store([{subject: (await objects.raw('DEL', 'x')).subject, body: 'no JSON'}])
  expect(await nats.json('object put DEL --name x', {stdin: 'newer'})).toMatchObject({size: 5})
  expect(await objects.digest('DEL', 'x')).toBe(sha256('newer'))
})

test('put deletes no chunks of other objects if the replaced metadata has a wildcard as nuid', async () => {
  await objects.create('EVIL')
  const {nuid} = await nats.json('object put EVIL --name good', {stdin: 'good'})
  await objects.writeMeta('EVIL', {name: 'x', bucket: 'EVIL', nuid: '>', size: 4, chunks: 1})
  await nats('object put EVIL --name x -f', {stdin: 'new'})
  expect(await objects.chunks('EVIL')).toMatchObject({[nuid]: 1})
})

test('the later of two uploads with one name fails, and leaves no chunks', async () => {
  await objects.create('RACE')
  const first = nats.start('object put RACE --name x -f --json', {stdin: randomBytes(3 * MB)})
  await until(async () => Object.keys(await objects.chunks('RACE')).length > 0)
  const winner = await nats.json('object put RACE --name x -f', {stdin: 'winner'})
  first.end()

  const {stdout, stderr, code} = await first.done
  expect(stderr).toContain(
    `RACE > x has changed: expected revision 0, found revision ${winner.revision}\n`,
  )
  expect(JSON.parse(stdout)).toEqual({bucket: 'RACE', name: 'x', revision: winner.revision})
  expect(code).toBe(8)
  expect(await objects.chunks('RACE')).toEqual({[winner.nuid]: 1})
})

test('an upload to a full bucket leaves no chunks', async () => {
  await objects.create('FULL', {max_bytes: 2 * MB})
  file('big', randomBytes(6 * MB))
  await nats.fails('object put FULL big', 1, 'maximum bytes exceeded (10077)', {cwd})
  expect(await objects.chunks('FULL')).toEqual({})
})

test('an upload interrupted with chunks in flight leaves none', async () => {
  await objects.create('INT')
  const dam = await startHoldingProxy(server, 2 * MB)
  file('big', randomBytes(16 * MB))
  const put = program.start('object put INT big', via(dam.url))
  await dam.filledBy(put)
  put.kill('SIGINT')
  dam.open()
  expect(await put.done).toMatchObject({code: 130, stdout: ''})
  expect(await objects.chunks('INT')).toEqual({})
})

test('an upload interrupted while it waits for stdin leaves no chunks', async () => {
  await objects.create('IDLE')
  const put = nats.start('object put IDLE --name x', {stdin: randomBytes(3 * MB)})
  await until(async () => Object.keys(await objects.chunks('IDLE')).length > 0)
  put.kill('SIGTERM')
  expect(await put.done).toMatchObject({code: 143})
  expect(await objects.chunks('IDLE')).toEqual({})
})

test('an upload of a file that changes fails, and leaves no chunks', async () => {
  await objects.create('CH')
  const dam = await startHoldingProxy(server, 2 * MB)
  file('changing', randomBytes(16 * MB))
  const put = program.start('object put CH changing', via(dam.url))
  await dam.filledBy(put)
  appendFileSync(join(cwd, 'changing'), 'more')
  dam.open()

  const {stderr, code} = await put.done
  expect(stderr).toContain('changing was changed while it was read\n')
  expect(code).toBe(1)
  expect(await objects.chunks('CH')).toEqual({})
})

testRefusals('object put', [
  ['OB', '--name is needed to store stdin'],
  ['OB -', '--name is needed to store stdin'],
  ['OB nofile', 'the file nofile does not exist'],
  ['OB /', '/ is a folder'],
  ['"a b" x', '"a b" is not a valid bucket name'],
  ['OB --name x -H novalue', 'header 1 has no colon'],
  ['OB --name x --metadata novalue', '--metadata: "novalue" is not KEY=VALUE'],
  ['OB --name x --chunk-size 1X', '--chunk-size: "1X" is not a size'],
  [['OB', '--name', 'n'.repeat(2801)], 'the name of the object is too long'],
])

test('put shows progress in a terminal only, unless --no-progress is given', async () => {
  file('big', randomBytes(8 * MB))
  const {stderr} = await nats('object put OB big -f', {cwd})
  expect(stderr).toBe('')
  expect(readFileSync(join(cwd, 'big')).length).toBe(8 * MB)

  const dam = await startHoldingProxy(server, 2 * MB)
  const shown = program.inTerminal('object put OB big -f', via(dam.url))
  await dam.filledBy(shown)

  // The progress bar is redrawn after 250 ms at the earliest.
  await new Promise((resolve) => setTimeout(resolve, 300))
  dam.open()
  expect((await shown.done).stdout).toMatch(/% ║.*MiB in/)
  const hidden = nats.inTerminal('object put OB big -f --no-progress', {cwd})
  expect(await hidden.done).toMatchObject({
    stdout: expect.not.stringContaining('%'),
    code: 0,
  })
})

test('chunks of a killed upload are reported and removed, those of one in progress are not', async () => {
  await objects.create('ORPHANS')
  await nats('object put ORPHANS --name whole', {stdin: 'whole'})
  const body = Buffer.alloc(3 * MB)
  const chunks = async () =>
    Object.values(await objects.chunks('ORPHANS')).reduce((sum, count) => sum + count, 0)

  /**
   * Starts an upload whose stdin stays open, and waits until its first block of 16 chunks is
   * stored.
   */
  const upload = async (name: string) => {
    const before = await chunks()
    const uploading = nats.start(`object put ORPHANS --name ${name}`, {stdin: body, alone: true})
    await until(async () => (await chunks()) === before + 16)
    return uploading
  }

  const killed = await upload('killed')
  killed.kill('SIGKILL')
  await killed.done
  const running = await upload('running')

  const {stdout, stderr} = await nats('object info ORPHANS')
  expect(stdout).toMatch(/ Orphaned Chunks: 32 \(4\.0 MiB\)\n/)
  expect(stderr).toContain('`nats lint --check orphans` finds the interrupted ones')
  const {stderr: kept} = await nats('object del ORPHANS --orphans -f')
  expect(kept).toContain('Kept 2 uploads that may be in progress')
  running.end()
  expect((await running.done).code).toBe(0)

  await nats.fails(
    'object del ORPHANS --orphans --older-than 0s',
    2,
    'Remove orphaned chunks of bucket ORPHANS: 16 (2.0 MiB)?',
  )

  const {orphans} = JSON.parse(
    (await nats('object del ORPHANS --orphans --older-than 0s -f --json')).stdout,
  )
  expect(orphans).toEqual([
    {
      subject: expect.stringMatching(/^\$O\.ORPHANS\.C\./),
      chunks: 16,
      size: 2 * MB,
      newest: expect.any(String),
    },
  ])
  expect(await nats.json('object info ORPHANS')).toMatchObject({objects: 2, orphans: []})
  expect((await nats('object cat ORPHANS running')).raw).toEqual(body)
})
