// The official libraries leave consumers to expire, which is no problem.
import {AckPolicy, jetstream, jetstreamManager} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {Objm} from '@nats-io/obj'
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const TTL_MS = 30 * 60_000

const server = await startServer({jetstream: true, config: ACCOUNTS})
const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
const {nc, createStream, storeNumbers} = await connectTo(urlOf('app'))
const manager = await jetstreamManager(nc)

async function useBucket(name: string, ttl: number) {
  const bucket = await new Kvm(nc).create(name, {ttl, history: 5})
  await bucket.put('first', 'x')
  for await (const key of await bucket.keys()) await bucket.get(key)
  for await (const entry of await bucket.history()) expect(entry.key).toBe('first')
  const watch = await bucket.watch()
  watch.stop()
  await bucket.put('second', 'x')
}

async function useObjects() {
  const store = await new Objm(nc).create('FILES', {ttl: TTL_MS * 1e6})
  await store.putBlob({name: 'first'}, Buffer.from('x'))
  await store.list()
  await store.getBlob('first')
  await store.putBlob({name: 'second'}, Buffer.from('x'))
}

async function useStream() {
  await createStream('JOBS', {max_age: TTL_MS * 1e6})
  await storeNumbers('jobs.a', 2)
  await manager.consumers.add('JOBS', {durable_name: 'W', ack_policy: AckPolicy.Explicit})
  const consumer = await jetstream(nc).consumers.get('JOBS', 'W')
  for await (const message of await consumer.fetch({max_messages: 1})) await message.ackAck()
  for await (const message of await consumer.consume()) {
    await message.ackAck()
    break
  }
}

async function listCritical(line: string, user: string): Promise<string[]> {
  const {stdout} = await server.nats(`${line} --json --server ${urlOf(user)}`)
  const findings: {severity: string; object: string}[] = JSON.parse(stdout).findings
  return findings.filter(({severity}) => severity === 'critical').map(({object}) => object)
}

test('their ordinary use causes no critical finding, but a durable consumer without a client does', async () => {
  await useBucket('CARTS', TTL_MS)
  await useBucket('EXPIRING', 5000)
  await useObjects()
  await useStream()

  // When this consumer is old enough to be reported, so are the others.
  const forgotten = {
    durable_name: 'FORGOTTEN',
    deliver_subject: 'nobody',
    ack_policy: AckPolicy.None,
  }
  await manager.consumers.add('KV_CARTS', forgotten)
  await expect
    .poll(() => listCritical('lint', 'app'), {interval: 3000, timeout: 120_000})
    .toContain('KV_CARTS > FORGOTTEN')

  const only = [expect.stringContaining('FORGOTTEN')]
  expect(await listCritical('lint', 'app')).toEqual(only)
  expect(await listCritical('server doctor', 'sys')).toEqual(only)
})
