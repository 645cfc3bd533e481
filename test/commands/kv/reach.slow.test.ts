import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {nats as program} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const lines = (text: string) =>
  text === ''
    ? []
    : text
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))

let server: TestServer
let client: Client
let kvm: Kvm
beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  kvm = new Kvm(client.nc)
})
const nats = program.on(() => server.url)

test('kv history prints all entries although the connection is lost twice', async () => {
  const kv = await kvm.create('LINK', {history: 1})
  const value = 'x'.repeat(32_768)
  await client.store(
    Array.from({length: 400}, (_, i) => ({subject: `$KV.LINK.k${i}`, body: `${i}${value}`})),
  )

  const cutter = await startDisconnectingProxy(server, {bytes: 5_000_000, times: 2})
  const {stdout, stderr, code} = await nats('kv history LINK > --json', {
    env: {NATS_URL: cutter.url},
    timeout: 100_000,
  })
  expect({code, cuts: cutter.cuts()}).toEqual({code: 0, cuts: 2})
  expect(stderr).toContain('Reading resumes after sequence')
  expect(lines(stdout).map(({revision}) => revision)).toEqual(
    Array.from({length: 400}, (_, i) => i + 1),
  )
  await kv.destroy()
})

test('kv revert writes nothing if the key changes during the prompt', async () => {
  const kv = await kvm.create('RACE', {history: 5})
  for (const value of ['one', 'two']) await kv.put('k', value)
  const reverting = nats.inTerminal('kv revert RACE k 1')
  await reverting.waitFor('stdout', /Really revert to revision 1/)
  await kv.put('k', 'three')
  reverting.write('y\r')

  const {stdout, code} = await reverting.done
  expect(code).toBe(8)
  expect(stdout).toContain('wrong revision: RACE > k is at revision 3, not at 2')
})

test('kv compact keeps values that are written meanwhile', async () => {
  const kv = await kvm.create('LIVE', {history: 1})
  const keys = Array.from({length: 300}, (_, i) => `k${i}`)
  for (const key of keys) await kv.delete(key)
  const compacting = nats.start('kv compact LIVE -f --older-than 0s')
  let i = 0
  while (!compacting.hasEnded && i < keys.length) await kv.put(keys[i++]!, 'new')
  expect((await compacting.done).code).toBe(0)
  for (const key of keys.slice(0, i)) expect((await kv.get(key))?.string()).toBe('new')
})

test('kv commands read and write a mirror with another name, a filter or a subject transform', async () => {
  const origin = await kvm.create('ORIGIN', {history: 5})
  await origin.put('a.k', '1')
  const mirror = {
    max_msgs_per_subject: 5,
    allow_direct: true,
    mirror_direct: true,
    allow_rollup_hdrs: true,
  }

  await client.createStream('KV_COPY', {
    subjects: undefined,
    ...mirror,
    mirror: {name: 'KV_ORIGIN'},
  })

  await client.createStream('KV_PART', {
    subjects: undefined,
    ...mirror,
    mirror: {name: 'KV_ORIGIN', filter_subject: '$KV.ORIGIN.a.>'},
  })

  const transforms = [{src: '$KV.ORIGIN.>', dest: '$KV.RENAMED.>'}]
  await client.createStream('KV_RENAMED', {
    subjects: undefined,
    ...mirror,
    mirror: {name: 'KV_ORIGIN', subject_transforms: transforms},
  })

  for (const bucket of ['COPY', 'PART', 'RENAMED']) {
    const value = async () => (await nats(`kv get ${bucket} a.k --raw`)).stdout
    await until(async () => (await value()) === '1')
    const {revision} = await nats.json(`kv put ${bucket} a.k ${bucket}`)

    // The mirror also responds to direct gets for its origin, possibly with an older value.
    expect(await nats.json('kv get ORIGIN a.k')).toMatchObject({revision, value: bucket})
    await until(async () => (await value()) === bucket)
    expect(lines((await nats(`kv history ${bucket} > --json`)).stdout).at(-1)).toMatchObject({
      key: 'a.k',
      value: bucket,
    })
    await nats.fails(`kv create ${bucket} a.k x`, 8, 'key exists')

    await nats.fails(
      `kv purge ${bucket} > -f`,
      1,
      `is a mirror: remove its keys from its origin, bucket ORIGIN`,
    )
    await nats.fails(`kv compact ${bucket} -f`, 1, 'is a mirror')
    await nats(`kv purge ${bucket} a.k -f`)
    await until(async () => (await nats(`kv get ${bucket} a.k`)).code === 3)
    await origin.put('a.k', '1')
  }
})
