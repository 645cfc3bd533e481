import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const config = `authorization {users: [
  {user: all, password: p}
  {user: few, password: p, permissions: {publish: {deny: "$JS.API.STREAM.INFO.US"}}}
]}
no_auth_user: all`
const {nats} = await startServer({jetstream: true, config})

const fill = (name: string) => [
  `stream add ${name} --subjects ${name} --defaults`,
  `pub ${name} x --count 10 --jetstream`,
]
const STREAMS = ['EU', 'US', 'WHOLE', 'USED', 'LATER'].flatMap(fill)
STREAMS.push('stream rmm USED 1 -f')
await nats.each(STREAMS)
for (const name of ['A', 'B', 'C']) {
  await nats.each([`kv add ${name} --history 5`, `kv put ${name} ${name} 1`])
}
await nats.each(['kv put C C 2', 'stream add EMPTY --subjects EMPTY --defaults'])

const source = (fields: object) => `--source '${JSON.stringify({name: 'US', ...fields})}'`
const PAST = source({opt_start_time: '2020-01-01T00:00:00Z'})
const ADD = 'stream add NEW --defaults'

async function findSkipped(line: string, stdin?: string) {
  const {stderr, code} = await nats(`${line} --dry-run`, {stdin})
  expect(code).toBe(10)
  return /may skip the existing messages of (.*?);/.exec(stderr)?.[1]
}

test.each([
  ['stream edit USED --source US', 'US'],
  ['stream edit USED --source US --source EMPTY', 'US'],
  ['stream edit WHOLE --source US --max-msgs 5', 'US'],
  [`stream edit WHOLE ${PAST}`, 'US'],
  [`${ADD} --source EU ${PAST}`, 'US'],
  [`${ADD} --source EU --source US --max-msgs 5`, 'EU, US'],
  [`${ADD} --source EU --source US --max-bytes 200`, 'EU, US'],
  [`${ADD} --source EU --source US --first-sequence 100`, 'EU, US'],
  ['kv add NEW --source A --source C', 'KV_A, KV_C'],
  ['kv edit C --source A --history 1', 'KV_A'],
])('%s warns of %s', async (line, names) => {
  expect(await findSkipped(line)).toBe(names)
})

test.each([
  'stream edit USED --source EMPTY',
  'stream edit USED --source MISSING',
  'stream edit USED --source LATER',
  `stream edit USED ${source({opt_start_seq: 1})}`,
  `stream edit USED ${source({opt_start_time: '2100-01-01T00:00:00Z'})}`,
  'stream edit WHOLE --source US',
  `stream edit EMPTY ${PAST}`,
  `${ADD} --source EU --source US --max-age 1d --max-msgs 20`,
  `${ADD} --source US --max-msgs 5`,
  `${ADD} --source US --source EMPTY --max-msgs 5`,
  `${ADD} ${PAST}`,
  'kv add NEW --source A --source B',
  'kv add NEW --source A --source C --history 5',
])('%s is silent', async (line) => {
  expect(await findSkipped(line)).toBeUndefined()
})

test('apply warns of updates and creations', async () => {
  expect(await findSkipped('apply -f -', 'streams: [{name: USED, sources: [US]}]')).toBe('US')
  expect(await findSkipped('apply -f -', 'buckets: [{name: N, sources: [A, C]}]')).toBe(
    'KV_A, KV_C',
  )
})

test('a user who may not read the origin is warned once, and the source is sent as given', async () => {
  await nats.each([...fill('OWN'), 'stream rmm OWN 1 -f'])
  await nats.fails('stream edit OWN --source US -f --user few --password p', 0, 'may skip')
  expect((await nats.json('stream info OWN')).config.sources).toEqual([{name: 'US'}])
  expect(await findSkipped('stream edit OWN --description new')).toBeUndefined()
})

test('server 2.9 skips nothing', async () => {
  const old = await startServer({jetstream: true, version: '2.9'})
  await old.nats.each(STREAMS)
  expect((await old.nats('stream edit USED --source US -f')).stderr).not.toContain('may skip')
  await expect.poll(() => old.nats.json('stream info USED')).toMatchObject({state: {messages: 19}})
})
