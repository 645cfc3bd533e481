import {expect, test} from 'vitest'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

test('schema request reports invalid responses', async () => {
  const answers: {[subject: string]: string} = {
    text: 'hello',
    untyped: '{}',
    unknown: '{"type":"io.nats.nope"}',
  }

  for (const [subject, answer] of Object.entries(answers)) {
    client.nc.subscribe(subject, {callback: (_, message) => void message.respond(answer)})
  }

  await nats.fails('schema request text', 1, 'the response is not JSON')
  await nats.fails('schema request untyped', 1, 'choose the schema with --schema')
  const {stdout} = await nats.fails(
    'schema request unknown',
    1,
    'the response is not valid: 1 fault',
  )
  expect(stdout).toContain('unknown schema type io.nats.nope')
  await nats.fails('schema request nobody x', 7, 'No responders')
})

testRefusals('schema', [
  ['search (', 'PATTERN: "(" is not a regular expression'],
  ['info', "'schema' not provided"],
  ['validate stream_action', "'file' not provided"],
  ['validate stream_action nofile.json', '"nofile.json": there is no such file'],
  ['request "a b"', 'contains whitespace'],
])
