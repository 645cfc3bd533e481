import {describe, expect, test} from 'vitest'
import type {Finding} from '#core/output/layout/findings.ts'
import {nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startLeafNode, startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

/** Creates a stream with 20 messages, and waits until its mirror NAME_COPY has them. */
async function createMirrored(client: Client, name: string, mirror = {}, copier = client) {
  await client.createStream(name)
  await client.storeNumbers(`${name.toLowerCase()}.old`, 20)
  await copier.createStream(`${name}_COPY`, {subjects: undefined, mirror: {name, ...mirror}})
  await until(async () => (await copier.api(`STREAM.INFO.${name}_COPY`)).state.last_seq === 20)
}

async function createAgain(client: Client, name: string, count: number, config = {}) {
  await client.api(`STREAM.DELETE.${name}`)
  await client.createStream(name, config)
  await client.storeNumbers(`${name.toLowerCase()}.new`, count)
}

const AHEAD = 'is at sequence 20, but its origin EMPTY ends at 0; EMPTY was created at'
const EARLIER = 'has messages of a deleted stream LONGER, and lacks the new ones'

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', async (version) => {
  const {port} = await startServer({jetstream: true, version, config: ACCOUNTS})
  const appUrl = `nats://app:p@127.0.0.1:${port}`
  const app = nats.on(() => appUrl)
  const system = nats.on(() => `nats://sys:p@127.0.0.1:${port}`)
  const client = await connectTo(appUrl)

  test('only the mirrors of a replaced origin are reported', async () => {
    for (const name of ['EMPTY', 'SHORTER', 'LONGER', 'SAME', 'PURGED', 'CONTINUED']) {
      await createMirrored(client, name)
    }
    await createAgain(client, 'EMPTY', 0)
    await createAgain(client, 'SHORTER', 3)
    await createAgain(client, 'LONGER', 30)
    await client.api('STREAM.PURGE.PURGED', {keep: 2})
    if (version !== '2.9') await createAgain(client, 'CONTINUED', 3, {first_seq: 21})
    const later = {name: 'SAME', opt_start_seq: 100}
    await client.createStream('LATER_COPY', {subjects: undefined, mirror: later})
    await client.createStream('EARLY_COPY', {subjects: undefined, mirror: {name: 'EARLY'}})
    await client.createStream('EARLY')

    const broken = ['EMPTY_COPY', 'LONGER_COPY', 'SHORTER_COPY']
    const lint = JSON.parse((await app('lint --check origin --json')).stdout)
    expect(lint.findings.map(({object}: Finding) => object)).toEqual(broken)
    const doctor = JSON.parse((await system('server doctor --check origin --json')).stdout)
    expect(doctor.findings.map(({object}: Finding) => object.split(' ')[0]).sort()).toEqual(broken)
    const {stderr} = await app('stream report')
    expect(stderr.match(/\w+_COPY(?= .*was created at)/g)?.sort()).toEqual(broken)

    expect((await app('lint EMPTY_COPY --check origin')).stdout).toContain(AHEAD)
    expect((await app('stream info LONGER_COPY')).stderr).toContain(`LONGER_COPY ${EARLIER}`)
    expect((await app('stream info SAME_COPY')).stderr).toBe('')
  })

  test('lint says that it has not checked a mirror whose origin it cannot read', async () => {
    await client.createStream('LONE_COPY', {subjects: undefined, mirror: {name: 'LONE'}})
    const {stdout, stderr} = await app('lint LONE_COPY --check origin')
    expect(stdout).toContain('the rest was not checked')
    expect(stderr).toContain('cannot compare mirror LONE_COPY with its origin LONE')
  })

  test('a mirror that is created again is healthy', async () => {
    await createMirrored(client, 'CURED')
    await createAgain(client, 'CURED', 3)
    expect(await app('lint CURED_COPY --check origin')).toMatchObject({code: 10})

    await app.each(['stream rm CURED_COPY -f', 'stream add CURED_COPY --mirror CURED --defaults'])
    await until(async () => (await client.api('STREAM.INFO.CURED_COPY')).state.messages === 3)
    expect(await app('lint CURED_COPY --check origin')).toMatchObject({code: 0})
  })
})

test('an origin in another domain is compared, and not a local stream with its name', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  const [atHub, atLeaf] = [await connectTo(hub.url), await connectTo(leaf.url)]
  await createMirrored(atHub, 'EMPTY', {external: {api: '$JS.hub.API'}}, atLeaf)
  await atLeaf.createStream('EMPTY', {subjects: ['local']})
  expect(await leaf.nats('lint --check origin')).toMatchObject({code: 0})
  expect(await leaf.nats('stream rm EMPTY -f')).toMatchObject({
    stderr: expect.not.stringContaining('mirrored'),
    code: 0,
  })

  await createAgain(atHub, 'EMPTY', 0)
  expect((await leaf.nats('lint --check origin')).stdout).toContain(
    'is at sequence 20, but its origin EMPTY in domain hub ends at 0',
  )
  const screen = {cols: 160, rows: 24}
  const viewer = new Viewer(leaf.nats.inTerminal('browse', screen), screen)
  await viewer.sees(/CRITICAL: is at sequence 20, but its origin EMPTY in domain hub ends at 0/)
})

describe('deleting a stream', async () => {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)

  test('names the streams that copy from it, unless they are deleted too', async () => {
    await createMirrored(client, 'ORDERS')
    await client.createStream('ALL', {sources: [{name: 'ORDERS'}]})

    const one = await server.nats('stream rm ORDERS --dry-run')
    expect(one.stderr).toContain('Stream ORDERS: is mirrored by ORDERS_COPY; a mirror skips')
    expect(one.stderr).toContain('Stream ORDERS: is a source of ALL')
    expect((await server.nats('stream rm ALL --dry-run')).stderr).toBe('')

    const both = await server.nats('stream rm ORDERS ORDERS_COPY -f')
    expect(both).toMatchObject({code: 0, stderr: expect.stringContaining('is a source of ALL')})
    expect(both.stderr).not.toContain('mirrored')
  })

  test.each([
    ['kv', 'KV_B'],
    ['object', 'OBJ_B'],
  ])('%s del names the mirrors of a bucket', async (topic, name) => {
    await server.nats.each([`${topic} add B`, `stream add M_${name} --mirror ${name} --defaults`])
    const {stderr, code} = await server.nats(`${topic} del B -f`)
    expect([code, stderr]).toEqual([0, expect.stringContaining(`is mirrored by M_${name}`)])
  })
})
