import {Kvm} from '@nats-io/kv'
import {headers} from '@nats-io/transport-node'
import {beforeAll, expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const objects = (text: string) =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
const withoutTimes = (text: string) => text.replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, 'TIME')

let server: TestServer
let client: Client
let kvm: Kvm
beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  kvm = new Kvm(client.nc)
})
const nats = program.on(() => server.url)
const consumers = async (bucket: string) => (await client.api(`CONSUMER.NAMES.KV_${bucket}`)).total

const fill = async (name: string) => {
  const kv = await kvm.create(name, {history: 5})
  for (const value of ['1', '2']) await kv.put('a', value)
  await kv.put('b.c', 'x y')
  await kv.put('d', 'gone')
  await kv.delete('d')
  await kv.put('p', 'x')
  await kv.purge('p')
  return kv
}

/** Starts a watch, interrupts it when its output matches `end`, and returns the output. */
async function shown(line: string, end: RegExp): Promise<string> {
  const watching = nats.start(line)
  await watching.waitFor('stdout', end)
  watching.kill('SIGINT')
  const {stdout, stderr, code} = await watching.done
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  return withoutTimes(stdout)
}

test('kv watch shows the newest value of each key, then changes until interrupted', async () => {
  const kv = await fill('W')
  const watching = nats.start('kv watch W')
  await watching.waitFor('stdout', /PURGE W > p/)
  await kv.put('new', '1')
  await kv.delete('new')
  await watching.waitFor('stdout', /DELETE W > new/)
  watching.kill('SIGTERM')

  const {stdout, stderr, code} = await watching.done
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  expect(withoutTimes(stdout)).toBe(
    '[TIME] PUT W > a: 2\n[TIME] PUT W > b.c: x y\n[TIME] DELETE W > d\n[TIME] PURGE W > p\n' +
      '[TIME] PUT W > new: 1\n[TIME] DELETE W > new\n',
  )
  expect(await consumers('W')).toBe(0)
})

test('kv watch shows the history, values from a revision, no deletions, or some keys', async () => {
  await fill('H')
  expect(await shown('kv watch H --history', /PURGE/)).toBe(
    '[TIME] PUT H > a: 1\n[TIME] PUT H > a: 2\n[TIME] PUT H > b.c: x y\n' +
      '[TIME] PUT H > d: gone\n[TIME] DELETE H > d\n[TIME] PURGE H > p\n',
  )
  expect(await shown('kv watch H --revision 4', /PURGE/)).toBe(
    '[TIME] PUT H > d: gone\n[TIME] DELETE H > d\n[TIME] PURGE H > p\n',
  )
  expect(await shown('kv watch H --no-deletes', /x y\n/)).toBe(
    '[TIME] PUT H > a: 2\n[TIME] PUT H > b.c: x y\n',
  )
  expect(await shown('kv watch H b.* a', /x y\n/)).toBe(
    '[TIME] PUT H > a: 2\n[TIME] PUT H > b.c: x y\n',
  )
  expect(await shown('kv watch H b.* *.c p', /PURGE/)).toBe(
    '[TIME] PUT H > b.c: x y\n[TIME] PURGE H > p\n',
  )
})

test('kv watch --json prints one entry per line, with any value', async () => {
  const kv = await kvm.create('J', {history: 5})
  await kv.put('a', 'one\ntwo')
  await kv.put('b', Uint8Array.of(0xff))
  await kv.delete('c')

  expect(objects(await shown('kv watch J --json', /DELETE/))).toEqual([
    {
      bucket: 'J',
      key: 'a',
      revision: 1,
      operation: 'PUT',
      created: expect.stringMatching(/^2.*Z$/),
      value: 'one\ntwo',
      encoding: 'utf8',
      size: 7,
    },
    expect.objectContaining({key: 'b', value: '/w==', encoding: 'base64', size: 1}),
    expect.objectContaining({key: 'c', operation: 'DELETE', value: '', size: 0}),
  ])
})

test('kv watch --updates shows only changes, also expired keys', async () => {
  const stream = {
    subjects: ['$KV.TT.>'],
    allow_msg_ttl: true,
    subject_delete_marker_ttl: 1e9,
    max_msgs_per_subject: 5,
  }
  await client.createStream('KV_TT', stream)
  await client.store([{subject: '$KV.TT.old', body: 'x'}])

  const text = nats.start('kv watch TT --updates')
  const json = nats.start('kv watch TT --updates --json')
  await until(async () => (await consumers('TT')) === 2)
  const block = headers()
  block.set('Nats-TTL', '1s')
  await client.nc.request('$KV.TT.wk', 'v', {headers: block, timeout: 10_000})

  for (const watching of [text, json]) {
    await watching.waitFor('stdout', /PURGE/)
    watching.kill('SIGINT')
    expect((await watching.done).code).toBe(0)
  }

  expect(withoutTimes(text.stdout())).toBe('[TIME] PUT TT > wk: v\n[TIME] PURGE TT > wk (MaxAge)\n')
  expect(objects(json.stdout())).toMatchObject([
    {key: 'wk', operation: 'PUT'},
    {key: 'wk', operation: 'PURGE', marker: 'MaxAge'},
  ])
})

test('kv watch waits for changes in an empty bucket', async () => {
  const kv = await kvm.create('VOID')
  const watching = ['', '--history', '--updates'].map((flag) => nats.start(`kv watch VOID ${flag}`))
  await until(async () => (await consumers('VOID')) === 3)
  await kv.put('a', '1')

  for (const one of watching) {
    await one.waitFor('stdout', /PUT VOID > a: 1\n/)
    one.kill('SIGINT')
    expect((await one.done).code).toBe(0)
  }
})

test('kv watch warns about a revision that is not stored any more', async () => {
  const kv = await kvm.create('PAST', {history: 1})
  for (const value of ['1', '2', '3']) await kv.put('a', value)
  const watching = nats.start('kv watch PAST --revision 2')
  await watching.waitFor('stdout', /a: 3\n/)
  expect(watching.stderr()).toContain('Revision 2 is no longer stored: the oldest revision is 3')
})

test('kv watch --revision 0 shows all revisions, and reports none as missing', async () => {
  await fill('ZERO')
  const watching = nats.start('kv watch ZERO --revision 0')
  await watching.waitFor('stdout', /PURGE/)
  expect(watching.stdout()).toContain('a: 1\n')
  expect(watching.stderr()).not.toContain('no longer stored')
})

test('kv watch has colours in a terminal', async () => {
  await fill('COLOR')
  const watching = nats.inTerminal('kv watch COLOR')
  await watching.waitFor('stdout', /PURGE/)
  watching.write('\u0003')
  const text = withoutTimes((await watching.done).stdout)
  expect(text).toContain('[TIME] \u001b[32mPUT\u001b[39m COLOR > a: 2\r\n')
  expect(text).toContain('[TIME] \u001b[31mDELETE\u001b[39m COLOR > d\r\n')
})

test('kv watch shows no other subjects of the stream, and the keys of a mirror', async () => {
  await client.createStream('KV_BESIDE', {
    subjects: ['$KV.BESIDE.>', 'beside.>'],
    max_msgs_per_subject: 1,
  })
  await client.store(
    ['$KV.BESIDE.a', 'beside.x', '$KV.BESIDE.b'].map((subject) => ({subject, body: '1'})),
  )
  expect(await shown('kv watch BESIDE', /b: 1\n/)).toBe(
    '[TIME] PUT BESIDE > a: 1\n[TIME] PUT BESIDE > b: 1\n',
  )

  await client.createStream('KV_COPY', {
    subjects: undefined,
    mirror: {name: 'KV_BESIDE'},
    max_msgs_per_subject: 1,
  })
  await until(async () => (await client.api('STREAM.INFO.KV_COPY')).state.messages === 3)
  expect(await shown('kv watch COPY', /b: 1\n/)).toBe(
    '[TIME] PUT COPY > a: 1\n[TIME] PUT COPY > b: 1\n',
  )
})

test('kv watch neither misses nor repeats a revision when the server restarts', async () => {
  const own = await startServer({jetstream: true})
  const client = await connectTo(own.url)
  await client.createStream('KV_R', {
    subjects: ['$KV.R.>'],
    max_msgs_per_subject: 64,
    storage: 'file',
  })
  await client.store([{subject: '$KV.R.k', body: '0'}])

  const watching = own.nats.start('kv watch R --json', {timeout: 100_000})
  await watching.waitFor('stdout', /\n/)
  for (let round = 0; round < 2; round++) {
    await own.restart()
    await until(
      () =>
        !client.nc.isClosed() &&
        client.nc.flush().then(
          () => true,
          () => false,
        ),
    )

    // The watch may not have reconnected yet when these revisions are stored.
    await client.store(
      Array.from({length: 10}, (_, i) => ({subject: '$KV.R.k', body: `${round}.${i}`})),
    )
  }

  await watching.waitFor('stdout', /"value":"1\.9"/)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)
  expect(objects(watching.stdout()).map(({revision}) => revision)).toEqual(
    Array.from({length: 21}, (_, i) => i + 1),
  )
  expect((await client.api('CONSUMER.NAMES.KV_R')).total).toBe(0)
})

testRefusals('kv watch', [
  ['W --history --updates', '--updates'],
  ['W --revision 3 --updates', '--updates'],
  ['W --revision x', 'is not a sequence'],
  ['W "a b"', 'contains whitespace'],
  ['bad.name', 'is not a valid bucket name'],
  ['', "required argument 'bucket' not provided"],
])

test('kv watch decodes values, and prints changes with --format', async () => {
  const kv = await kvm.create('F')
  await kv.put('a', '{"x": 1}')
  await kv.delete('b')
  const format = `'{{Revision}} {{Operation}} {{Bucket}}.{{Key}} {{Value}}'`
  expect(await shown(`kv watch F --decode json --format ${format}`, /DELETE/)).toBe(
    '1 PUT F.a {"x":1}\n2 DELETE F.b \n',
  )
  expect(await shown('kv watch F --decode json --json', /DELETE/)).toContain('"decoded":{"x":1}')
})

test.each(['0', '1'])('a value ends with one newline, with FORCE_COLOR=%s', async (color) => {
  const kv = await kvm.create(`NEWLINE${color}`)
  await kv.put('a', 'line\n')
  await kv.put('b', 'text')

  const env = {FORCE_COLOR: color, NO_COLOR: ''}
  const watching = nats.start(`kv watch NEWLINE${color}`, {env})
  await watching.waitFor('stdout', /text\n/)
  watching.kill('SIGINT')
  const {stdout} = await watching.done
  expect(stdout.includes('\u001b[32m')).toBe(color === '1')
  expect(stdout).toMatch(/a: line\n\[.*b: text\n$/)
})
