import {beforeAll, expect, test} from 'vitest'
import type {Nats, Options, Running} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let app: Client

/** Starts `nats events`, and waits until it listens. */
async function follow(
  line: string,
  nats: Nats = server.nats,
  options: Options = {},
): Promise<Running> {
  const running = nats.start(`events ${line}`, options)
  await running.waitFor('stderr', /Listening .*\n$/s)
  return running
}

/** Starts `nats events --json`, which prints no notice when it is ready. */
async function followJson(subject: string, more = ''): Promise<Running> {
  const running = server.nats.start(`events --subjects ${subject} --no-srv-advisory --json ${more}`)
  await subscribed(server, subject)
  return running
}

/** Interrupts the command, and returns its output. */
async function outputOf(running: Running): Promise<string> {
  running.kill()
  const {stdout, code} = await running.done
  expect(code).toBe(0)
  return stdout
}

const AUDIT = {
  type: 'io.nats.jetstream.advisory.v1.api_audit',
  id: 'A1',
  timestamp: '2026-11-21T21:24:08.821686434Z',
}
const DELETED = {
  type: 'io.nats.jetstream.advisory.v1.stream_action',
  stream: 'OLD',
  action: 'delete',
}

beforeAll(async () => {
  server = await startServer({jetstream: true})
  app = await connectTo(server.url)
})

testRefusals('events', [
  ['--no-srv-advisory', 'no events are selected'],
  ['--since 1h', '--since and --terminate-at-end only work with --stream'],
  ['--stream A --all', '--stream and --all contradict each other'],
  ['--stream A --no-srv-advisory', '--stream and --no-srv-advisory contradict each other'],
  ['--short --json', 'contradict each other'],
  ['--subjects "a b"', '--subjects: "a b" contains whitespace'],
  ['--filter "("', '--filter: "(" is not a regular expression'],
  ['--severity loud', '--severity'],
])

test('shows unknown events unformatted', async () => {
  const short = await follow('--subjects odd --no-srv-advisory --short --severity critical')
  const blocks = await follow('--subjects odd --no-srv-advisory')
  const bodies = [
    '{"a":1}',
    'plain',
    '{"type":"io.nats.jetstream.advisory.v1.new_event",\n"peer":"N1"}',
    '',
    'null',
    '[1]',
  ]
  await app.publish(...bodies.map((data) => ({subject: 'odd', data})))
  await short.waitFor('stdout', /\[1\]\n/)
  await blocks.waitFor('stdout', /\[1\]\n/)
  expect((await outputOf(short)).replace(/^\S+ /gm, '')).toBe(
    '[odd] {"a":1}\n[odd] plain\n[New Event] {"type":"io.nats.jetstream.advisory.v1.new_event",\n"peer":"N1"}\n[odd] \n[odd] null\n[odd] [1]\n',
  )
  expect(await outputOf(blocks)).toMatch(
    /^\[\S+\] Unknown Event\n\n {2}Subject: odd\n {5}Body: \{"a":1\}\n\n/,
  )
})

test('--json prints one event per line, and --cloudevent adds an envelope', async () => {
  const json = await followJson('line')
  const cloud = await followJson('cloud', '--cloudevent')
  const exact = '{"type":"x","stream_seq":18446744073709551615}'

  const bodies = [exact, 'plain', JSON.stringify(AUDIT, undefined, 2)]
  for (const subject of ['line', 'cloud']) {
    await app.publish(...bodies.map((data) => ({subject, data})))
  }

  await json.waitFor('stdout', /A1.*\n/)
  await cloud.waitFor('stdout', /A1.*\n/)
  expect(await outputOf(json)).toBe(`${exact}\n"plain"\n${JSON.stringify(AUDIT)}\n`)
  const envelopes = (await outputOf(cloud)).trimEnd().split('\n')

  expect(JSON.parse(envelopes[1]!)).toMatchObject({
    type: 'io.nats.unknown_message',
    id: expect.any(String),
    data: 'plain',
  })

  expect(JSON.parse(envelopes[2]!)).toEqual({
    type: AUDIT.type,
    time: AUDIT.timestamp,
    id: 'A1',
    source: 'urn:nats:jetstream',
    dataschema: expect.stringMatching(/\/schemas\/jetstream\/advisory\/v1\/api_audit\.json$/),
    specversion: '1.0',
    subject: 'advisory',
    data: AUDIT,
  })
})

test('--account, --about, --severity and --filter select events', async () => {
  const events = [
    {...AUDIT, subject: '$JS.API.STREAM.INFO.ORDERS', client: {acc: 'A1', user: 'a'}},
    {
      ...AUDIT,
      subject: '$JS.API.STREAM.INFO.ORDERS',
      client: {acc: 'KEY', name_tag: 'B1', user: 'b'},
    },
    DELETED,
    {
      ...DELETED,
      type: 'io.nats.jetstream.advisory.v1.stream_quorum_lost',
      stream: 'ORDERS',
      account: 'A1',
      replicas: [],
    },
  ]

  const cases = {
    '--account A1': ['JS API', 'Stream Delete', 'Stream Quorum Lost'],
    '--account B1': ['JS API', 'Stream Delete'],
    '--about ORDERS': ['JS API', 'JS API', 'Stream Quorum Lost'],
    '--severity warning': ['Stream Delete', 'Stream Quorum Lost'],
    '--severity critical': ['Stream Quorum Lost'],
    '--filter "client.*b"': ['JS API'],
  }

  const running = await Promise.all(
    Object.keys(cases).map((flags) =>
      follow(`--subjects filtered --no-srv-advisory --short ${flags}`),
    ),
  )

  const last = {
    type: 'end',
    client: {acc: 'A1', name_tag: 'B1'},
    subject: 'a.ORDERS',
    note: 'client b',
  }
  await app.publish(
    ...[...events, last].map((event) => ({subject: 'filtered', data: JSON.stringify(event)})),
  )

  for (const [i, labels] of Object.values(cases).entries()) {
    await running[i]!.waitFor('stdout', /\[End\]/)
    const shown = [...(await outputOf(running[i]!)).matchAll(/^\S+(?: \S+)? \[(.+?)\]/gm)].map(
      ([, label]) => label,
    )
    expect({flags: Object.keys(cases)[i], shown}).toEqual({
      flags: Object.keys(cases)[i],
      shown: [...labels, 'End'],
    })
  }
})

test('--about does not select requests for a consumer with the name of the stream', async () => {
  const requests = [
    '$JS.API.CONSUMER.INFO.ORDERS.MAIL',
    '$JS.hub.API.CONSUMER.DURABLE.CREATE.ORDERS.MAIL',
    '$JS.API.CONSUMER.CREATE.ORDERS.C.orders.MAIL',
    '$JS.API.CONSUMER.LEADER.STEPDOWN.MAIL.C',
    '$JS.API.ACCOUNT.STREAM.MOVE.APP.MAIL',
    '$JS.API.STREAM.INFO.MAIL',
  ]
  const running = await follow('--subjects requests --no-srv-advisory --short --about MAIL')
  await app.publish(
    ...requests.map((subject) => ({
      subject: 'requests',
      data: JSON.stringify({...AUDIT, subject}),
    })),
  )
  await running.waitFor('stdout', /STREAM\.INFO\.MAIL/)
  expect((await outputOf(running)).match(/\$JS\S+/g)).toEqual(requests.slice(3))
})

test('reads stored events of a stream, then new ones', async () => {
  await app.createStream('EVENTS', {subjects: ['$JS.EVENT.ADVISORY.STREAM.>']})
  await app.createStream('FIRST')
  const live = await follow('--stream EVENTS --since 1h --short')
  await live.waitFor('stdout', /\[Stream Create\] FIRST\n/)
  await app.createStream('SECOND')
  await live.waitFor('stdout', /\[Stream Create\] SECOND\n/)

  const {stdout, code} = await server.nats('events --stream EVENTS --terminate-at-end --short')
  expect(code).toBe(0)
  expect(stdout).toBe(await outputOf(live))
  await server.nats.fails('events --stream NOSUCH', 3, 'stream not found')
})

test('continues after a restart of the server, and reports missing events', async () => {
  const lost = await startServer({jetstream: true})
  const running = await follow('--js-advisory --no-srv-advisory --short', lost.nats)
  await lost.restart()
  await running.waitFor('stderr', /Events from the last \S+ are missing/)
  await subscribed(lost, '$JS.EVENT.ADVISORY.>')
  await (await connectTo(lost.url)).createStream('BACK')
  await running.waitFor('stdout', /\[Stream Create\] BACK/)
  expect(await outputOf(running)).not.toBe('')
})

test('reports subjects without permission, and listens to the others', async () => {
  const permissions = 'permissions: {subscribe: {deny: ["$SYS.>", "$JS.EVENT.>"]}}'
  const closed = await startServer({
    config: `authorization { users: [{user: low, password: p, ${permissions}}] }`,
  })
  const nats = server.nats.on(() => closed.url.replace('://', '://low:p@'))
  const running = await follow('--subjects heard --js-metric --short', nats)
  await running.waitFor(
    'stderr',
    /not permitted to subscribe to "\$JS.EVENT.METRIC.>": .*: these events are missing/,
  )
  await (await connectTo(closed.url.replace('://', '://low:p@'))).publish({
    subject: 'heard',
    data: 'x',
  })
  await running.waitFor('stdout', /\[heard\] x/)
  await outputOf(running)

  await nats.fails(
    'events --js-metric --no-srv-advisory',
    4,
    'not permitted to subscribe to "$JS.EVENT.METRIC.>"',
  )
})

test('warns users who cannot receive server events', async () => {
  const running = await follow('')
  await running.waitFor('stderr', /Server events require the system account/)
  await outputOf(running)
})

test('keeps no events in memory', async () => {
  // The events have 60 MB of JSON, and twice that when parsed: Node aborts if they stay in memory.
  const env = {NODE_OPTIONS: '--max-old-space-size=64'}
  const running = await follow('--subjects flood --no-srv-advisory --short', server.nats, {env})
  const {stdout} = running.child

  // The test must not keep the output.
  let tail = ''
  stdout!.removeAllListeners('data').on('data', (chunk) => {
    tail = (tail + chunk).slice(-200)
  })

  const event = {
    ...AUDIT,
    subject: '$JS.API.INFO',
    response: 'x'.repeat(60_000),
    client: {acc: 'A', user: 'u'},
  }

  for (let published = 1; published <= 1000; published++) {
    app.nc.publish('flood', JSON.stringify({...event, id: `E${published}`}))
    if (published % 100 > 0) continue
    // The server disconnects slow consumers.
    await app.publish({subject: 'flood', data: `after ${published}`})
    await until(() => tail.includes(`after ${published}`) || running.hasEnded)
  }

  running.kill()
  expect(await running.done).toMatchObject({code: 0, signal: null})
})
