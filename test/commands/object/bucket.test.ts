import {Objm} from '@nats-io/obj'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let client: Client
let objm: Objm

beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  objm = new Objm(client.nc)
})
const nats = program.on(() => server.url)
const put = (bucket: string, name: string, text: string, flags = '') =>
  nats(`object put ${bucket} --name ${name} ${flags}`, {stdin: text})
const metaSubject = (bucket: string, name: string) =>
  `$O.${bucket}.M.${Buffer.from(name).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`

testRefusals('object add', [
  [['a.b'], 'is not a valid bucket name'],
  [['X', '--ttl=-1s0'], '--ttl'],
  [['X', '--max-bucket-size', '1X'], '--max-bucket-size: "1X" is not a size'],
  [['X', '--metadata', 'n'], '"n" is not KEY=VALUE'],
  [['X', '--replicas', 'x'], '--replicas: "x" is not a count'],
])

test('object ls and info show links of other clients', async () => {
  const store = await objm.create('LS')
  const other = await objm.create('LSOTHER')
  await other.putBlob({name: 'there'}, Buffer.from('linked'))
  await store.link('link', (await other.info('there'))!)
  await store.linkStore('all', other)

  const {stdout} = await nats('object ls LS')
  expect(stdout).toMatch(/│ link +│ +link to LSOTHER > there │/)
  expect(stdout).toMatch(/│ all +│ +link to bucket LSOTHER │/)
  expect((await nats('object i LS link')).stdout).toContain('Link: LSOTHER > there\n')
})

test('object ls lists the other objects if the metadata of one cannot be read', async () => {
  await objm.create('BROKEN')
  await put('BROKEN', 'good', 'x')
  await client.store([{subject: metaSubject('BROKEN', 'bad one'), body: '{"size": '}])
  const {stdout} = await nats.fails(
    'object ls BROKEN --names',
    9,
    'the metadata of "bad one" in bucket BROKEN',
  )
  expect(stdout).toBe('good\n')

  const {stdout: json} = await nats.fails('object ls BROKEN --json', 9, 'cannot be read')
  expect(JSON.parse(json)).toMatchObject([{name: 'good'}])
  await nats.fails('object info BROKEN', 9, '"bad one"')
})

test('object ls and info read no chunks', async () => {
  await objm.create('LARGE')
  const meta = {
    name: 'huge',
    bucket: 'LARGE',
    nuid: 'N',
    size: 12e9,
    chunks: 91553,
    digest: `SHA-256=${'A'.repeat(43)}=`,
  }
  await client.store([{subject: metaSubject('LARGE', 'huge'), body: JSON.stringify(meta)}])
  expect((await nats('object ls LARGE')).stdout).toMatch(/│ huge │ +11 GiB │/)
  expect(await nats.json('object info LARGE huge')).toMatchObject({size: 12e9, chunks: 91553})
})

test('object watch shows the objects, and then every change, across a restart', async () => {
  const own = await startServer({jetstream: true})
  const store = await new Objm((await connectTo(own.url)).nc).create('WATCH')
  await store.putBlob({name: 'first'}, Buffer.from('hello object\n'))
  const watching = own.nats.start('object watch WATCH')
  await watching.waitFor('stdout', /PUT WATCH > first: 13 B bytes in 1 chunks\n/)
  await store.putBlob({name: 'second'}, Buffer.from('x'))
  await watching.waitFor('stdout', /PUT WATCH > second/)
  await own.restart()
  await until(() => own.nats('object info WATCH first').then(({code}) => code === 0))
  await own.nats('object rm WATCH first -f')
  await watching.waitFor('stdout', /DEL WATCH > first\n/)
  watching.kill('SIGINT')

  const {stdout, code} = await watching.done
  expect(code).toBe(0)
  expect(stdout.replaceAll(/\[[^\]]+\] /g, '')).toBe(
    'PUT WATCH > first: 13 B bytes in 1 chunks\nPUT WATCH > second: 1 B bytes in 1 chunks\nDEL WATCH > first\n',
  )
})

test('object watch waits in an empty bucket, prints JSON, and ends when the bucket is deleted', async () => {
  await objm.create('EMPTY')
  const watching = nats.start('object watch EMPTY --json')
  await until(async () => (await client.api('STREAM.INFO.OBJ_EMPTY')).state.consumer_count > 0)
  await put('EMPTY', 'a', 'x')
  await watching.waitFor('stdout', /\n/)
  expect(JSON.parse(watching.stdout())).toMatchObject({name: 'a', size: 1, revision: 2})
  await nats('object del EMPTY --whole -f')
  expect((await watching.done).code).toBe(3)
  await nats.fails('object watch EMPTY', 3, 'bucket not found: EMPTY')
})

test('object watch has colours in a terminal', async () => {
  await objm.create('COLOUR')
  await put('COLOUR', 'a', 'x')
  const watching = nats.inTerminal('object watch COLOUR')
  await watching.waitFor('stdout', /\u001b\[32mPUT\u001b\[39m COLOUR > a: 1 B bytes in 1 chunks/)
  watching.write('\u0003')
  await watching.done
})

test('a server of version 2.9 has object stores without compression', async () => {
  const {nats: old} = await startServer({jetstream: true, version: '2.9'})
  await old.fails('object add C --compress', 1, 'is too old for: --compress (2.10.0)')
  expect((await old('object add OLD')).code).toBe(0)
  const cwd = temporaryFolder()
  expect((await old('object put OLD --name a', {stdin: 'x'.repeat(300_000)})).code).toBe(0)
  expect((await old('object ls OLD')).stdout).toMatch(/│ a +│ +293 KiB │/)
  expect((await old('object get OLD a', {cwd})).code).toBe(0)
  expect((await old('object rm OLD a -f')).code).toBe(0)
  expect((await old('object del OLD --markers -f')).code).toBe(0)
})
