import {beforeAll, describe, expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startLeafNode, startServer, type TestServer} from '#support/servers/server.ts'

// An import passes only responses to requests. Messages that a consumer sends to a deliver subject
// stay in the account of the stream.
const account = (name: string, response: string) => `
  ${name}: {
    jetstream: enabled
    users: [{user: ${name}, password: p}]
    exports: [
      {service: "$JS.API.>", response_type: ${response}}
      {service: "$JS.ACK.>"}
    ]
  }
  ${name}-USER: {
    users: [{user: ${name}-USER, password: p}]
    imports: [
      {service: {account: ${name}, subject: "$JS.API.>"}, to: "JS.A.>"}
      {service: {account: ${name}, subject: "$JS.ACK.>"}}
    ]
  }`
const kinds = ['singleton', 'stream'] as const
const {port} = await startServer({
  jetstream: true,
  config: `accounts { ${kinds.map((kind) => account(kind.toUpperCase(), kind)).join('')} }`,
})
const url = (user: string) => `nats://${user}:p@127.0.0.1:${port}`

describe.each(kinds)(
  'a stream of another account, whose API is exported with the response type %s',
  async (kind) => {
    const owner = await connectTo(url(kind.toUpperCase()))
    const nats = program.on(() => url(`${kind.toUpperCase()}-USER`))
    const imported = ['--js-api-prefix', 'JS.A']
    await owner.createStream('S', {allow_direct: true})
    await owner.storeNumbers('s.a', 300)

    test.each([
      [['stream', 'cat', 'S', '--raw'], numbers(300)],
      [['stream', 'cat', 'S', '--raw', '--last', '3'], numbers(3, 297)],
      [['stream', 'cat', 'S', '--raw', '--from', '1h', '--limit', '2'], numbers(2)],
      [['sub', '--stream', 'S', '-T', '--raw'], numbers(300)],
      [['sub', '--stream', 'S', '--last-per-subject', '-T', '--raw'], '299\n'],
      [['sub', '--stream', 'S', '--last', '--count', '1', '--raw'], '299\n'],
      [
        ['sub', '--stream', 'S', '--start-sequence', '298', '--direct', '-T', '--raw'],
        numbers(3, 297),
      ],
    ])('can be read: %j', async (args, stdout) => {
      expect(await nats([...args, ...imported])).toMatchObject({stdout, code: 0})
    })

    test('can be followed', async () => {
      const running = nats.start([
        'stream',
        'cat',
        'S',
        '--raw',
        '--follow',
        '--from',
        '300',
        '--limit',
        '3',
        ...imported,
      ])
      await running.waitFor('stdout', /^299\n$/)
      await owner.store([{subject: 's.b', body: 'b'}])
      await running.waitFor('stdout', /\nb\n$/)
      await owner.store([{subject: 's.b', body: 'c'}])
      expect(await running.done).toMatchObject({stdout: '299\nb\nc\n', code: 0})
    })

    test.each([
      ['consumer', 'next', 'S', 'C', '--count', '250', '--raw'],
      ['sub', '--stream', 'S', '--durable', 'C', '--count', '250', '--raw'],
    ])('has consumers whose messages can be received with %s %s', async (...args) => {
      await owner.api('CONSUMER.CREATE.S.C', {
        stream_name: 'S',
        config: {name: 'C', durable_name: 'C', ack_policy: 'explicit', max_waiting: 20},
      })
      expect(await nats([...args, ...imported])).toMatchObject({stdout: numbers(250), code: 0})
      await until(async () => (await owner.api('CONSUMER.INFO.S.C')).ack_floor.stream_seq === 250)
      await owner.api('CONSUMER.DELETE.S.C')
    })
  },
)

let hub: TestServer
let leaf: TestServer

beforeAll(async () => {
  ;({hub, leaf} = await startLeafNode({jetstream: true}))
})
const nats = program.on(() => leaf.url)

describe('a leaf node', () => {
  test('and its hub are separate domains', async () => {
    expect((await nats('stream add NEAR --subjects near --defaults')).code).toBe(0)
    expect((await nats('stream add FAR --subjects far --defaults --js-domain hub')).code).toBe(0)
    expect(await nats.json('stream ls')).toEqual(['NEAR'])
    expect(await nats.json('stream ls --js-domain hub')).toEqual(['FAR'])
    expect(await nats.json('stream ls --js-api-prefix $JS.hub.API')).toEqual(['FAR'])
    expect(await nats.json(`stream ls -s ${hub.url}`)).toEqual(['FAR'])
    expect((await nats.json('account info --js-domain hub')).jetstream).toMatchObject({
      domain: 'hub',
      streams: 1,
    })
    await nats.fails('stream info FAR', 3, 'stream not found (10059)')
    await nats.fails('stream info FAR --js-domain nowhere', 7, 'nothing answers on $JS.nowhere.API')
  })

  test('mirrors a stream of its hub', async () => {
    const mirror = {name: 'FAR', external: {api: '$JS.hub.API', deliver: ''}}
    const {config} = await nats.json([
      'stream',
      'add',
      'COPY',
      '--mirror',
      JSON.stringify(mirror),
      '--defaults',
    ])
    expect(config.mirror).toMatchObject({name: 'FAR', external: {api: '$JS.hub.API'}})
    expect((await nats('stream info COPY')).stdout).toContain(
      'Mirror: FAR, API Prefix: $JS.hub.API\n',
    )
    await nats('stream purge FAR --force --js-domain hub')
    expect((await nats('stream report')).stdout).toMatch(/│ COPY +│ Mirror │ \$JS\.hub\.API │ FAR/)
  })
})
