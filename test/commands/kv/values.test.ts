import {Kvm} from '@nats-io/kv'
import type {MsgHdrs} from '@nats-io/nats-core'
import {beforeAll, expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let client: Client
let kvm: Kvm

beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  kvm = new Kvm(client.nc)
})
const nats = program.on(() => server.url)

let buckets = 0
/** Creates a bucket with nats.js. */
const createBucket = async (history = 1, more = {}) => {
  const name = `B${++buckets}`
  return {name, kv: await kvm.create(name, {history, ...more})}
}

test('values cannot control a terminal', async () => {
  const {name} = await createBucket()
  await nats(`kv put ${name} key`, {stdin: 'a\u001b]0;title\u0007b\u202e'})
  for (const command of ['get', 'history']) {
    const {stdout} = await nats.shownInTerminal(`kv ${command} ${name} key`)
    expect(stdout).toContain('a␛]0;title␇b\\u202e')
    expect(stdout).not.toContain('\u001b]0;title')
  }
})

testRefusals('kv put', [
  [['B', 'a b', 'v'], '"a b" is not a valid key'],
  [['B', 'a..b', 'v'], '"a..b" is not a valid key'],
  [['B', '.a', 'v'], 'is not a valid key'],
  [['B', 'a.*', 'v'], 'is not a valid key'],
  [['B', '', 'v'], 'the argument KEY is empty'],
  [['B'], "required argument 'key' not provided"],
])
testRefusals('kv get', [
  [['B', 'a b'], 'key "a b" contains whitespace'],
  [['B', 'a..b'], 'has an empty token'],
  [['B', 'k', '--revision', 'x'], '--revision: "x" is not a sequence'],
  [['B', 'a.*', '--raw'], '--raw needs a single key'],
  [['B', 'a.*', '--revision', '1'], '--revision needs a single key'],
])
testRefusals('kv ls', [
  ['"bad name"', 'is not a valid bucket name'],
  ['B "a b"', 'contains whitespace'],
  ['B a..b', 'has an empty token'],
  ['B ">.a"', 'has > before its end'],
])
testRefusals('kv update', [[['B', 'k', 'v', 'x'], 'revision: "x" is not a sequence']])
testRefusals('kv compact', [[[], 'bucket']])
testRefusals('kv purge', [
  [['B', 'a.>', '--ttl', '5s', '--force'], '--ttl cannot be used with wildcards'],
])

test('kv create succeeds once after each deletion', async () => {
  const {name, kv} = await createBucket(64)
  await kv.put('life', '0')
  let wins = 0
  const creators = Array.from({length: 8}, async (_, i) => {
    const {code, stderr} = await nats(`kv create ${name} life ${i}`)
    if (code === 0) {
      wins++
    } else {
      expect({code, stderr}).toEqual({
        code: 8,
        stderr: expect.stringContaining(`key exists: ${name} > life is at`),
      })
    }
  })

  const deleters = Array.from({length: 3}, () => kv.delete('life'))
  await Promise.all([...creators, ...deleters])
  const entries = (await nats(`kv history ${name} life --json`)).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(entries.filter(({operation}) => operation === 'PUT')).toHaveLength(wins + 1)

  for (const [i, {operation}] of entries.entries()) {
    if (operation === 'PUT' && i > 0) expect(entries[i - 1].operation).toBe('DELETE')
  }
})

test('kv create retries if the leader refuses it because another write is being replicated', async () => {
  // Simulates a leader that is replicating another write: it refuses new ones, but still returns
  // the previous entry.
  const marker = {subject: '$KV.R.k', seq: 3, time: new Date().toISOString()}
  const hdrs = Buffer.from('NATS/1.0\r\nKV-Operation: DEL\r\n\r\n').toString('base64')
  const expected: string[] = []
  const answers: Record<string, (headers?: MsgHdrs) => object> = {
    'STREAM.INFO.KV_R': () => ({config: {name: 'KV_R'}}),
    'STREAM.MSG.GET.KV_R': () => ({message: {...marker, hdrs}}),
    '$KV.R.k': (headers) => {
      expected.push(headers!.get('Nats-Expected-Last-Subject-Sequence'))
      return expected.slice(-2).join() === '3,3'
        ? {stream: 'KV_R', seq: 5}
        : {error: {code: 400, err_code: 10164, description: 'wrong last sequence'}}
    },
  }
  client.nc.subscribe('RACE.>', {
    callback: (_, msg) =>
      void msg.respond(JSON.stringify(answers[msg.subject.slice(5)]!(msg.headers))),
  })
  expect(await nats.json('kv create R k v --js-api-prefix RACE')).toMatchObject({revision: 5})
  expect(expected).toEqual(['0', '3', '3'])

  await nats.fails(
    'kv update R k v 2 --js-api-prefix RACE',
    8,
    'wrong revision: R > k is at revision 3, not at 2',
  )
})

test('one of 8 clients that update the same revision succeeds', async () => {
  const {name, kv} = await createBucket(5)
  const revision = await kv.put('u', '0')
  const codes = await Promise.all(
    Array.from(
      {length: 8},
      async (_, i) => (await nats(`kv update ${name} u ${i} ${revision}`)).code,
    ),
  )
  expect(codes.sort()).toEqual([0, ...Array.from({length: 7}, () => 8)])
})

test('kv purge asks in a terminal', async () => {
  const {name, kv} = await createBucket()
  await kv.put('k', 'v')
  await nats.fails(`kv purge ${name} k`, 2, `Purge key ${name} > k?"`)
  const asked = nats.inTerminal(`kv purge ${name} k`)
  await asked.waitFor('stdout', /Purge key B\d+ > k\?/)
  asked.write('n\r')
  expect((await asked.done).code).toBe(1)
  expect((await kv.get('k'))?.string()).toBe('v')
})

test('kv put reads a value from the terminal, and can be interrupted', async () => {
  const {name, kv} = await createBucket()
  const putting = nats.inTerminal(`kv put ${name} k`)
  await putting.waitFor('stdout', /Reading the value from stdin: press Ctrl-D to finish/)
  putting.write('typed\n\u0004')
  expect((await putting.done).code).toBe(0)
  expect((await kv.get('k'))?.string()).toBe('typed\n')

  const other = nats.inTerminal(`kv put ${name} other`)
  await other.waitFor('stdout', /press Ctrl-D to finish/)
  other.write('\u0003')
  expect((await other.done).code).toBe(130)
})

test('at 80 columns, kv ls omits the time before it cuts a value', async () => {
  const {name, kv} = await createBucket()
  await kv.put('service.checkout.database', 'postgres://db.example/shop')
  const list = (cols: number) => nats.shownInTerminal(`kv ls ${name} -v --display-value`, {cols})

  const narrow = await list(80)
  expect(narrow.stdout).toContain('postgres://db.example/shop')
  expect(narrow.stdout).not.toContain('Created')
  expect((await list(120)).stdout).toMatch(/Created.*postgres:\/\/db\.example\/shop/s)
})
