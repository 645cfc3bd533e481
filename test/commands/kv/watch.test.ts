import {Kvm} from '@nats-io/kv'
import {headers} from '@nats-io/transport-node'
import {beforeAll, expect, test} from 'vitest'
import {startDisconnectingProxy} from '../../support/proxies/disconnect.ts'
import {nats as program} from '../../support/run/cli.ts'
import {testRefusals} from '../../support/run/refusals.ts'
import {type Client, connectTo, until} from '../../support/servers/client.ts'
import {startServer, type TestServer} from '../../support/servers/server.ts'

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
  expect(watching.stderr()).toContain('Revision 2 is not stored any more: the first one is 3')
})

test('kv watch ends when its bucket is deleted', async () => {
  const kv = await kvm.create('GONE')
  await kv.put('a', '1')
  const watching = nats.start('kv watch GONE', {timeout: 40_000})
  await watching.waitFor('stdout', /a: 1\n/)
  await kv.destroy()

  const {code, stderr} = await watching.done
  expect({code, stderr}).toEqual({
    code: 3,
    stderr: expect.stringContaining('the bucket GONE is gone'),
  })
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

test('kv watch shows the newest values when the connection is lost while it reads the initial values', async () => {
  await client.createStream('KV_MOVE', {subjects: ['$KV.MOVE.>'], max_msgs_per_subject: 1})
  const body = 'x'.repeat(10_000)
  await client.store(Array.from({length: 1000}, (_, i) => ({subject: `$KV.MOVE.k${i}`, body})))
  const cutter = await startDisconnectingProxy(server, {bytes: 3_000_000, times: 2})
  const watching = nats.start('kv watch MOVE --json', {
    env: {NATS_URL: cutter.url},
    timeout: 100_000,
  })
  await watching.waitFor('stdout', /"k100"/)
  await client.store(
    Array.from({length: 500}, (_, i) => ({subject: `$KV.MOVE.k${2 * i}`, body: `new ${i}`})),
  )
  await watching.waitFor('stdout', /new 499"/)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)

  const entries: {key: string; revision: number; value: string}[] = objects(watching.stdout())
  const revisions = entries.map(({revision}) => revision)
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))

  const newest = new Map(entries.map(({key, value}) => [key, value]))
  for (let i = 0; i < 1000; i++) {
    expect(newest.get(`k${i}`)).toBe(i % 2 === 0 ? `new ${i / 2}` : body)
  }

  expect(cutter.cuts()).toBe(2)
})

test('kv watch has one consumer after 15 reconnections, and none at the end', async () => {
  const kv = await kvm.create('OFTEN')
  await kv.put('a', '1')

  // The command reconnects to another URL at once, but waits before it reconnects to the same one.
  const cutters = await Promise.all(
    Array.from({length: 5}, () => startDisconnectingProxy(server, {bytes: 3_000, times: 15})),
  )
  const url = cutters.map((cutter) => cutter.url).join(',')
  const watching = nats.start('kv watch OFTEN --json', {env: {NATS_URL: url}, timeout: 110_000})
  let i = 0
  await until(async () => {
    await kv.put('a', `${++i} ${'x'.repeat(1000)}`)
    return cutters.reduce((sum, cutter) => sum + cutter.cuts(), 0) >= 15
  })
  for (const cutter of cutters) cutter.open()
  await kv.put('a', 'last')
  await watching.waitFor('stdout', /"value":"last"/)

  // A consumer that could not be deleted while disconnected is deleted by the server after 30
  // seconds.
  await until(async () => (await consumers('OFTEN')) === 1)
  const [name] = (await client.api('CONSUMER.NAMES.KV_OFTEN')).consumers
  const deletions = await client.listen(`$JS.API.CONSUMER.DELETE.KV_OFTEN.${name}`)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)
  await deletions.until(1)

  const revisions: number[] = objects(watching.stdout()).map(({revision}) => revision)
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))
})

test('kv watch continues after a restart while its output is not read', async () => {
  const own = await startServer({jetstream: true})
  const client = await connectTo(own.url)
  await client.createStream('KV_SLOW', {subjects: ['$KV.SLOW.>'], max_msgs_per_subject: 1})
  const body = 'x'.repeat(10_000)
  await client.store(Array.from({length: 600}, (_, i) => ({subject: `$KV.SLOW.k${i}`, body})))

  const watching = own.nats.start('kv watch SLOW --json', {timeout: 110_000, alone: true})
  await watching.waitFor('stdout', /\n/)
  watching.child.stdout!.pause()
  await own.restart()
  await watching.waitFor('stderr', /Reconnected/)
  watching.child.stdout!.resume()
  await watching.waitFor('stdout', /"k599"/)
  watching.kill('SIGINT')
  await watching.done
  expect(objects(watching.stdout()).map(({revision}) => revision)).toEqual(
    Array.from({length: 600}, (_, i) => i + 1),
  )
})

testRefusals('kv watch', [
  ['W --history --updates', '--updates'],
  ['W --revision 3 --updates', '--updates'],
  ['W --revision x', 'is not a sequence'],
  ['W "a b"', 'contains white space'],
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
