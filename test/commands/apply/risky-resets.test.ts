import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

let count = 0
/** Applies a stream with `removed`, and returns a function that applies it without. */
async function prepare(kind: 'stream' | 'consumer', kept: object, removed: object) {
  const name = `S${++count}`
  const apply = (fields: object, flags = '') => {
    const own = kind === 'stream' ? fields : {consumers: [{name: 'C', ...fields}]}
    const stdin = JSON.stringify({streams: [{name, subjects: [name], ...own}]})
    return nats(`apply -f - --set s --yes ${flags}`, {stdin})
  }
  expect(await apply({...kept, ...removed})).toMatchObject({code: 0})
  return {name, reset: (flags = '') => apply(kept, flags)}
}

test.each([
  ['stream', {}, {discard: 'new'}],
  ['stream', {discard: 'new', max_msgs_per_subject: 1}, {discard_new_per_subject: true}],
  ['stream', {}, {subject_transform: {src: '>', dest: 'moved.>'}}],
  ['stream', {}, {republish: {src: '>', dest: 'live.>'}}],
  ['stream', {}, {retention: 'interest'}],
  ['stream', {}, {no_ack: true}],
  ['stream', {}, {duplicate_window: '1s'}],
  ['consumer', {max_deliver: 3}, {ack_wait: '1h'}],
  ['consumer', {ack_policy: 'all'}, {max_ack_pending: 1}],
] as const)('a %s with %j loses %j only with --allow-delete', async (kind, kept, removed) => {
  const {name, reset} = await prepare(kind, kept, removed)
  const refused = await reset()
  expect(refused.stdout).toContain(`the files no longer set ${Object.keys(removed)}`)
  expect(refused.code).toBe(2)
  expect(await reset(`--allow-delete ${name}`)).toMatchObject({code: 0})
  expect((await reset()).stdout).toBe('No changes\n')
})

test.each([
  ['stream', {}, {max_age: '1h', max_msgs: 5, max_msgs_per_subject: 2, compression: 's2'}],
  ['stream', {}, {discard: 'old', max_bytes: 1000}],
  ['consumer', {}, {ack_wait: '1h', max_ack_pending: 1, max_deliver: 3}],
] as const)('a %s with %j loses %j with only --yes', async (kind, kept, removed) => {
  const {reset} = await prepare(kind, kept, removed)
  expect(await reset()).toMatchObject({code: 0, stdout: expect.stringContaining('Updated')})
})

test('a full work queue keeps its jobs if the file with its discard policy is forgotten', async () => {
  const queue = {retention: 'workqueue', max_msgs: 10, prevent_delete: true}
  const {name, reset} = await prepare('stream', queue, {discard: 'new'})
  await client.storeNumbers(name, 10)
  expect((await reset()).code).toBe(2)
  await client.storeNumbers(name, 5)
  expect((await client.api(`STREAM.INFO.${name}`)).state).toMatchObject({
    first_seq: 1,
    messages: 10,
  })
})

test('a plan does not list the consumers of an interest stream for each changed filter', async () => {
  const file = (last: string) => {
    const consumers = Array.from({length: 30}, (_, i) => ({
      name: `C${i}`,
      filter_subject: `events.${i}.${last}`,
    }))
    const stream = {name: 'EVENTS', subjects: 'events.>', retention: 'interest', storage: 'memory'}
    return {stdin: JSON.stringify({streams: [{...stream, consumers}]})}
  }
  await nats('apply -f - --yes', file('paid'))
  await client.storeNumbers('events.1.paid', 1)
  const {stderr, code} = await nats('diff -f - --trace', file('*'))
  expect([code, stderr.match(/>>> .*CONSUMER\.LIST/g)?.length]).toEqual([10, 2])
})
