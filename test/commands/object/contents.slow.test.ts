import {Objm} from '@nats-io/obj'
import {headers} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
const objm = new Objm(client.nc)

const metaSubject = (bucket: string, name: string, encoding: 'utf8' | 'latin1' = 'utf8') =>
  `$O.${bucket}.M.${Buffer.from(name, encoding).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
/** Stores metadata like another client: it replaces the previous metadata of the object. */
function write(bucket: string, name: string, meta: object, encoding?: 'latin1') {
  const block = headers()
  block.set('Nats-Rollup', 'sub')
  const body = JSON.stringify({name, bucket, nuid: `N${name}`, size: 0, chunks: 0, ...meta})
  return client.nc.request(metaSubject(bucket, name, encoding), body, {
    headers: block,
    timeout: 20_000,
  })
}
const subjectsOf = async (bucket: string) =>
  Object.keys(
    (await client.api(`STREAM.INFO.OBJ_${bucket}`, {subjects_filter: '>'})).state.subjects ?? {},
  ).sort()

test('ls lists each object once while objects are replaced', async () => {
  await objm.create('BUSY')
  const count = 3000
  for (let i = 0; i < count; i += 500) {
    await Promise.all(Array.from({length: 500}, (_, k) => write('BUSY', `f${i + k}`, {})))
  }

  let writing = true
  const writer = (async () => {
    for (let i = 0; writing; i += 50) {
      await Promise.all(
        Array.from({length: 50}, (_, k) => write('BUSY', `f${(i + k) % count}`, {size: i})),
      )
    }
  })()

  const lists = [await nats('object ls BUSY -n'), await nats('object ls BUSY -n')]
  writing = false
  await writer

  for (const {stdout, code} of lists) {
    const names = stdout.trimEnd().split('\n')
    expect({all: names.length, different: new Set(names).size, code}).toEqual({
      all: count,
      different: count,
      code: 0,
    })
  }
})

test('an object that is replaced continuously is listed', async () => {
  await objm.create('HOT')
  for (let i = 0; i < 200; i++) await write('HOT', `cold${i}`, {})
  await write('HOT', 'hot', {})
  let writing = true
  const writers = Array.from({length: 100}, async () => {
    while (writing) await write('HOT', 'hot', {})
  })
  const lists = await Promise.all(Array.from({length: 5}, () => nats('object ls HOT -n')))
  writing = false
  await Promise.all(writers)
  for (const {stdout} of lists) expect(stdout.trimEnd().split('\n').sort().at(-1)).toBe('hot')
})

test.each([
  ['a size that is a text', {size: '12'}],
  ['a size below 0', {size: -1}],
  ['half a chunk', {chunks: 1.5}],
  ['a link that is a text', {options: {link: 'x'}}],
  ['a link to a number', {options: {link: {bucket: 5}}}],
  ['a flag that is a text', {deleted: 'no'}],
])('metadata with %s is reported, and the other objects are listed', async (what, meta) => {
  const bucket = `ODD${what.replaceAll(' ', '_')}`
  await objm.create(bucket)
  await write(bucket, 'good', {})
  await write(bucket, 'odd', meta)

  const error = `the metadata of "odd" in bucket ${bucket} cannot be read`
  expect((await nats.fails(`object ls ${bucket} -n`, 9, error)).stdout).toBe('good\n')
  await nats.fails(`object info ${bucket} odd`, 9, error)
  await nats.fails(`object del ${bucket} odd -f`, 9, error)
  await nats.fails(`object cat ${bucket} odd`, 9, error)
})

test.each([
  [
    'a header without a list',
    {headers: {A: 'b', C: [1], D: null}},
    {headers: {A: ['b'], C: ['1']}},
  ],
  ['headers that are a list', {headers: ['A']}, {}],
  ['numbers for texts', {description: 1, metadata: {a: 2}}, {description: '1', metadata: {a: '2'}}],
  ['options that are a text', {options: 'none'}, {}],
])('an object with %s can be listed, read and deleted', async (what, fields, shown) => {
  const bucket = what.replaceAll(' ', '_')
  const store = await objm.create(bucket)
  const {nuid, size, chunks, digest} = await store.putBlob({name: 'a'}, Buffer.from('content'))
  await write(bucket, 'a', {nuid, size, chunks, digest, ...fields})

  expect(await nats.json(`object ls ${bucket}`)).toMatchObject([{name: 'a', ...shown}])
  expect(await nats(`object info ${bucket} a`)).toMatchObject({stderr: '', code: 0})
  expect(await nats(`object cat ${bucket} a`)).toMatchObject({stdout: 'content', code: 0})
  expect((await nats(`object del ${bucket} a -f`)).code).toBe(0)
  expect(await subjectsOf(bucket)).toEqual([metaSubject(bucket, 'a')])
})

test.each([
  ['UNDERSCORES', btoa('a_txt')],
  ['UNPADDED', 'YS50eHQ'],
])('an object on an unusual subject of bucket %s is found by its name', async (bucket, token) => {
  await objm.create(bucket)
  const subject = `$O.${bucket}.M.${token}`
  await client.store([{subject, body: '{"name":"a.txt"}'}])

  expect(await nats.json(`object cat ${bucket} a.txt --ignore-digest`)).toMatchObject({
    name: 'a.txt',
  })
  await nats.fails(`object cat ${bucket} b.txt`, 3, 'object not found')
  expect((await nats(`object del ${bucket} a.txt -f`)).code).toBe(0)
  await nats.fails(`object cat ${bucket} a.txt`, 3, 'object not found')
})

test('metadata can have null for missing values', async () => {
  await objm.create('NULLS')
  await write('NULLS', 'n', {
    headers: null,
    metadata: null,
    options: null,
    digest: null,
    deleted: null,
    size: null,
  })
  expect((await nats('object ls NULLS')).stdout).toMatch(/│ n +│ +0 B │/)
  expect((await nats('object info NULLS n')).stdout).toMatch(
    /^Object information for NULLS > n\n\n +Size: 0 B\n/,
  )
})

test('metadata can name another bucket, as in a copied stream', async () => {
  await objm.create('COPIED')
  await write('COPIED', 'c', {bucket: 'ORIGIN'})
  expect((await nats('object info COPIED c')).stdout).toMatch(
    /^Object information for COPIED > c\n/,
  )
  expect(await nats.json('object info COPIED c')).toMatchObject({bucket: 'COPIED'})
})

test('an object whose name nats.js stored in Latin-1 can be shown, replaced and deleted', async () => {
  const store = await objm.create('LATIN')
  await store.putBlob({name: 'grün'}, Buffer.from('theirs'))
  const subject = metaSubject('LATIN', 'grün', 'latin1')
  expect((await nats('object info LATIN grün')).stdout).toMatch(
    /^Object information for LATIN > grün\n/,
  )
  expect((await nats('object put LATIN --name grün -f', {stdin: 'ours'})).code).toBe(0)
  expect((await nats('object ls LATIN -n')).stdout).toBe('grün\n')
  expect(await store.info('grün')).toMatchObject({size: 4, deleted: false})
  expect((await nats('object del LATIN grün -f')).stdout).toMatch(/^Removed LATIN > grün\n/)
  expect(await store.info('grün')).toMatchObject({size: 0, deleted: true})
  expect(await subjectsOf('LATIN')).toEqual([subject])
  expect((await nats('object del LATIN --markers -f')).stderr).toContain(
    'Removed 1 marker of bucket LATIN',
  )
  expect(await subjectsOf('LATIN')).toEqual([])
})

test('objects whose names differ only in their encoding, Latin-1 or UTF-8, are different objects', async () => {
  await objm.create('TWICE')
  await write('TWICE', 'ü', {})
  await write('TWICE', 'ü', {deleted: true}, 'latin1')
  expect((await nats('object del TWICE --markers -f')).stderr).toContain(
    'Removed 1 marker of bucket TWICE',
  )
  expect(await subjectsOf('TWICE')).toEqual([metaSubject('TWICE', 'ü')])
  expect((await nats('object ls TWICE -n')).stdout).toBe('ü\n')
})

test('a name is not mistaken for the object whose UTF-8 equals its Latin-1', async () => {
  await objm.create('GARBLED')
  await nats('object put GARBLED --name é', {stdin: 'first'})
  await nats.fails('object cat GARBLED Ã©', 3, 'object not found')
  expect((await nats('object put GARBLED --name Ã© -f', {stdin: 'second'})).code).toBe(0)
  expect((await nats('object cat GARBLED é')).stdout).toBe('first')
  expect((await nats('object cat GARBLED Ã©')).stdout).toBe('second')
})

test('object del makes room in a bucket that is full to the last byte', async () => {
  await nats('object add TIGHT --max-bucket-size 1000')
  await nats('object put TIGHT --name a', {stdin: 'x'.repeat(400)})
  const {state} = await client.api('STREAM.INFO.OBJ_TIGHT')
  await nats(`object edit TIGHT --max-bucket-size ${state.bytes}`)
  await nats.fails('object put TIGHT --name b', 1, 'maximum bytes exceeded', {stdin: 'x'})
  expect((await nats('object del TIGHT a -f')).stdout).toMatch(/^Removed TIGHT > a\n/)
  expect(await nats.json('object info TIGHT')).toMatchObject({objects: 0, deleted: 1})
  expect(await subjectsOf('TIGHT')).toEqual([metaSubject('TIGHT', 'a')])
})

test('object del removes the chunks that an interrupted deletion has left', async () => {
  await objm.create('LEFT')
  await client.store([{subject: '$O.LEFT.C.Na', body: 'left'}])
  await write('LEFT', 'a', {deleted: true})
  expect((await nats('object del LEFT a -f')).stdout).toMatch(/^Removed LEFT > a\n/)
  expect(await subjectsOf('LEFT')).toEqual([metaSubject('LEFT', 'a')])
})
