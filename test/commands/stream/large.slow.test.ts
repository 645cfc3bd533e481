import {connect} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const connection = await connect({servers: url})
const api = new JetStreamApi(await connectAsCommand(url), {timeout: 20_000})

/**
 * Stores an empty message on each subject. It waits for the acknowledgment of every 2000th message,
 * because the server drops messages when too many are waiting to be stored.
 */
async function store(subjects: string[]): Promise<void> {
  for (const [i, subject] of subjects.entries()) {
    if (i % 2000 === 1999 || i === subjects.length - 1) {
      await connection.request(subject, '', {timeout: 10_000})
    } else {
      connection.publish(subject)
    }
  }
}

test('ls lists 1,100 streams, with a timeout that is shorter than the whole list takes', async () => {
  const names = Array.from({length: 1100}, (_, i) => `S${String(i).padStart(4, '0')}`)
  const create = (name: string) =>
    api.request(`STREAM.CREATE.${name}`, {name, subjects: [name], storage: 'memory'})
  for (let i = 0; i < names.length; i += 100) await Promise.all(names.slice(i, i + 100).map(create))
  expect(await nats.json('stream ls --timeout 2s')).toEqual(names)

  const {stdout} = await nats('stream ls --timeout 2s')
  expect([...stdout.matchAll(/^(S\d{4}) /gm)].map(([, name]) => name)).toEqual(names)
  await Promise.all(names.map((name) => api.request(`STREAM.DELETE.${name}`)))
})

test('subjects counts 130,500 subjects', async () => {
  const count = 130_500
  await api.request('STREAM.CREATE.MANY', {name: 'MANY', subjects: ['many.*'], storage: 'memory'})
  await store(Array.from({length: count}, (_, i) => `many.${i}`))
  expect((await streamInfo(api, 'MANY')).state.messages).toBe(count)

  const {stdout} = await nats('stream subjects MANY --names')
  expect(new Set(stdout.trim().split('\n')).size).toBe(count)
  const table = await nats('stream subjects MANY')
  expect(table.stdout).toContain('130,500 Subjects in stream MANY')
  expect(table.stdout.match(/many\.\d+/g)).toHaveLength(count)
  await api.request('STREAM.DELETE.MANY')
})

test('gaps reads the whole stream if it has many gaps, after asking for confirmation', async () => {
  const config = {name: 'HOLES', subjects: ['a', 'b'], storage: 'memory'}
  await api.request('STREAM.CREATE.HOLES', config)
  const pairs = 100_002
  await store(Array.from({length: 2 * pairs}, (_, i) => (i % 2 === 0 ? 'a' : 'b')))
  expect((await streamInfo(api, 'HOLES')).state.last_seq).toBe(2 * pairs)
  // Only the last message on `b` is kept, so that every second sequence is missing.
  await api.request('STREAM.PURGE.HOLES', {filter: 'b', keep: 1})
  expect((await streamInfo(api, 'HOLES')).state.num_deleted).toBe(pairs - 1)

  await nats.fails('stream gaps HOLES', 2, 'Really read all of Stream HOLES?"')
  const {stdout, stderr, code} = await nats('stream gaps HOLES --force --json')
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  const gaps: [number, number][] = JSON.parse(stdout)
  expect(gaps).toHaveLength(pairs - 1)
  expect(gaps.every(([first, last], i) => first === last && first === 2 * i + 2)).toBe(true)
  expect((await api.list('CONSUMER.NAMES.HOLES', 'consumers')).items).toEqual([])

  const shown = await nats.shownInTerminal('stream gaps HOLES -f')
  expect(shown.stdout).toContain('100,001 gaps found in Stream HOLES')
  await api.request('STREAM.DELETE.HOLES')
})

test('consumer ls lists 2,000 consumers', async () => {
  await api.request('STREAM.CREATE.USED', {
    name: 'USED',
    subjects: ['used'],
    storage: 'memory',
    max_consumers: 3000,
  })

  const names = Array.from({length: 2000}, (_, i) => `C${String(i).padStart(4, '0')}`)
  const create = (name: string) =>
    api.request(`CONSUMER.CREATE.USED.${name}`, {
      stream_name: 'USED',
      config: {name, durable_name: name, ack_policy: 'explicit', mem_storage: true},
    })
  for (let i = 0; i < names.length; i += 100) await Promise.all(names.slice(i, i + 100).map(create))
  expect((await nats('consumer ls USED -n')).stdout).toBe(`${names.join('\n')}\n`)
  expect((await nats('consumer ls USED')).stdout.match(/C\d{4}/g)).toEqual(names)
})
