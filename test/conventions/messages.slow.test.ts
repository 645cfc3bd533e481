import type {Msg} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Client, connectTo, type Inbox, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {startSystem} from '#support/servers/system.ts'
import {findType} from '#topics/schema/types.ts'
import {listFaults} from '#topics/schema/validate.ts'

// The schemas are generated from types, which may be wrong. These tests compare them with three
// versions of the real server.

const API = 'io.nats.jetstream.api.v1'
const JETSTREAM = 'io.nats.jetstream.advisory.v1'
const SECOND = 1_000_000_000
const LATER = '2126-01-02T03:04:05Z'
const CONSUMER = {
  durable_name: 'C',
  ack_policy: 'explicit',
  max_deliver: 3,
  ack_wait: SECOND,
  sample_freq: '100',
}
const PINNED = {
  priority_groups: ['G'],
  priority_policy: 'pinned_client',
  priority_timeout: 60 * SECOND,
}

/**
 * Requests to the JetStream API by the common name of their schemas, with the server version (2.x)
 * that introduced them.
 */
const REQUESTS: [name: string, subject: string, body?: object, since?: number][] = [
  ['account_info', 'INFO'],
  [
    'stream_create',
    'STREAM.CREATE.S',
    {name: 'S', subjects: ['s.*'], max_msgs: 1000, metadata: {a: 'b'}},
  ],
  ['stream_create', 'STREAM.CREATE.M', {name: 'M', mirror: {name: 'S', filter_subject: 's.*'}}, 10],
  [
    'stream_create',
    'STREAM.CREATE.T',
    {name: 'T', sources: [{name: 'S', opt_start_seq: 1}], max_age: SECOND},
  ],
  ['pub_ack', 's.a'],
  ['pub_ack', 's.b'],
  ['stream_update', 'STREAM.UPDATE.S', {name: 'S', subjects: ['s.>'], placement: {cluster: ''}}],
  ['stream_info', 'STREAM.INFO.S', {subjects_filter: '>', deleted_details: true}],
  ['stream_info', 'STREAM.INFO.NONE'],
  ['stream_names', 'STREAM.NAMES', {offset: 0, subject: 's.a'}],
  ['stream_names', 'STREAM.NAMES', {subject: 'none'}],
  ['stream_list', 'STREAM.LIST', {offset: 0}],
  ['stream_msg_get', 'STREAM.MSG.GET.S', {last_by_subj: 's.a'}],
  ['stream_msg_delete', 'STREAM.MSG.DELETE.S', {seq: 1, no_erase: true}],
  ['consumer_create', 'CONSUMER.DURABLE.CREATE.S.C', {stream_name: 'S', config: CONSUMER}],
  ['consumer_info', 'CONSUMER.INFO.S.C'],
  ['consumer_list', 'CONSUMER.LIST.S', {offset: 0}],
  ['consumer_names', 'CONSUMER.NAMES.S', {}],
  ['consumer_pause', 'CONSUMER.PAUSE.S.C', {pause_until: LATER}, 11],
  ['consumer_pause', 'CONSUMER.PAUSE.S.C', {}, 11],
  ['consumer_reset', 'CONSUMER.RESET.S.C', {seq: 2}, 14],
  ['stream_purge', 'STREAM.PURGE.S', {filter: 's.none', keep: 1}],
  ['consumer_delete', 'CONSUMER.DELETE.S.C'],
  ['stream_delete', 'STREAM.DELETE.T'],
]

/** Checks messages against the schemas of their types, and collects the faults. */
class Checker {
  readonly faults: string[] = []
  readonly seen = new Set<string>()

  readonly check = (what: string, message: unknown, type: string) => {
    this.seen.add(type)
    this.faults.push(...listFaults(message, type).map((fault) => `${what}: ${fault}`))
  }

  /** Checks all events. Skips server statistics, which have no type. */
  readonly checkAll = ({messages}: Inbox) => {
    for (const message of messages) {
      const event = message.json<{type?: string}>()
      if (event.type) this.check(message.subject, event, event.type)
    }
  }
}

const typesIn = ({messages}: Inbox) =>
  messages.map((message) => message.json<{type?: string}>().type)

const CONFIG = `
  system_account: SYS
  accounts {
    SYS { users: [{user: sys, password: p}] }
    APP {
      jetstream: enabled, users: [{user: app, password: p}]
      exports: [{service: help, latency: {sampling: 100, subject: latency}}]
    }
    OTHER { users: [{user: other, password: p}], imports: [{service: {account: APP, subject: help}}] }
  }`

test.each([
  ['2.9', 9],
  ['2.10', 10],
  ['newest', 15],
] as const)('requests, responses and events are valid: server %s', async (version, minor) => {
  const {url, nats} = await startServer({version, jetstream: true, config: CONFIG})
  const as = (user: string) => url.replace('://', `://${user}:p@`)
  const app = await connectTo(as('app'))
  const sys = await connectTo(as('sys'))
  const events = await app.listen('$JS.EVENT.>')
  const accountEvents = await sys.listen('$SYS.ACCOUNT.>')
  const latency = await app.listen('latency')
  const {check, checkAll, faults, seen} = new Checker()

  for (const [name, subject, body, since = 9] of REQUESTS) {
    if (since > minor) continue
    if (body && findType(`${name}_request`)) check(subject, body, `${API}.${name}_request`)
    const full = name === 'pub_ack' ? subject : `$JS.API.${subject}`
    const answer = await app.nc.request(full, body && JSON.stringify(body), {timeout: 30_000})
    check(subject, answer.json(), `${API}.${name}_response`)
  }

  const varz = await sys.nc.request('$SYS.REQ.SERVER.PING.VARZ', '', {timeout: 30_000})
  check('VARZ', varz.json<{data: object}>().data, 'io.nats.server.monitor.v1.varz')

  await acknowledge(app, minor >= 11 ? PINNED : {})
  await until(() => typesIn(events).includes(`${JETSTREAM}.max_deliver`))
  if (minor >= 11) {
    check(
      'UNPIN',
      await app.api('CONSUMER.UNPIN.S.D', {group: 'G'}),
      `${API}.consumer_unpin_response`,
    )
  }

  const options = {env: {NATS_URL: as('app')}, cwd: temporaryFolder()}
  const script = 'nats stream backup S b && nats stream rm S -f && nats stream restore b'
  const {code, stderr} = await nats.shell(script, options)
  expect(code, stderr).toBe(0)
  app.nc.subscribe('help', {callback: (_, message) => void message.respond('yes')})
  await app.nc.flush()

  const other = await connectTo(as('other'))
  await other.nc.request('help', '', {timeout: 30_000})
  await other.nc.close()

  const expected = ['api_audit', 'stream_action', 'consumer_action', 'nak', 'terminated']
  expected.push('snapshot_create', 'snapshot_complete', 'restore_create', 'restore_complete')
  if (minor >= 11) {
    expected.push('consumer_pause', 'consumer_group_pinned', 'consumer_group_unpinned')
  }

  await expect
    .poll(() => typesIn(events))
    .toEqual(expect.arrayContaining(expected.map((name) => `${JETSTREAM}.${name}`)))
  await until(() => latency.messages.length > 0)
  await until(() => typesIn(accountEvents).includes('io.nats.server.advisory.v1.client_disconnect'))
  for (const inbox of [events, accountEvents, latency]) checkAll(inbox)
  expect(faults).toEqual([])
  expect(seen).toContain('io.nats.jetstream.metric.v1.consumer_ack')
  expect(seen).toContain('io.nats.server.advisory.v1.account_connections')
})

/**
 * Receives a message for each possible outcome: acknowledged, rejected, terminated and never
 * acknowledged.
 */
async function acknowledge(app: Client, group: object): Promise<void> {
  await app.storeNumbers('s.a', 3)
  const answered = await take(
    app,
    {durable_name: 'D', ack_policy: 'explicit', sample_freq: '100', ...group},
    3,
  )
  for (const [i, answer] of ['+ACK', '-NAK', '+TERM'].entries()) answered[i]!.respond(answer)

  await take(
    app,
    {durable_name: 'E', ack_policy: 'explicit', max_deliver: 1, ack_wait: SECOND / 10},
    1,
  )
}

/**
 * Receives at least this many messages. It requests more than exist, because old servers notice the
 * last delivery only when they would deliver again.
 */
async function take(
  app: Client,
  config: {[field: string]: unknown},
  count: number,
): Promise<Msg[]> {
  const name = config.durable_name
  await app.api(`CONSUMER.DURABLE.CREATE.S.${name}`, {stream_name: 'S', config})
  const inbox = await app.listen(`_INBOX.${name}`)
  const group = config.priority_groups ? {group: 'G'} : {}
  const request = JSON.stringify({batch: 100, expires: 60 * SECOND, ...group})
  app.nc.publish(`$JS.API.CONSUMER.MSG.NEXT.S.${name}`, request, {reply: `_INBOX.${name}`})

  const delivered = () => inbox.messages.filter(({reply}) => reply)
  await until(() => delivered().length >= count)
  return delivered()
}

test('events about leaders are valid', async () => {
  const {url, appUrl} = await startSystem()
  const app = await connectTo(appUrl)
  const sys = await connectTo(url)
  const inboxes = [await app.listen('$JS.EVENT.>'), await sys.listen('$JS.EVENT.>')]
  const {check, checkAll, faults} = new Checker()

  await app.createStream('S', {num_replicas: 3})
  await app.api('CONSUMER.DURABLE.CREATE.S.C', {stream_name: 'S', config: CONSUMER})
  const stepDown = async (client: Client, name: string, subject: string) =>
    check(subject, await client.api(subject, {}), `${API}.${name}_leader_stepdown_response`)
  await stepDown(app, 'consumer', 'CONSUMER.LEADER.STEPDOWN.S.C')
  await stepDown(app, 'stream', 'STREAM.LEADER.STEPDOWN.S')
  await stepDown(sys, 'meta', 'META.LEADER.STEPDOWN')

  const expected = ['consumer', 'stream', 'domain'].map(
    (name) => `${JETSTREAM}.${name}_leader_elected`,
  )
  await expect.poll(() => inboxes.flatMap(typesIn)).toEqual(expect.arrayContaining(expected))
  for (const inbox of inboxes) checkAll(inbox)
  expect(faults).toEqual([])
})
