import {beforeAll, expect, test} from 'vitest'
import {startServer, type TestServer} from '#support/servers/server.ts'

const long = 'x'.repeat(100_000)
let server: TestServer

beforeAll(async () => {
  server = await startServer({jetstream: true})
  await server.nats('stream add S --subjects s --defaults')
})

test.each([
  'stream info LONG',
  'stream add LONG --subjects q --defaults',
  'stream add Q --subjects LONG --defaults',
  'stream add Q --mirror LONG --defaults',
  'stream copy S LONG',
  'stream purge S --force --subject LONG',
  'stream backup LONG folder',
  'consumer add S LONG --pull --defaults',
  'consumer add S C --filter LONG --pull --defaults',
  'consumer add S C --target LONG --defaults',
  'consumer add S C --target t --deliver-group LONG --defaults',
  'consumer info S LONG',
  'consumer next S LONG',
  'pub LONG body',
  'pub x body --reply LONG',
  'request LONG body',
  'reply LONG body',
  'reply x body --queue LONG',
  'sub LONG',
  'sub x --queue LONG',
  'sub --stream LONG',
  'sub --stream S --durable LONG',
  'context add LONG',
  'rtt --context LONG',
  'rtt --connection-name LONG',
  'rtt --inbox-prefix LONG',
  'stream ls --js-domain LONG',
  'stream ls --js-api-prefix LONG',
  'service info LONG',
  'service stats x LONG',
  'service serve LONG',
])('a name of 100 kB is refused in one line: %s', async (command) => {
  const words = command.split(' ').map((word) => (word === 'LONG' ? long : word))
  const {stdout, stderr, code} = await server.nats(words)
  expect({stdout: stdout.slice(0, 200), code}).toEqual({stdout: '', code: 2})
  for (const line of stderr.split('\n')) expect(line.length).toBeLessThan(300)
  expect(stderr).toMatch(/error: .*x{40}/)
})
