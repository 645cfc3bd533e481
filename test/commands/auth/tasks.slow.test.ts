// Each task with nats.js and with our commands, and what lies next to it.
import {readFileSync} from 'node:fs'
import {jetstream, jetstreamManager} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import type {NatsConnection} from '@nats-io/nats-core'
import {Objm} from '@nats-io/obj'
import {Svcm} from '@nats-io/services'
import {describe, expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {TASKS} from '#topics/auth/account/tasks.ts'

type Application = {
  flags: string
  /** `admin` may do everything. */
  library?(nc: NatsConnection, admin: NatsConnection): Promise<unknown>
  commands: string[]
  /** Besides deleting a stream, and reading the stream OTHER. */
  refused: string[]
}

async function first<T>(items: AsyncIterable<T> | Promise<AsyncIterable<T>>): Promise<T> {
  for await (const item of await items) return item
  throw new Error('no item')
}
const explicit = (name: string) => ({durable_name: name, ack_policy: 'explicit' as const})
const fetchOne = async (nc: NatsConnection, name: string) =>
  (await (await jetstream(nc).consumers.get('ORDERS', name)).next())!.ackAck()
const openKeys = (nc: NatsConnection, options = {}) => new Kvm(nc as never).open('CONFIG', options)
const openFiles = (nc: NatsConnection) => new Objm(nc as never).open('FILES')

/** The flags in a row of the guide. */
const guide = readFileSync(new URL('../../../docs/guides/permissions.md', import.meta.url), 'utf8')
const fromGuide = (row: string) => new RegExp(`^\\| ${row} +\\| \`(.*?)\``, 'm').exec(guide)![1]!

const APPLICATIONS: Record<string, Application> = {
  publish: {
    flags: '--allow publish:orders.>',
    library: (nc) => jetstream(nc).publish('orders.eu', 'a'),
    commands: ['pub orders.eu a --jetstream'],
    refused: ['pub other.eu a', 'sub orders.eu --count 1', 'sub _INBOX.> --count 1'],
  },
  subscribe: {
    flags: '--allow subscribe:news.>',
    async library(nc, admin) {
      const subscription = nc.subscribe('news.eu')
      await nc.flush()
      admin.publish('news.eu')
      return first(subscription)
    },
    commands: ['sub news.eu --wait 100ms'],
    refused: ['pub news.eu a', 'sub orders.eu --count 1'],
  },
  serve: {
    flags: '--allow serve:stock.>',
    async library(nc, admin) {
      const service = await new Svcm(nc as never).add({name: 'stock', version: '1.0.0'})
      service.addEndpoint('get', {
        subject: 'stock.get',
        handler: (_, request) => void request.respond('7'),
      })
      await nc.flush()
      return Promise.all(
        ['stock.get', '$SRV.INFO.stock'].map((subject) =>
          admin.request(subject, '', {timeout: 60_000}),
        ),
      )
    },
    commands: ['sub stock.get --wait 100ms'],
    refused: ['pub stock.get a', 'sub orders.eu --count 1'],
  },
  consume: {
    flags: '--allow consume:ORDERS/PACKER',
    library: (nc) => fetchOne(nc, 'PACKER'),
    commands: ['consumer next ORDERS PACKER', 'sub --stream ORDERS --durable PACKER --count 1'],
    refused: [
      'consumer next ORDERS BILLING',
      'request $JS.ACK.OTHER.BILLING.ORDERS.PACKER.1.1.1 +NXT',
      'stream get ORDERS 1',
      'consumer rm ORDERS PACKER -f',
      'pub orders.eu a',
    ],
  },
  'read-stream': {
    flags: '--allow read-stream:ORDERS',
    async library(nc) {
      await (await jetstream(nc).consumers.get('ORDERS')).next()
      const manager = await jetstreamManager(nc, {checkAPI: false})
      await manager.streams.getMessage('ORDERS', {seq: 1})
      await manager.consumers.add('ORDERS', {name: 'temporary', ack_policy: 'explicit'})
      return fetchOne(nc, 'temporary')
    },
    commands: ['stream cat ORDERS', 'stream get ORDERS 1'],
    refused: [
      'pub orders.eu a',
      'stream purge ORDERS -f',
      'request $JS.ACK.OTHER.BILLING.ORDERS.a.1.1.1 +NXT',
    ],
  },
  'read-kv': {
    flags: '--allow read-kv:CONFIG',
    async library(nc) {
      const keys = await openKeys(nc)
      return [await keys.get('eu.a'), await first(keys.watch()), await first(keys.keys())]
    },
    commands: ['kv get CONFIG eu.a', 'kv ls CONFIG', 'kv history CONFIG eu.a'],
    refused: ['kv put CONFIG eu.a b', 'kv del CONFIG eu.a -f', 'kv get SECRETS eu.a'],
  },
  'write-kv': {
    flags: '--allow write-kv:CONFIG',
    async library(nc) {
      const keys = await openKeys(nc)
      return [await keys.put('b', 'b'), await keys.delete('b'), await keys.create('b', 'c')]
    },
    commands: ['kv put CONFIG tmp.a b', 'kv purge CONFIG tmp.* -f'],
    refused: ['kv put SECRETS eu.a b', 'stream purge KV_CONFIG -f'],
  },
  'some-keys': {
    flags: '--allow write-kv:CONFIG/eu.>',
    async library(nc) {
      const keys = await openKeys(nc, {allow_direct: true})
      return [
        await keys.put('eu.b', 'b'),
        await keys.get('eu.a'),
        await first(keys.watch({key: 'eu.>'})),
      ]
    },
    commands: ['kv get CONFIG eu.a', 'kv put CONFIG eu.c c', 'kv ls CONFIG eu.>'],
    refused: [
      'kv get CONFIG us.a',
      'kv put CONFIG us.a b',
      'stream get KV_CONFIG 2',
      'kv export CONFIG',
    ],
  },
  'read-objects': {
    flags: '--allow read-objects:FILES',
    library: async (nc) => [
      await (await openFiles(nc)).getBlob('large'),
      await (await openFiles(nc)).list(),
    ],
    commands: ['object cat FILES large', 'object ls FILES'],
    refused: ['object del FILES large -f', 'pub $O.FILES.C.a a'],
  },
  'write-objects': {
    flags: '--allow write-objects:FILES',
    async library(nc) {
      const files = await openFiles(nc)
      for (const name of ['a', 'a', 'b']) await files.putBlob({name}, new Uint8Array(300_000))
      return files.delete('a')
    },
    commands: ['object del FILES b -f', 'object put FILES --name c'],
    refused: ['pub $O.OTHER.C.a a', 'stream purge ORDERS -f'],
  },
  'set-up': {
    flags: '--allow set-up:JOBS',
    async library(nc) {
      const manager = await jetstreamManager(nc)
      await manager.streams.add({name: 'JOBS', subjects: ['jobs.>']})
      await manager.streams.update('JOBS', {max_msgs: 100})
      return manager.consumers.add('JOBS', {...explicit('A'), filter_subject: 'jobs.a'})
    },
    commands: ['stream edit JOBS --max-msgs 200 -f', 'consumer add JOBS B --pull --defaults'],
    refused: [
      'stream rm JOBS -f',
      'stream purge JOBS -f',
      'consumer rm JOBS A -f',
      'stream add MORE --subjects more --defaults',
    ],
  },
  monitor: {
    flags: '--allow monitor',
    async library(nc) {
      const manager = await jetstreamManager(nc)
      return [await manager.streams.list().next(), await manager.consumers.list('ORDERS').next()]
    },
    commands: ['stream report', 'consumer report ORDERS', 'account info'],
    refused: ['stream get ORDERS 1', 'consumer next ORDERS PACKER'],
  },
  watcher: {
    flags: fromGuide('runs `consumer watch`'),
    commands: ['consumer watch ORDERS PACKER --duration 200ms'],
    refused: ['consumer next ORDERS PACKER'],
  },
  push: {
    flags: fromGuide('uses a push consumer'),
    library: async (nc) =>
      (
        await first((await jetstream(nc).consumers.getPushConsumer('ORDERS', 'PUSH')).consume())
      ).ackAck(),
    commands: ['consumer info ORDERS PUSH'],
    refused: ['consumer next ORDERS PACKER'],
  },
  'own-consumer': {
    flags: fromGuide('creates its own consumer'),
    async library(nc) {
      const config = {...explicit('OWN'), filter_subjects: ['orders.eu', 'orders.us']}
      await (await jetstreamManager(nc)).consumers.add('ORDERS', config)
      return fetchOne(nc, 'OWN')
    },
    commands: ['consumer next ORDERS OWN'],
    refused: ['consumer add ORDERS MORE --pull --defaults', 'stream edit ORDERS --max-msgs 900 -f'],
  },
  'dead-letters': {
    flags: fromGuide('lists and shows dead letters'),
    commands: ['dead-letters ls'],
    refused: ['pub orders.eu a'],
  },
  replay: {
    flags: `${fromGuide('lists and shows dead letters')} ${fromGuide('also replays them')}`,
    commands: ['dead-letters replay 1 --force'],
    refused: ['stream rmm ORDERS 1 -f'],
  },
}

test('each task has an application', () => {
  expect(Object.keys(APPLICATIONS)).toEqual(expect.arrayContaining(Object.keys(TASKS)))
})

const users = ['{user: admin, password: p}']
for (const [name, {flags}] of Object.entries(APPLICATIONS)) {
  const {stdout} = await nats(
    `auth permissions ${flags.replaceAll("'", '')} --inbox-prefix _INBOX_${name}`,
  )
  users.push(`{user: ${name}, password: p\n${stdout}}`)
}

describe.each(['2.10', 'newest'] as const)('on server %s', async (version) => {
  const config = `authorization {users: [${users.join('\n')}]}`
  const server = await startServer({version, jetstream: true, config})
  const as = (user: string) => nats.on(() => server.url.replace('//', `//${user}:p@`))
  const admin = await connectTo(server.url, {user: 'admin', pass: 'p'})
  const setUp = [
    ...['ORDERS', 'OTHER'].flatMap((name) => [
      `stream add ${name} --subjects ${name.toLowerCase()}.> --defaults`,
      `consumer add ${name} PACKER --pull --defaults`,
      `consumer add ${name} BILLING --pull --defaults`,
      `pub ${name.toLowerCase()}.eu a --count 9 --jetstream`,
    ]),
    ...['CONFIG', 'SECRETS'].flatMap((name) => [
      `kv add ${name}`,
      `kv put ${name} eu.a a`,
      `kv put ${name} us.a a`,
    ]),
    'consumer add ORDERS PUSH --target deliver.orders --ack explicit --defaults',
    'dead-letters setup',
    'consumer add ORDERS GIVES_UP --pull --defaults',
    'consumer next ORDERS GIVES_UP --term',
    'object add FILES',
  ]
  for (const {code, stderr} of await as('admin').each(setUp)) expect(code, stderr).toBe(0)
  // A push consumer needs flow control for this size.
  await as('admin')('object put FILES --name large', {stdin: 'x'.repeat(3_000_000)})

  describe.each(Object.entries(APPLICATIONS))('%s', (user, {library, commands, refused}) => {
    const inbox = `_INBOX_${user}`

    test('works', async () => {
      if (library) {
        const {nc} = await connectTo(server.url, {user, pass: 'p', inboxPrefix: inbox})
        const start = server.log().length
        await library(nc, admin.nc)
        // The log is complete when it has this violation.
        nc.publish('mark')
        await until(() => server.log().includes('"mark"', start))
        expect(
          server
            .log()
            .slice(start)
            .match(/Violation.*/g),
        ).toEqual([expect.stringContaining('"mark"')])
      }
      for (const line of commands) {
        const {code, stderr} = await as(user)(`${line} --inbox-prefix ${inbox}`)
        expect(code, `${line}: ${stderr}`).toBe(0)
      }
    })

    test('is refused its neighbours', async () => {
      for (const line of [
        ...refused,
        'stream rm ORDERS -f',
        'stream rm KV_CONFIG -f',
        'stream cat OTHER',
      ]) {
        const {code, stderr} = await as(user)(`${line} --inbox-prefix ${inbox}`)
        expect(code, `${line}: ${stderr}`).toBe(4)
      }
    })
  })

  test('the replay has published its dead letter', async () => {
    expect((await admin.api('STREAM.INFO.DEAD_LETTERS')).state).toMatchObject({
      messages: 0,
      last_seq: 1,
    })
  })
})

describe.each(['2.10', 'newest'] as const)('in a domain of server %s', async (version) => {
  const flags = '--js-domain hub --inbox-prefix _INBOX_eu'
  const {stdout: permissions} = await nats(`auth permissions --allow write-kv:CONFIG/eu.> ${flags}`)
  const config = `jetstream {domain: hub}
    authorization {users: [{user: admin, password: p}, {user: eu, password: p\n${permissions}}]}`
  const server = await startServer({version, jetstream: true, config})
  const as = (user: string) => nats.on(() => server.url.replace('//', `//${user}:p@`))
  await as('admin').each([
    'kv add CONFIG --history 5',
    'kv put CONFIG eu.a a',
    'kv put CONFIG us.a a',
    'stream add ORDERS --subjects orders --defaults',
    'consumer add ORDERS PACKER --pull --defaults',
  ])

  // A refusal that is not recognized would wait for the timeout.
  test.each([
    ['kv put CONFIG eu.b b', 0],
    ['kv get CONFIG eu.a', 0],
    ['kv history CONFIG eu.a', 4],
    ['kv put CONFIG us.a b', 4],
    ['kv get CONFIG us.a', 4],
    ['stream info ORDERS', 4],
    ['consumer next ORDERS PACKER', 4],
  ])('%s exits with %i', async (line, expected) => {
    const {code, stderr} = await as('eu')(`${line} ${flags} --timeout 1h`)
    expect(code, stderr).toBe(expected)
  })
})
