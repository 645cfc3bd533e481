import {randomBytes} from 'node:crypto'
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {until} from '#support/servers/client.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const objects = await objectsOn(server.url)

type Files = {[name: string]: string | Uint8Array}

/** Creates a folder with these files in `dir`. */
function createFolder(files: Files): string {
  const cwd = temporaryFolder()
  mkdirSync(join(cwd, 'dir'))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(cwd, 'dir', name, '..'), {recursive: true})
    writeFileSync(join(cwd, 'dir', name), text)
  }
  return cwd
}

const textsOf = (cwd: string): Files => {
  const root = join(cwd, 'dir')
  const names = readdirSync(root, {recursive: true, encoding: 'utf8'}).filter((name) =>
    statSync(join(root, name)).isFile(),
  )
  return Object.fromEntries(
    names.sort().map((name) => [name, readFileSync(join(root, name), 'utf8')]),
  )
}

let count = 0
async function bucketWith(files: Files = {}): Promise<string> {
  const bucket = `B${++count}`
  await objects.create(bucket)
  for (const [name, text] of Object.entries(files)) await objects.put(bucket, name, text)
  return bucket
}

const lines = (stdout: string) => stdout.split('\n').filter(Boolean).sort()
const actions = (stdout: string) => lines(stdout).map((line) => JSON.parse(line))

test('sync copies many files in both directions', async () => {
  const files = Object.fromEntries(
    Array.from({length: 60}, (_, i) => [`d${i % 7}/f${i}`, randomBytes(i * 5000).toString('hex')]),
  )
  const cwd = createFolder(files)
  const bucket = await bucketWith()
  expect(await nats(`object sync dir ${bucket}`, {cwd, timeout: 100_000})).toMatchObject({code: 0})
  rmSync(join(cwd, 'dir'), {recursive: true})
  expect(await nats(`object sync dir ${bucket} --down`, {cwd, timeout: 100_000})).toMatchObject({
    code: 0,
    stderr: '',
  })
  expect(textsOf(cwd)).toEqual(files)
})

test('sync continues after a restart of the server', async () => {
  const own = await startServer({jetstream: true})
  const ownObjects = await objectsOn(own.url)
  await ownObjects.create('RS')
  const files = Object.fromEntries(
    Array.from({length: 24}, (_, i) => [`f${i}`, randomBytes(2_000_000)]),
  )
  const cwd = createFolder(files)
  const running = own.nats.start('object sync dir RS', {cwd, timeout: 100_000})
  await until(() => running.stdout().includes('put '))
  await own.restart()
  expect(await running.done).toMatchObject({code: 0})

  for (const [name, data] of Object.entries(files)) {
    expect(await ownObjects.digest('RS', name)).toBe(sha256(data))
  }

  expect(Object.keys(await ownObjects.chunks('RS'))).toHaveLength(24)
})

test('an interrupted sync leaves only whole objects', async () => {
  const cwd = createFolder(
    Object.fromEntries(Array.from({length: 40}, (_, i) => [`f${i}`, randomBytes(2_000_000)])),
  )
  const bucket = await bucketWith()
  const running = nats.start(`object sync dir ${bucket}`, {cwd})
  await until(() => running.stdout().includes('put '))
  running.kill('SIGINT')
  expect(await running.done).toMatchObject({code: 130})

  const list = await (await objects.create(bucket)).list()
  expect(Object.keys(await objects.chunks(bucket)).sort()).toEqual(
    list.map(({nuid}) => nuid).sort(),
  )
})

test('sync --down does not write outside the folder', async () => {
  const cwd = createFolder({})
  const outside = temporaryFolder()
  const bad = [
    '../out',
    join(outside, 'out'),
    'a/../../out',
    './x',
    'a//b',
    'nul\0',
    'up/x',
    'here',
  ]
  const bucket = await bucketWith({
    good: 'good',
    ...Object.fromEntries(bad.map((name) => [name, 'bad'])),
  })
  writeFileSync(join(outside, 'target'), 'untouched')
  symlinkSync(outside, join(cwd, 'dir', 'up'))
  symlinkSync(join(outside, 'target'), join(cwd, 'dir', 'here'))

  const {stdout, stderr, code} = await nats(`object sync dir ${bucket} --down`, {cwd})
  for (const name of bad) {
    expect(stderr).toContain(`${JSON.stringify(name)} is not a valid path in the folder`)
  }

  expect(stderr).toContain(`${bad.length} of ${bad.length + 1} failed`)
  expect(stdout).toContain('get good (4 B)\n')
  expect(code).toBe(9)
  expect(readdirSync(cwd)).toEqual(['dir'])
  expect(readdirSync(outside)).toEqual(['target'])
  expect(readFileSync(join(outside, 'target'), 'utf8')).toBe('untouched')
})

test('sync --down reports a damaged object, and gets the others', async () => {
  const cwd = createFolder({})
  const bucket = await bucketWith({bad: 'bad', good: 'good'})
  const {meta} = await objects.raw(bucket, 'bad')
  await objects.client.api(`STREAM.PURGE.OBJ_${bucket}`, {filter: `$O.${bucket}.C.${meta.nuid}`})

  const {stdout, code} = await nats(`object sync dir ${bucket} --down --json`, {cwd})
  expect(actions(stdout)).toEqual([
    {action: 'get', name: 'bad', size: 3, error: expect.stringContaining('has lost chunks')},
    {action: 'get', name: 'good', size: 4},
  ])
  expect(code).toBe(9)
  expect(textsOf(cwd)).toEqual({good: 'good'})
})

test('sync --delete shows in a terminal what it deletes, and asks', async () => {
  const cwd = createFolder({same: 'same', old: 'old'})
  const bucket = await bucketWith({same: 'same', older: 'older'})
  const ask = async (line: string, question: RegExp, answer: string) => {
    const running = nats.inTerminal(`object sync dir ${bucket} --delete ${line}`, {cwd})
    await running.waitFor('stdout', question)
    running.write(`${answer}\r`)
    return running.done
  }

  const declined = await ask('', /Delete 1 object in bucket B\d+\?/, 'n')
  expect(declined.stdout).toMatch(/^delete older \(5 B\)\r\n/)
  expect(declined).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('aborted, nothing changed'),
  })
  expect(await objects.digest(bucket, 'older')).toBe(sha256('older'))
  expect((await ask('--down', /Delete 1 file in /, 'y')).code).toBe(0)
  expect(textsOf(cwd)).toEqual({same: 'same', older: 'older'})
})

test('sync --down --delete keeps a file that was changed while it asked', async () => {
  const cwd = createFolder({same: 'same', old: 'old'})
  const running = nats.inTerminal(
    `object sync dir ${await bucketWith({same: 'same'})} --down --delete`,
    {cwd},
  )
  await running.waitFor('stdout', /Delete 1 file in /)
  writeFileSync(join(cwd, 'dir', 'old'), 'changed')
  running.write('y\r')

  const {stdout, code} = await running.done
  expect(stdout).toContain('Failed: delete old: the file was changed in the meantime')
  expect(code).toBe(9)
  expect(textsOf(cwd)).toEqual({same: 'same', old: 'changed'})
})

test('sync --delete keeps an object that was replaced while it asked', async () => {
  const cwd = createFolder({same: 'same'})
  const bucket = await bucketWith({same: 'same', old: 'old'})
  const running = nats.inTerminal(`object sync dir ${bucket} --delete`, {cwd})
  await running.waitFor('stdout', /Delete 1 object in /)
  await objects.put(bucket, 'old', 'new')
  running.write('y\r')

  const {stdout, code} = await running.done
  expect(stdout).toContain(`Failed: delete old: ${bucket} > old has changed`)
  expect(code).toBe(9)
  expect(await objects.digest(bucket, 'old')).toBe(sha256('new'))
})

testRefusals('object sync', [
  ['nodir OB', 'there is no folder nodir'],
  ['/ "a b"', '"a b" is not a valid bucket name'],
])

test('sync --down gets linked objects', async () => {
  const cwd = temporaryFolder()
  const bucket = await bucketWith({real: 'text'})
  const store = await objects.create(bucket)
  await store.link('link', (await store.info('real'))!)
  expect(await nats(`object sync dir ${bucket} --down`, {cwd})).toMatchObject({code: 0})
  expect(textsOf(cwd)).toEqual({real: 'text', link: 'text'})
})
