import {randomBytes} from 'node:crypto'
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {READER_EVENT, testOnLinux, testWithLinuxDevice} from '#support/linux.ts'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {startSlowProxy} from '#support/proxies/slow.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {until} from '#support/servers/client.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const objects = await objectsOn(server.url)
await objects.create('OB')
const {client} = objects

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

/** Deletes the message with the n-th chunk of an object, counted from 0. */
async function removeChunk(bucket: string, name: string, n: number): Promise<void> {
  const {nuid} = await objects.info(bucket, name)
  let seq = 0
  for (let i = 0; i <= n; i++) {
    const {message} = await client.api(`STREAM.MSG.GET.OBJ_${bucket}`, {
      seq: seq + 1,
      next_by_subj: `$O.${bucket}.C.${nuid}`,
    })
    seq = message.seq
  }

  await client.api(`STREAM.MSG.DELETE.OBJ_${bucket}`, {seq})
}

test.each([0, 1, 55, 56, 63, 64, 65, 119, 128])(
  'get writes %i bytes that nats.js stored in chunks of 64',
  async (size) => {
    const data = randomBytes(size)
    await put(`s${size}`, data, 'OB', 64)
    const {cwd, read} = folder()
    expect(await get(['OB', `s${size}`], cwd)).toMatchObject({code: 0})
    expect(read(`s${size}`)).toEqual(data)
  },
)

test.each([131071, 131072, 131073, 9 * MB + 1])(
  'get writes %i bytes in chunks of the default size',
  async (size) => {
    const data = randomBytes(size)
    await put('large', data)
    const {cwd, read} = folder()
    expect(await get(['OB', 'large'], cwd)).toMatchObject({code: 0})
    expect(read('large').equals(data)).toBe(true)
  },
)

test.each(['a b/u*>.x', 'ü', 'a\nb'])(
  'get writes an object that nats.js stored with the name %j',
  async (name) => {
    await put(name, 'odd')
    const {cwd, ls} = folder()
    expect(await get(['OB', name], cwd)).toMatchObject({code: 0})
    expect(ls()).toEqual([name.split('/').at(-1)])
  },
)

test.each([
  ['', (digest: string) => digest.replace(/=$/, '')],
  [
    'standard',
    (digest: string) => digest.replaceAll('-', '+').replaceAll('_', '/').replace('SHA+', 'SHA-'),
  ],
  ['lower case', (digest: string) => digest.replace('SHA', 'sha')],
])('get accepts digests of other clients: %s', async (_, change) => {
  await put('dig', 'hello object\n')
  const {meta} = await objects.raw('OB', 'dig')
  await objects.writeMeta('OB', {...meta, digest: change(meta.digest)})
  const {cwd, read} = folder()
  expect(await get(['OB', 'dig'], cwd)).toMatchObject({code: 0})
  expect(read('dig').toString()).toBe('hello object\n')
})

test('get asks in a terminal before it replaces a file', async () => {
  await put('x', 'new')
  const {cwd, read} = folder()
  writeFileSync(join(cwd, 'x'), 'old')
  const asked = nats.inTerminal('object get OB x', {cwd})
  await asked.waitFor('stdout', /Replace existing target file/)
  asked.write('n\r')
  expect(await asked.done).toMatchObject({code: 1})
  expect(String(read('x'))).toBe('old')
})

const expectFileUnchanged = async (words: string[], message: string) => {
  const {cwd, ls, read} = folder()
  writeFileSync(join(cwd, 'bad'), 'old')
  const {stdout, stderr, code} = await get([...words, '-f', '-O', 'bad'], cwd)
  expect(stderr).toContain(message)

  expect({stdout, code, ls: ls(), old: String(read('bad'))}).toEqual({
    stdout: '',
    code: 9,
    ls: ['bad'],
    old: 'old',
  })
}

test('an object with a wrong digest is not written, except with --ignore-digest', async () => {
  await put('bad', 'hello object\n')
  const {meta} = await objects.raw('OB', 'bad')
  await objects.writeMeta('OB', {...meta, digest: `SHA-256=${'A'.repeat(43)}=`})
  const found = '120cebcdb0bd8c49afa8786a52049351e19b799de11990e29b718a63aeb48ff8'
  await expectFileUnchanged(
    ['OB', 'bad'],
    `expected SHA-256 ${'0'.repeat(64)}, found SHA-256 ${found}\n`,
  )

  const {cwd, read} = folder()
  expect(await get(['OB', 'bad', '--ignore-digest'], cwd)).toMatchObject({code: 0})
  expect(String(read('bad'))).toBe('hello object\n')
  const {stdout, code} = await nats('object cat OB bad')
  expect({stdout, code}).toEqual({stdout: 'hello object\n', code: 9})
  expect(await nats('object cat OB bad --ignore-digest')).toMatchObject({stdout, code: 0})
})

test.each([
  ['the first', 0],
  ['one in the middle', 3],
  ['the last', 7],
])('an object with a missing chunk is not written: %s', async (_, n) => {
  await put('bad', randomBytes(512), 'OB', 64)
  await removeChunk('OB', 'bad', n)
  await expectFileUnchanged(['OB', 'bad'], 'OB > bad has lost chunks: found 7 of 8 chunks\n')
})

test('an object without any chunk is not written', async () => {
  await put('bad', randomBytes(512), 'OB', 64)
  const {nuid} = await objects.info('OB', 'bad')
  await client.api('STREAM.PURGE.OBJ_OB', {filter: `$O.OB.C.${nuid}`})
  await expectFileUnchanged(['OB', 'bad'], 'found 0 of 8 chunks\n')
})

test('an object with a wrong size or nuid in its metadata is not written', async () => {
  await put('bad', randomBytes(512), 'OB', 64)
  const {meta} = await objects.raw('OB', 'bad')
  await objects.writeMeta('OB', {...meta, size: 500})
  await expectFileUnchanged(['OB', 'bad'], 'its metadata says 500\n')
  await objects.writeMeta('OB', {...meta, nuid: '*'})
  await expectFileUnchanged(['OB', 'bad'], 'the metadata of "bad" is damaged: its nuid is "*"\n')
  await objects.writeMeta('OB', {...meta, nuid: '../../x'})
  await expectFileUnchanged(['OB', 'bad', '--continue'], 'is damaged: its nuid is')
})

test('get follows links to objects, and reports links to deleted objects, buckets and themselves', async () => {
  const other = await objects.create('OTHER')
  await put('real', 'linked', 'OTHER')
  const store = await objects.create('OB')
  await store.link('link', (await other.info('real'))!)
  await store.linkStore('bucket', other)

  const link = (name: string, to: string) =>
    objects.writeMeta('OB', {
      name,
      bucket: 'OB',
      nuid: '',
      options: {link: {bucket: 'OB', name: to}},
    })
  await link('twice', 'link')
  await link('circle', 'circle')

  const {cwd, read} = folder()
  expect(await get(['OB', 'twice'], cwd)).toMatchObject({code: 0})
  expect(String(read('twice'))).toBe('linked')
  await nats.fails('object get OB circle', 9, 'OB > circle: too many levels of links', {cwd})
  await nats.fails('object get OB bucket', 1, 'OB > bucket links to bucket OTHER', {cwd})
  await other.delete('real')

  await nats.fails(
    'object get OB link',
    3,
    'OTHER > real is deleted (the target of the link OB > link)',
    {cwd},
  )
})

testWithLinuxDevice('get reports a full disk, and a limit on the size of files', async () => {
  await put('big', randomBytes(8 * MB))
  const {cwd, ls} = folder()
  await nats.fails('object get OB big -O /dev/full', 1, 'cannot write /dev/full: no space left', {
    cwd,
  })

  const {stderr, code} = await nats.shell('ulimit -f 2048; nats object get OB big', {cwd})
  expect(stderr).toContain(`cannot write ${join(cwd, 'big')}: `)
  expect({code, ls: ls()}).toEqual({code: 1, ls: []})
})

testOnLinux(
  READER_EVENT,
  'a named pipe is written until its reader exits, which is an error',
  async () => {
    const {cwd} = folder()
    const data = randomBytes(2 * MB)
    await put('piped', data)
    const whole = await nats.shell(
      'mkfifo pipe; cat pipe & nats object get OB piped -O pipe >&2; wait',
      {cwd},
    )
    expect(sha256(whole.raw)).toBe(sha256(data))

    const cut = await nats.shell('head -c 1 pipe >/dev/null & nats object get OB piped -O pipe', {
      cwd,
    })
    expect(cut).toMatchObject({code: 1, stderr: expect.stringContaining('its reader has exited')})
  },
)

const name = 'large'
const data = randomBytes(24 * MB)
/** Starts a get, interrupts it when it has lost its connection, and returns its stderr. */
const interruptGet = async (bucket: string, cwd: string, flags: string[] = ['--continue']) => {
  // The connection is closed after 9 of 24 MiB, so that the object is incomplete when the get is
  // interrupted.
  const own = await startDisconnectingProxy(server, {bytes: 9 * MB, times: Infinity})
  const running = program.start(['object', 'get', bucket, name, ...flags], {
    cwd,
    env: {NATS_URL: own.url},
  })
  await until(() => own.cuts() > 0)
  running.kill('SIGINT')
  expect(await running.done).toMatchObject({code: 130, stdout: ''})
  return running.stderr()
}

test('get --continue continues where it was interrupted, and verifies the whole object', async () => {
  await put(name, data)
  const {cwd, ls, read} = folder()
  expect(await interruptGet('OB', cwd)).toContain('use --continue to resume\n')
  const {nuid} = await objects.info('OB', name)
  expect(ls()).toEqual([`${name}.${nuid}.part`])

  const kept = read(`${name}.${nuid}.part`).length
  expect(kept).toBeGreaterThan(MB)
  const {stderr, code} = await get(['OB', name, '--continue'], cwd)
  expect(stderr).toMatch(/Resuming after [\d.]+ MiB of 24 MiB\n/)
  expect({code, ls: ls()}).toEqual({code: 0, ls: [name]})
  expect(read(name).equals(data)).toBe(true)
})

test('get --continue takes over from a download that is still running', async () => {
  await put(name, data)
  const {cwd, ls, read} = folder()
  const first = program.start(['object', 'get', 'OB', name, '--continue'], {
    cwd,
    env: {NATS_URL: (await startSlowProxy(server, 12 * MB)).url, NATS_TIMEOUT: '60s'},
    alone: true,
  })
  await until(() => ls().some((file) => read(file).length > MB))
  first.kill('SIGSTOP')

  expect((await get(['OB', name, '--continue'], cwd)).code).toBe(0)
  first.kill('SIGCONT')
  expect(await first.done).toMatchObject({
    code: 8,
    stderr: expect.stringContaining('another download is now writing to'),
  })
  expect([ls(), read(name).equals(data)]).toEqual([[name], true])
})

test('get --continue starts over if the object was replaced', async () => {
  await put(name, data)
  const {cwd, ls, read} = folder()
  await interruptGet('OB', cwd)
  await put(name, 'another')
  const {stderr, code} = await get(['OB', name, '--continue'], cwd)
  expect(stderr).toContain('Starting over: the object was replaced since the last download\n')
  expect({code, ls: ls(), text: String(read(name))}).toEqual({code: 0, ls: [name], text: 'another'})
})

test('get --continue leaves the .part files of other programs alone', async () => {
  await put('report', 'ours')
  const {cwd, ls} = folder()
  writeFileSync(join(cwd, 'report.pdf.part'), 'the download of a browser')
  const {stderr, code} = await get(['OB', 'report', '--continue'], cwd)
  expect({code, ls: ls()}).toEqual({code: 0, ls: ['report', 'report.pdf.part']})
  expect(stderr).not.toContain('Starting over')
})

test('get --continue deletes a damaged partial file', async () => {
  await put(name, data)
  const {cwd, ls} = folder()
  await interruptGet('OB', cwd)
  writeFileSync(join(cwd, ls()[0]!), Buffer.alloc(5 * MB))
  const {stderr, code} = await get(['OB', name, '--continue'], cwd)
  expect(stderr).toContain('digest mismatch')
  expect({code, ls: ls()}).toEqual({code: 9, ls: []})
})

test('an interrupted get without --continue keeps no partial file', async () => {
  await put(name, data)
  const {cwd, ls} = folder()
  await interruptGet('OB', cwd, [])
  expect(ls()).toEqual([])
})

testRefusals('object get', [
  ['OB x -O - --continue', '--continue cannot be used with --output -'],
  ['OB x -O - --json', '--json and --output - would both write to stdout'],
  ['"a b" x', '"a b" is not a valid bucket name'],
  ['OB x -O ""', '--output is empty'],
  ['OB ""', 'is empty'],
])
