import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

/** More than the 100,000 subjects of one response. */
const SUBJECTS = 101_000

const {url, nats} = await startServer({jetstream: true, config: 'max_payload: 64MB'})
const client = await connectTo(url)
await nats('kv add KEYS --history 2 --storage memory')
const messages = Array.from({length: SUBJECTS}, (_, i) => ({subject: `$KV.KEYS.a.${i}`, body: 'x'}))
await client.store([...messages, ...messages, {subject: '$KV.KEYS.other'}], 5000)

test.each([
  ["stream purge KV_KEYS --subject '$KV.KEYS.a.>' --dry-run", '202,000 messages'],
  ['stream edit KV_KEYS --max-msgs-per-subject 1 --dry-run', '101,000 messages'],
  ['stream subjects KV_KEYS', '101,001 Subjects'],
])('%s counts all pages of subjects', async (line, expected) => {
  const {stdout, stderr} = await nats(line)
  expect(stderr + stdout.slice(0, 1000)).toContain(expected)
})
