// Changes after which a server deletes messages later, or from another stream.

import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

const readInfo = (stream: string) => client.api(`STREAM.INFO.${stream}`)

/** The warnings of a dry run that would change something. */
async function warningsOf(line: string): Promise<string> {
  const {stderr, code} = await nats(`${line} --dry-run`)
  expect(code, line).toBe(10)
  return stderr
}

test('a wider filter skips the waiting jobs of a work queue', async () => {
  await client.createStream('W', {retention: 'workqueue'})
  await nats('consumer add W C --pull --filter w.a --defaults')
  await client.storeNumbers('w.b', 5)
  await client.storeNumbers('w.a', 1)
  await nats('consumer next W C')

  expect(await warningsOf('consumer edit W C --filter w.>')).toMatch(/skips.*at most 5\n/)
  expect(await warningsOf('consumer edit W C --filter w.a --filter w.c')).not.toContain('WARNING')
})

test('so does `consumer add` if it replaces the filter with none', async () => {
  await client.createStream('Q', {retention: 'workqueue'})
  await nats('consumer add Q C --pull --filter q.a --defaults')
  await client.storeNumbers('q.b', 5)
  await client.storeNumbers('q.a', 1)
  await nats('consumer next Q C')

  expect(await warningsOf('consumer add Q C --pull --defaults')).toMatch(/skips.*at most 5\n/)
})

test('allow_msg_ttl deletes copies that have a TTL', async () => {
  await client.createStream('O', {allow_msg_ttl: true})
  await client.createStream('ARCHIVE', {sources: [{name: 'O'}]})
  await client.store(
    ['1h', 'never', '1h'].map((ttl) => ({subject: 'o.a', headers: {'Nats-TTL': ttl}})),
  )
  await until(async () => (await readInfo('ARCHIVE')).state.messages === 3)

  expect(await warningsOf('stream edit ARCHIVE --allow-msg-ttl')).toContain('at most 2')
})

test('--no-ack is refused if the ack policy none would delete the messages', async () => {
  await client.createStream('N', {retention: 'interest'})
  await nats('consumer add N C --pull --ack none --defaults')
  await client.storeNumbers('n.a', 3)

  for (const line of [
    'consumer next N C',
    'consumer sub N C',
    'sub --stream N --durable C --count 1',
  ]) {
    await nats.fails(`${line} --no-ack`, 2, 'deletes delivered messages')
  }
  expect((await readInfo('N')).state.messages).toBe(3)

  const env = {NATS_COMPAT: 'go'}
  await nats.fails('consumer next N C --no-ack', 0, 'deletes delivered messages', {env})
  expect(await nats('consumer next N C')).toMatchObject({code: 0})

  await client.createStream('KEPT')
  await nats('consumer add KEPT C --pull --ack none --defaults')
  await client.storeNumbers('kept.a', 1)
  expect(await nats('consumer next KEPT C --no-ack')).toMatchObject({code: 0})
})

test('a reset beyond the end skips new messages', async () => {
  await client.createStream('R')
  await nats('consumer add R C --pull --defaults')
  await client.storeNumbers('r.a', 5)

  expect(await warningsOf('consumer reset R C --sequence 6')).toBe('')
  expect(await warningsOf('consumer reset R C --sequence 500')).toContain('skip 494 new messages')
})

test('duplicates do not count as stored', async () => {
  await client.createStream('D')
  const line = 'pub -J d.a x -H Nats-Msg-Id:{{Count}} --count'
  await nats(`${line} 25`)

  const {stderr, code} = await nats(`${line} 30`)
  expect(code).toBe(0)
  expect(stderr).toMatch(/WARNING: 25 duplicates not stored.*Stored 5 messages/s)
})
