import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const SECOND = 1e9

let next: ReturnType<typeof createAccountPicker>
beforeAll(async () => {
  next = createAccountPicker(
    await startServer({config: `jetstream: enabled\n${accountsConfig(20)}`}),
  )
})

/** An account, and functions that apply or compare a file with this text. */
async function repository() {
  const {nats, url} = next()
  const cwd = temporaryFolder()
  const run = (line: string) => async (text: string) => {
    writeFileSync(join(cwd, 'a.yaml'), text)
    return nats(line, {cwd})
  }
  const client: Client = await connectTo(url)
  return {nats, ...client, apply: run('apply -f a.yaml --yes'), diff: run('diff -f a.yaml')}
}

/** Applies a file, and expects that `diff` then finds no changes. */
async function settle({apply, diff}: Awaited<ReturnType<typeof repository>>, text: string) {
  expect(await apply(text)).toMatchObject({stderr: '', code: 0})
  expect((await diff(text)).stdout).toBe('No changes\n')
}

test('apply changes the duplicate window with the maximum age, as kv edit and stream edit do', async () => {
  const here = await repository()
  const {nats} = here
  await nats.each(['kv add B', 'object add O', 'stream add S --subjects s --defaults'])
  const ages = (age: string) =>
    `{buckets: [{name: B, ttl: ${age}}], objects: [{name: O, ttl: ${age}}], streams: [{name: S, subjects: [s], max_age: ${age}}]}`

  const windows = async () => {
    const infos = [
      await nats.json('kv info B'),
      await nats.json('object info O'),
      await nats.json('stream info S'),
    ]
    return infos.map(({config}) => config.duplicate_window / SECOND)
  }

  await settle(here, ages('1m'))
  expect(await windows()).toEqual([60, 60, 60])
  await settle(here, ages('1h'))
  expect(await windows()).toEqual([120, 120, 120])
  await nats('stream edit S --max-age 30s --force')
  expect(await windows()).toEqual([120, 120, 30])
})

test.each([
  ['first_seq', 'streams: [{name: S}]', 'streams: [{name: S, first_seq: 1000}]'],
  ['mirror.filter_subject', mirror('filter_subject: S'), mirror('filter_subject: null')],
  [
    'mirror.name',
    'buckets: [{name: A}, {name: B, mirror: A}]',
    'buckets: [{name: B, mirror: null}]',
  ],
])('apply does not change %s in place', async (field, before, after) => {
  const {apply, diff} = await repository()
  await apply(before)
  expect((await diff(after)).stdout).toContain(`because ${field}`)
  expect((await apply(after)).code).toBe(9)
})

test('apply creates streams with sources that detect duplicates, as stream add does', async () => {
  const here = await repository()
  await settle(here, 'streams: [{name: UP}, {name: S, subjects: [s], sources: [UP]}]')
  const {config} = await here.nats.json('stream info S')
  expect(config.duplicate_window).toBe(120 * SECOND)
  expect((await here.nats('stream add S --source UP --subjects s --defaults')).code).toBe(0)
})

test('sources have bucket names in buckets, and stream names in streams', async () => {
  const here = await repository()
  const {nats, api} = here
  await nats.each(['stream add ORDERS --subjects orders.> --defaults', 'kv add A'])
  const transforms = [{src: 'orders.>', dest: '$KV.B.>'}]

  const config = {
    name: 'KV_B',
    subjects: ['$KV.B.>'],
    sources: [{name: 'ORDERS', subject_transforms: transforms}],
  }
  await api('STREAM.CREATE.KV_B', config)

  const info = await nats('kv ls --json')
  expect((await here.diff(info.stdout)).stdout).toBe('No changes\n')
  await settle(here, 'buckets: [{name: C, sources: [A]}]')
  const {sources} = (await nats.json('kv info C')).config
  expect(sources).toEqual([{name: 'KV_A', subject_transforms: [{src: '$KV.A.>', dest: '$KV.C.>'}]}])
})

function mirror(field: string): string {
  return `streams: [{name: S}, {name: M, mirror: {name: S, ${field}}}]`
}

test('a new stream gets the size limit of `stream add` if the account requires one', async () => {
  const account =
    'A {jetstream {max_bytes_required: true, max_file: 2GB}, users: [{user: a, password: a}]}'
  const {nats} = await startServer({
    config: `jetstream: enabled\nno_auth_user: a\naccounts {${account}}`,
  })
  const stdin =
    'streams: [{name: A}, {name: B, max_bytes: null}, {name: C, max_bytes: 1MiB}]\nbuckets: [{name: D}]'

  const {stdout, code} = await nats('apply -f - --yes', {stdin})
  expect(code).toBe(0)
  expect(stdout.match(/max_bytes \w+/g)?.sort()).toEqual([
    'max_bytes 1MiB',
    ...Array(3).fill('max_bytes 256MiB'),
  ])
  expect(await nats('diff -f -', {stdin})).toMatchObject({stdout: 'No changes\n', stderr: ''})
  expect((await nats('diff -f -', {stdin: 'streams: [{name: C}]'})).stdout).toBe('No changes\n')

  // A chosen size is not recorded as a field of the files, and a reset chooses one.
  await nats('apply -f - --set s --yes', {
    stdin: 'streams: [{name: E}, {name: F, max_bytes: 1GiB}]',
  })
  await nats('stream edit E --max-bytes 1MiB --force')
  const plan = await nats('diff -f - --set s', {stdin: 'streams: [{name: E}, {name: F}]'})
  expect(plan.stdout).toBe('~ stream F: max_bytes 1GiB → 256MiB\n1 change: 1 stream to update\n')
})

test('the limits of a server are not named as settings, and can be the result of a reset', async () => {
  const limits = 'limits {duplicate_window: 30s, max_ack_pending: 50, max_request_batch: 20}'
  const {nats} = await startServer({config: `jetstream {${limits}}`})
  const file = (ofStream: string, ofConsumer: string) => ({
    stdin: `streams: [{name: A, max_msgs: 1, ${ofStream} consumers: [{name: C}, {name: D}, {name: E, ${ofConsumer}}]}, {name: B}]`,
  })

  const first = file('duplicate_window: 10s,', 'max_ack_pending: 5, max_batch: 5')
  for (const input of [first, file('', '')]) {
    expect(await nats('apply -f - --set s --yes --allow-delete A', input)).toMatchObject({code: 0})
  }
  expect(await nats('diff -f - --set s', file('', ''))).toMatchObject({code: 0, stderr: ''})

  await nats('consumer edit A C --max-pending 1 --force')
  expect((await nats('diff -f - --set s', file('', ''))).stderr).toMatch(
    /^\S+ consumer A > C has settings that are not in the files: max_ack_pending 1\n$/,
  )
})

test('a stream with only sources loses its duplicate window in a reset', async () => {
  const {nats} = await startServer({jetstream: true})
  for (const window of ['duplicate_window: 5m', '']) {
    const stdin = `streams: [{name: A}, {name: ALL, sources: [A], ${window}}]`
    const line = 'apply -f - --set s --yes --allow-delete ALL'
    expect(await nats(line, {stdin})).toMatchObject({code: 0, stderr: ''})
  }
  expect((await nats.json('stream info ALL')).config.duplicate_window ?? 0).toBe(0)
})

test('a record that the user may not save is a warning', async () => {
  const users =
    '{user: admin, password: a}, {user: reader, password: a, permissions: {publish: {deny: "$JS.API.STREAM.UPDATE.>"}}}'
  const {nats} = await startServer({jetstream: true, config: `authorization {users: [${users}]}`})
  await nats(
    'stream add A --subjects a --metadata nats-cli-set=s --defaults --user admin --password a',
  )
  const stdin = 'streams: [{name: A, subjects: a}]'
  expect(await nats('apply -f - --set s --user reader --password a', {stdin})).toMatchObject({
    code: 0,
    stdout: 'No changes\n',
    stderr: expect.stringContaining('could not record which fields the files set for stream A'),
  })
})

test('on 2.10, consumer_limits that leave the files are named, because the server refuses the reset', async () => {
  const {nats} = await startServer({jetstream: true, version: '2.10'})
  const apply = (fields: string) =>
    nats('apply - --set s --yes', {
      stdin: `streams: [{name: S, subjects: [s], ${fields}consumers: [{name: C}]}]`,
    })

  await apply('max_msgs: 2, consumer_limits: {max_ack_pending: 500}, ')
  expect(await apply('')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('~ stream S: max_msgs 2 → unlimited\n'),
    stderr: expect.stringContaining('not in the files: consumer_limits.max_ack_pending 500'),
  })
})

test('on 2.10, a consumer with only a durable name equals its export', async () => {
  const {nats, url} = await startServer({jetstream: true, version: '2.10'})
  const {api, createStream} = await connectTo(url)
  await createStream('RAW')
  const config = {durable_name: 'C', ack_policy: 'explicit'}
  await api('CONSUMER.DURABLE.CREATE.RAW.C', {stream_name: 'RAW', config})

  const {stdout} = await nats('export')
  expect(await nats('diff -', {stdin: stdout})).toMatchObject({code: 0, stderr: ''})
})
