import {randomBytes} from 'node:crypto'
import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {sha256} from '#support/servers/objects.ts'
import {startLeafNode, startServer, type TestServer} from '#support/servers/server.ts'

const cwd = temporaryFolder()
const data = randomBytes(1_000_000)
mkdirSync(join(cwd, 'dir'))
writeFileSync(join(cwd, 'dir', 'big'), data)

const CLEAN = {code: 0, stderr: ''}

describe.each(['2.9', '2.10', 'newest'] as const)('streams in two domains on %s', (version) => {
  let hub: TestServer
  let leaf: TestServer
  beforeAll(async () => {
    const servers = await startLeafNode({jetstream: true, version})
    hub = servers.hub
    leaf = servers.leaf
  })

  const onHub = (line: string, stdin?: string) => leaf.nats(`${line} --js-domain hub`, {cwd, stdin})
  const addBoth = async (line: string, {hubFlags = '', leafFlags = ''} = {}) => {
    expect((await onHub(line + hubFlags)).code).toBe(0)
    expect((await leaf.nats(line + leafFlags)).code).toBe(0)
  }
  const readDigest = async (object: string) => sha256((await hub.nats(`object cat ${object}`)).raw)

  test('object commands store in the named domain, and warn once of the other', async () => {
    await addBoth('object add BOTH')
    for (const line of ['put BOTH dir/big', 'sync dir BOTH', 'del BOTH dir/big -f']) {
      const {code, stderr} = await onHub(`object ${line}`)
      expect(code, line).toBe(0)
      // The warning about a single message depends on which stream is faster.
      if (!line.startsWith('del')) {
        expect(stderr.match(/stream OBJ_BOTH in domain leaf also stores/g)).toHaveLength(1)
      }
    }
    expect(await readDigest('BOTH big')).toBe(sha256(data))
    expect((await hub.nats('object info BOTH dir/big')).code).toBe(3)
  })

  test.each(['', ' --minimal-requests'])(
    'object put%s fails if only the other bucket has room',
    async (flag) => {
      await addBoth('object add SMALL', {hubFlags: ' --max-bucket-size 300k'})
      const {code, stderr} = await onHub(`object put SMALL dir/big${flag}`)
      expect([code, stderr]).toEqual([1, expect.stringContaining('maximum bytes')])
      expect((await hub.nats.json('stream info OBJ_SMALL')).state.messages).toBe(0)
    },
  )

  test('errors of the other bucket do not count', async () => {
    await addBoth('object add ROOMY', {leafFlags: ' --max-bucket-size 1k'})
    for (let i = 0; i < 2; i++) expect((await onHub('object put ROOMY dir/big -f')).code).toBe(0)
    expect(await readDigest('ROOMY dir/big')).toBe(sha256(data))
    expect((await onHub('object del ROOMY dir/big -f')).code).toBe(0)
  })

  test('errors of a bucket in the hub do not count for that of the leaf node', async () => {
    await addBoth('object add NEAR', {hubFlags: ' --max-bucket-size 1k'})
    for (let i = 0; i < 4; i++) {
      expect((await leaf.nats('object put NEAR dir/big -f', {cwd})).code).toBe(0)
    }
    expect(sha256((await leaf.nats('object cat NEAR dir/big')).raw)).toBe(sha256(data))
  })

  test('a mirror still writes to its origin', async () => {
    await onHub('object add ORIGIN')
    const mirror = {name: 'OBJ_ORIGIN', external: {api: '$JS.hub.API'}}
    await (await connectTo(leaf.url)).createStream('OBJ_ORIGIN', {subjects: undefined, mirror})
    expect(await leaf.nats('object put ORIGIN --name a', {stdin: 'x'})).toMatchObject(CLEAN)
    expect((await hub.nats('object cat ORIGIN a')).stdout).toBe('x')
  })

  test('publish reports the responses of the named domain', async () => {
    await addBoth('stream add ORDERS --subjects orders.* --defaults', {
      hubFlags: ' --max-msgs 50 --discard new',
    })
    const {stdout} = await onHub('publish orders.new x -J --count 50 --json')
    expect(stdout.match(/"domain":"hub"/g)).toHaveLength(50)
    expect(await onHub('publish orders.new x -J')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('maximum messages'),
    })
  })

  test('publish accepts the only stream of a subject', async () => {
    await leaf.nats('stream add LOCAL --subjects local --defaults')
    expect(await onHub('publish local x -J')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('WARNING: stream LOCAL in domain leaf acknowledged "local"'),
    })

    await onHub('stream add REMOTE --subjects remote --defaults')
    expect(await leaf.nats('publish remote x -J --quiet')).toMatchObject(CLEAN)
  })

  test('keys reach only the named domain', async () => {
    await addBoth('kv add KEYS')
    expect(await onHub('kv put KEYS a 1')).toMatchObject(CLEAN)
    expect((await onHub('kv import KEYS', '{"key":"b","value":"2"}')).code).toBe(0)
    expect((await onHub('kv create KEYS b 3')).code).toBe(8)
    expect((await leaf.nats.json('stream info KV_KEYS')).state.messages).toBe(0)
  })
})

test('object put fails if the hub stops during the upload', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await leaf.nats('object add FILES --js-domain hub')
  await leaf.nats('object add FILES')
  const {api} = await connectTo(hub.url)
  const run = leaf.nats.shell(
    `(cat dir/big dir/big dir/big; until [ -e stopped ]; do sleep 0.05; done) | nats object put FILES --name a --js-domain hub --timeout 1s`,
    {cwd},
  )
  await until(async () => (await api('STREAM.INFO.OBJ_FILES')).state.messages > 0)
  await hub.kill()
  writeFileSync(join(cwd, 'stopped'), '')
  expect((await run).code).toBe(6)
})

test.each(['>', 'STREAM.MSG.>'])(
  'an import of %s may have the prefix of a domain',
  async (part) => {
    const {url} = await startServer({
      jetstream: true,
      config: `accounts {
      OWNER {jetstream: enabled, users: [{user: owner, password: p}], exports: [{service: ">"}]}
      USER {
        users: [{user: user, password: p}]
        imports: [
          {service: {account: OWNER, subject: "$JS.API.${part}"}, to: "$JS.owner.API.${part}"}
          {service: {account: OWNER, subject: "$O.>"}}
        ]
      }
    }`,
    })
    const as = (user: string) => program.on(() => url.replace('://', `://${user}:p@`))
    await as('owner')('object add FILES')
    expect(await as('user')('object put FILES dir/big --js-domain owner', {cwd})).toMatchObject(
      CLEAN,
    )
  },
)
