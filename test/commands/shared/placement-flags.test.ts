// Each command that places a stream asks the server for what its flags say. One server is enough to
// see the request, although it refuses replicas.

import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await nats.each(['stream add OLD --subjects old --defaults', 'kv add OLD', 'object add OLD'])

/** The configuration that a command sends to the server. */
async function requestedBy(line: string) {
  const {messages} = await client.listen('$JS.API.STREAM.*.*')
  const {stderr} = await nats(line)
  await client.nc.flush()
  const request = messages.find(({subject}) => /\.(CREATE|UPDATE)\./.test(subject))
  expect(request, stderr).toBeDefined()
  return request!.json()
}

test.each([
  'stream add NEW --subjects new --defaults',
  'stream copy OLD NEW --subjects new',
  'stream edit OLD -f',
  'kv add NEW',
  'kv edit OLD',
  'object add NEW',
  'object edit OLD',
  'bench js pub sync new --create',
  'bench js pub async new --create',
  'bench js pub atomic new --create',
  'bench js pub fast new --create',
  'bench js pubsub new --create',
  'bench kv put',
  'bench object put',
])('%s --replicas', async (line) => {
  expect(await requestedBy(`${line} --replicas 3`)).toMatchObject({num_replicas: 3})
})

test.each([
  'stream add ADDED --subjects added --defaults --tag ssd',
  'stream copy OLD COPIED --subjects copied --tag ssd',
  'stream edit OLD -f --tag ssd',
  'kv add ADDED --tags ssd',
  'kv edit OLD --tags ssd',
  'object add ADDED --tags ssd',
  'object edit OLD --tags ssd',
])('%s --cluster', async (line) => {
  expect(await requestedBy(`${line} --cluster east`)).toMatchObject({
    placement: {cluster: 'east', tags: ['ssd']},
  })
})
