import {beforeAll, expect, test} from 'vitest'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'
import {readErrorCodes} from '#topics/errors/table.ts'

// Scripts written for the Go client search its output for these texts. The text around them may
// differ.

const {nats} = await startServer({jetstream: true})
const home = temporaryFolder()

beforeAll(async () => {
  const prepared = await nats.each(
    [
      'stream add ORDERS --subjects orders.* --max-msg-size 100 --defaults',
      'consumer add ORDERS WORKER --pull --defaults',
      'kv add CONFIG --ttl 1h',
      'kv put CONFIG key value',
      'object add FILES',
      'context add saved',
      'auth operator add ACME',
    ],
    {home},
  )
  expect(prepared.map(({code}) => code)).toEqual(prepared.map(() => 0))
})

test.each([
  // Similar names exist, so these errors also contain a suggestion.
  ['stream info ORDER', 'stream not found (10059)'],
  ['stream rm ORDER --force', 'stream not found (10059)'],
  ['consumer info ORDERS WORKERS', 'consumer not found (10014)'],
  ['consumer next ORDERS WORKERS', 'consumer not found (10014)'],
  ['consumer rm ORDERS WORKERS --force', 'consumer not found (10014)'],
  ['consumer info ORDER WORKER', 'stream not found (10059)'],

  [
    'stream add OTHER --subjects orders.new --defaults',
    'subjects overlap with an existing stream (10065)',
  ],
  [
    'stream add ORDERS --subjects other --defaults',
    'stream name already in use with a different configuration (10058)',
  ],
  [
    'stream add R3 --subjects r3 --replicas 3 --defaults',
    'replicas > 1 not supported in non-clustered mode (10074)',
  ],
  ['stream get ORDERS 99', 'no message found (10037)'],
  ['consumer next ORDERS WORKER --timeout 1s', 'no message received'],
  ['consumer next ORDERS WORKER --timeout 1s', 'timeout'],

  ['kv get CONFIGS key', 'bucket not found'],
  ['kv get CONFIG keys', 'key not found'],
  ['kv create CONFIG key value', 'key exists'],
  ['kv create CONFIG key value', 'wrong last sequence: 1'],
  ['kv update CONFIG key value 9', 'wrong last sequence: 1'],
  ['kv add CONFIG --ttl 2h', 'bucket name already in use'],
  ['object get FILE name', 'bucket not found'],
  ['object get FILES name', 'object not found'],

  [
    'publish orders.new text --jetstream --header Nats-Expected-Last-Sequence:9',
    'wrong last sequence: 0',
  ],
  ['publish nobody text --jetstream', 'no response from stream'],
  [
    ['publish', 'orders.new', 'x'.repeat(200), '--jetstream'],
    'message size exceeds maximum allowed (10054)',
  ],
  [['publish', 'large', '{{ Random 2000000 2000000 }}'], 'maximum payload exceeded'],
  ['request nobody text', 'No responders are available'],
  ['service info nobody', 'no service instances found'],

  ['context info nobody', 'context not found'],
  ['context copy saved saved', 'already exist'],
  ['auth operator add ACME', 'already exist'],
  [`publish subject text -s ${NOWHERE}`, 'no servers available for connection'],
])('%s fails with "%s"', async (command, text) => {
  const {stdout, stderr, code} = await nats(command, {home})
  expect(stdout + stderr).toContain(text)
  expect(code).not.toBe(0)
})

test.each([
  ['publish orders.new hello', 'Published 5 bytes to "orders.new"'],
  ['publish orders.new hello --jetstream', 'Stored in Stream: ORDERS Sequence: 2'],
  ['request orders.new hello', 'Sending request on "orders.new"'],
  ['request orders.new hello', 'Received with rtt'],
  ['subscribe orders.new --stream ORDERS --last --count 1', 'Subscribing to subject orders.new'],
  ['stream add NEW --subjects new --defaults', 'Stream NEW was created'],
  ['stream edit NEW --subjects newer --force', 'Stream NEW was updated'],
  ['stream purge ORDERS --force', 'Purged 4 messages from ORDERS'],
])('%s reports "%s"', async (command, text) => {
  const {stdout, stderr} = await nats(command)
  expect(stdout + stderr).toContain(text)
})

test('errors of the JetStream API contain the description and number of the server', () => {
  const changed = readErrorCodes().filter((error) => {
    const {message} = new ApiError({...error, err_code: error.error_code})
    return !message.startsWith(`${error.description} (${error.error_code})`)
  })
  expect(changed).toEqual([])
})
