import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {type Nats, nats as program} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startLeafNode, startServer, type TestServer} from '#support/servers/server.ts'

// Commands that read or write many keys: while connections are lost, while other clients write, and
// with mirrors, other domains and older servers.

const lines = (text: string) => text.split('\n').slice(0, -1)
const objects = (text: string) => lines(text).map((line) => JSON.parse(line))
const keysOf = (count: number) => Array.from({length: count}, (_, i) => `k${i}`)

let server: TestServer
let client: Client
beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)

  const value = 'x'.repeat(8192)
  for (const name of ['CUT', 'CUT2']) {
    await createBucket(name)
    await client.store(
      keysOf(1500).map((key) => ({subject: `$KV.${name}.${key}`, body: `${key}${value}`})),
    )
  }
})
const nats = program.on(() => server.url)
const createBucket = (name: string, config: object = {}) =>
  client.createStream(`KV_${name}`, {
    subjects: [`$KV.${name}.>`],
    max_msgs_per_subject: 1,
    allow_direct: true,
    ...config,
  })

test.each([
  ['kv get CUT > --json', 5_000_000, 2],
  ['kv ls CUT --json --display-value', 5_000_000, 2],
  ['kv ls CUT', 60_000, 1],
  ['kv export CUT', 5_000_000, 2],
  ['kv export CUT --history', 5_000_000, 2],
])('%s prints all keys although the connection is lost', async (line, bytes, times) => {
  const cutter = await startDisconnectingProxy(server, {bytes, times})
  const {stdout, stderr, code} = await nats(line, {env: {NATS_URL: cutter.url}, timeout: 100_000})
  expect({code, cuts: cutter.cuts()}).toEqual({code: 0, cuts: times})
  expect(stderr).toContain('Reading resumes after sequence')
  const keys = lines(stdout).map((text) => (text.startsWith('{') ? JSON.parse(text).key : text))
  expect(keys).toEqual(keysOf(1500))
})

test('kv diff compares all keys although the connection is lost', async () => {
  const cutter = await startDisconnectingProxy(server, {bytes: 5_000_000, times: 2})
  const {stdout, stderr, code} = await nats('kv diff CUT CUT2', {
    env: {NATS_URL: cutter.url},
    timeout: 100_000,
  })
  expect({stdout, code, cuts: cutter.cuts()}).toEqual({stdout: '', code: 0, cuts: 2})
  expect(stderr).toContain('1,500 keys the same')
})

test('kv import stores each key once although the connection is lost', async () => {
  await createBucket('INTO', {max_msgs_per_subject: 5})
  const input = keysOf(10_000).map((key) => `{"key":"${key}","value":"${key}"}\n`)
  const cutter = await startDisconnectingProxy(server, {bytes: 150_000, times: 3})
  const {stderr, code} = await nats('kv import INTO', {
    env: {NATS_URL: cutter.url},
    timeout: 100_000,
    stdin: input.join(''),
  })
  expect({code, cuts: cutter.cuts(), stderr}).toMatchObject({code: 0, cuts: 3})
  expect((await client.api('STREAM.INFO.KV_INTO')).state).toMatchObject({
    messages: 10_000,
    num_subjects: 10_000,
  })
})

/** Overwrites keys as fast as possible while `work` runs. */
async function whileWriting(
  client: Client,
  bucket: string,
  keys: string[],
  work: () => Promise<void>,
): Promise<void> {
  let over = false
  const writing = (async () => {
    for (let i = 0; !over; i++) {
      client.nc.publish(`$KV.${bucket}.${keys[(i * 7919) % keys.length]}`, `${i}`)
      if (i % 100 === 0) await client.nc.request(`$KV.${bucket}.other`, '', {timeout: 20_000})
    }
  })()
  await work()
  over = true
  await writing
}

test.each([
  ['FILE1', {storage: 'file'}],
  ['MEMORY5', {storage: 'memory', max_msgs_per_subject: 5}],
])(
  'every key is listed and exported once while keys are written: %s',
  async (name, config) => {
    await createBucket(name, config)
    const keys = keysOf(3000)
    await client.store(keys.map((key) => ({subject: `$KV.${name}.${key}`, body: '0'})))
    const sorted = [...keys, 'other'].sort()
    await client.store([{subject: `$KV.${name}.other`}])

    await whileWriting(client, name, keys, async () => {
      const listed = await nats(`kv ls ${name}`)
      expect({...listed, stdout: lines(listed.stdout).sort()}).toMatchObject({
        stdout: sorted,
        stderr: '',
        code: 0,
      })

      const exported = objects((await nats(`kv export ${name}`)).stdout)
      expect(exported.map(({key}) => key).sort()).toEqual(sorted)
    })
    expect((await client.api(`CONSUMER.NAMES.KV_${name}`)).total).toBe(0)
  },
  60_000,
)

test('kv ls lists the remaining keys while others are deleted', async () => {
  const kv = await new Kvm(client.nc).create('SHRINK', {history: 1})
  await client.store(keysOf(3000).map((key) => ({subject: `$KV.SHRINK.${key}`, body: '0'})))
  const listing = nats.start('kv ls SHRINK')
  for (let i = 0; i < 3000 && !listing.hasEnded; i += 2) await kv.purge(`k${i}`)
  const {stdout, code} = await listing.done
  expect(code).toBe(0)

  const odd = keysOf(3000).filter((_, i) => i % 2 === 1)
  expect(lines(stdout)).toEqual(expect.arrayContaining(odd))
  expect(new Set(lines(stdout)).size).toBe(lines(stdout).length)
})

/** Expects that all commands that read a bucket return these keys. */
async function expectKeys(run: Nats, bucket: string, keys: string[], flags = ''): Promise<void> {
  const read = async (line: string) => {
    const {stdout, stderr, code} = await run(`kv ${line} ${flags}`)
    expect({stderr: stderr.replace(/.* (Exported|the same,) .*\n/, ''), code}, line).toEqual({
      stderr: '',
      code: 0,
    })
    return stdout
  }

  expect(lines(await read(`ls ${bucket}`)).sort()).toEqual(keys)
  expect(lines(await read(`ls ${bucket} a.*`))).toEqual(
    keys.filter((key) => /^a\.[^.]*$/.test(key)),
  )

  for (const line of [`get ${bucket} >`, `export ${bucket}`, `export ${bucket} --history`]) {
    expect(
      objects(await read(`${line} --json`))
        .map(({key}) => key)
        .sort(),
      line,
    ).toEqual(keys)
  }

  const watching = run.start(`kv watch ${bucket} --json ${flags}`)
  await until(() => watching.hasEnded || lines(watching.stdout()).length === keys.length)
  watching.kill('SIGINT')
  expect(
    objects((await watching.done).stdout)
      .map(({key}) => key)
      .sort(),
  ).toEqual(keys)
  expect(await read(`diff ${bucket} ${bucket}`)).toBe('')
}

test('kv commands read mirrors with another name, a filter or a subject transform', async () => {
  await createBucket('ORIGIN')
  await client.store(['a.b', 'a.c', 'd'].map((key) => ({subject: `$KV.ORIGIN.${key}`, body: key})))
  const mirror = (name: string, more: object) =>
    client.createStream(`KV_${name}`, {
      subjects: undefined,
      max_msgs_per_subject: 1,
      mirror: {name: 'KV_ORIGIN', ...more},
    })
  await mirror('COPY', {})
  await mirror('PART', {filter_subject: '$KV.ORIGIN.a.>'})
  await mirror('RENAMED', {subject_transforms: [{src: '$KV.ORIGIN.>', dest: '$KV.RENAMED.>'}]})

  for (const [name, keys] of [
    ['COPY', ['a.b', 'a.c', 'd']],
    ['PART', ['a.b', 'a.c']],
    ['RENAMED', ['a.b', 'a.c', 'd']],
  ] as const) {
    await until(
      async () => (await client.api(`STREAM.INFO.KV_${name}`)).state.messages === keys.length,
    )
    await expectKeys(nats, name, [...keys])
  }

  expect((await nats('kv import COPY', {stdin: '{"key":"new","value":"v"}\n'})).code).toBe(0)
  expect((await nats('kv get ORIGIN new --raw')).stdout).toBe('v')
})

test('kv commands read a bucket of another domain with flags, and through a mirror with the same name', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  const [hubClient, leafClient] = await Promise.all([connectTo(hub.url), connectTo(leaf.url)])
  await hubClient.createStream('KV_CFG', {subjects: ['$KV.CFG.>'], max_msgs_per_subject: 1})
  await hubClient.store(['a.b', 'd'].map((key) => ({subject: `$KV.CFG.${key}`, body: key})))

  for (const flags of ['--js-domain hub', '--js-api-prefix $JS.hub.API']) {
    await expectKeys(leaf.nats, 'CFG', ['a.b', 'd'], flags)
    const stdin = '{"key":"d","value":"imported"}\n'
    expect((await leaf.nats(`kv import CFG ${flags}`, {stdin})).code).toBe(0)
    expect((await hub.nats('kv get CFG d --raw')).stdout).toBe('imported')
  }

  const external = {api: '$JS.hub.API', deliver: ''}
  await leafClient.createStream('KV_CFG', {
    subjects: undefined,
    max_msgs_per_subject: 1,
    mirror: {name: 'KV_CFG', external},
  })
  await until(async () => (await leafClient.api('STREAM.INFO.KV_CFG')).state.messages === 2)
  await expectKeys(leaf.nats, 'CFG', ['a.b', 'd'])
  expect((await leaf.nats('kv import CFG', {stdin: '{"key":"m","value":"1"}\n'})).code).toBe(0)
  expect((await hub.nats('kv get CFG m --raw')).stdout).toBe('1')
})

test.each(['2.9', '2.10'] as const)(
  'kv ls, export, import, diff and watch work with a server of version %s',
  async (version) => {
    const old = await startServer({jetstream: true, version})
    const client = await connectTo(old.url)
    for (const name of ['OLD', 'OLD2']) {
      await client.createStream(`KV_${name}`, {
        subjects: [`$KV.${name}.>`],
        max_msgs_per_subject: 5,
        allow_rollup_hdrs: true,
      })
    }

    const stdin = ['a.b', 'a.c', 'd'].map((key) => `{"key":"${key}","value":"${key}"}\n`).join('')
    expect(
      (await old.nats('kv import OLD', {stdin: `${stdin}{"key":"d","operation":"PURGE"}\n`})).code,
    ).toBe(0)
    expect((await old.nats('kv ls OLD')).stdout).toBe('a.b\na.c\n')
    expect(objects((await old.nats('kv export OLD d a.c x')).stdout).map(({key}) => key)).toEqual([
      'a.c',
    ])
    expect(
      objects((await old.nats('kv get OLD a.* --json')).stdout).map(({value}) => value),
    ).toEqual(['a.b', 'a.c'])

    const copy = await old.nats.shell('nats kv export OLD --history | nats kv import OLD2')
    expect(copy.stdout).toBe('Stored 3 entries in OLD2\n')
    expect(await old.nats('kv diff OLD OLD2')).toMatchObject({stdout: '', code: 0})
    const watching = old.nats.start('kv watch OLD a.b d')
    await watching.waitFor('stdout', /PUT OLD > a\.b: a\.b\n.*PURGE OLD > d\n/)
  },
)
