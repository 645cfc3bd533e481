import {connect} from '@nats-io/transport-node'
import {describe, expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

let answer: string

// Simulates a JetStream API with the prefix `odd` that sends the same response to all requests.
const {url, nats} = await startServer()
const connection = await connect({servers: url})
connection.subscribe('odd.>', {callback: (_error, request) => void request.respond(answer)})
await connection.flush()

const COMMANDS = [
  'stream ls',
  'stream ls --names',
  'stream find --expression len(config.subjects)>0',
  'stream report --leaders',
  'stream info X',
  'stream subjects X',
  'stream gaps X',
  'stream purge X --force',
  'stream edit X --max-msgs 5 --force',
  'stream add X --subjects x --defaults',
  'stream rm X --force',
  'stream cluster balance',
  'stream cluster step-down X',
  'account info',
]
const config = {
  name: 'X',
  subjects: null,
  metadata: null,
  sources: [null, {}],
  mirror: {},
  placement: null,
}
const cluster = {name: 'C', leader: null, replicas: [null, {}, {name: 'n2', lag: null}]}

test.each(['null', 'not JSON'])('an API that answers %s is reported', async (text) => {
  answer = text
  await nats.fails(
    'stream info X --js-api-prefix odd',
    1,
    'cannot read the answer to odd.STREAM.INFO.X: it is ',
  )
})

test('stream report shows all streams if consumers cannot be listed', async () => {
  const streams = [{config: {name: 'USED'}, state: {consumer_count: 1}}]
  connection.subscribe('half.STREAM.LIST', {
    callback: (_error, request) => void request.respond(JSON.stringify({streams, total: 1})),
  })
  connection.subscribe('half.CONSUMER.LIST.*', {
    callback: (_error, request) => void request.respond('not JSON'),
  })
  await connection.flush()

  const {stdout, stderr, code} = await nats('stream report --js-api-prefix half')
  expect({stdout, stderr, code}).toEqual({
    stdout: expect.stringContaining('USED'),
    stderr: expect.stringContaining('WARNING: cannot list all consumers: '),
    code: 0,
  })
})

describe.each([
  '{}',
  '{"error":null,"streams":null,"state":null,"total":null}',
  '{"streams":[null,1,{}],"total":1e9,"limit":0,"state":{"subjects":[1],"deleted":null}}',
  JSON.stringify({
    config,
    cluster,
    state: {messages: null, num_deleted: 5, lost: null},
    sources: [null, {}],
    limits: null,
  }),
  JSON.stringify({
    streams: [{config, cluster, state: null, mirror: {error: {}}, created: 5}],
    total: 1,
    limits: {},
    tiers: {R1: null},
  }),
])('an API that answers %s', (text) => {
  test.each(COMMANDS)('causes no internal error in %s', async (line) => {
    answer = text
    const {code, stderr, signal} = await nats(`${line} --js-api-prefix odd --timeout 500ms`)
    expect(stderr).not.toMatch(/bug in nats|TypeError|undefined/)
    expect({code, signal}).toEqual({
      code: expect.toSatisfy((value) => [0, 1, 2, 6, 9].includes(value)),
      signal: null,
    })
  })
})
