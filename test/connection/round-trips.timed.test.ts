import {expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {startCountingProxy} from '#support/proxies/round-trips.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
for (const line of [
  'stream add ORDERS --subjects orders --defaults',
  'consumer add ORDERS DISPATCH --pull --defaults',
  'pub orders first --jetstream',
  'kv add OLD',
  'object add OLD',
  'kv add CONFIG',
  'kv put CONFIG theme dark',
]) {
  expect((await server.nats(line)).code).toBe(0)
}

/** Runs a command, and counts how often it sends something after an answer of the server. */
async function roundTrips(
  line: string,
  run: typeof server.nats.shownInTerminal = server.nats,
): Promise<number> {
  let count = 0
  let isAnswered = false
  const {url} = await startProxy(server, (client, upstream) => {
    client.on('data', (data) => {
      if (isAnswered) count++
      isAnswered = false
      upstream.write(data)
    })
    upstream.on('data', (data) => {
      isAnswered = true
      client.write(data)
    })
  })
  expect((await run(line, {env: {NATS_URL: url}})).code).toBe(0)
  return count
}

// With a distant server, each round trip takes a tenth of a second. The first one is the login.
test.each([
  ['pub news hello', 2],
  ['stream info ORDERS', 2],
  ['stream ls', 2],
  ['kv get CONFIG theme', 2],
  ['kv put CONFIG theme light', 3],
  ['kv history CONFIG theme', 4],
  ['consumer add ORDERS NEW --pull --defaults', 2],
])('%s needs %i round trips', async (line, expected) => {
  expect(await roundTrips(line)).toBe(expected)
})

test.each([
  ['sub --stream ORDERS --all --count 1', 4],
  ['consumer edit ORDERS DISPATCH --description new --force', 3],
  ['consumer edit ORDERS DISPATCH --filter orders --force', 3],
  ['kv del OLD --force', 3],
  ['object del OLD --force', 3],
])('%s sends requests together, and needs %i round trips', async (line, expected) => {
  const {url, requests} = await startCountingProxy(server)
  expect((await server.nats(line, {env: {NATS_URL: url}})).code).toBe(0)
  expect(requests).toHaveLength(expected)
})

// In a terminal, commands offer a list if a stream or consumer does not exist. This must not add
// round trips otherwise.
test.each([
  ['stream info ORDERS', 2],
  ['stream gaps ORDERS', 2],
  ['consumer info ORDERS DISPATCH', 2],
])('%s needs %i round trips in a terminal', async (line, expected) => {
  expect(await roundTrips(line, server.nats.shownInTerminal)).toBe(expected)
})
