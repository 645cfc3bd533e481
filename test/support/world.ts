import {chmodSync, copyFileSync, mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {AckPolicy, jetstreamManager} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {Objm} from '@nats-io/obj'
import type {ServiceHandler} from '@nats-io/services'
import {headers, type NatsConnection} from '@nats-io/transport-node'
import {createResult, createRun} from './bench-results.ts'
import {connectTo} from './client.ts'
import {offer} from './services.ts'

/** Writes the files and contexts that examples in help use into a HOME. */
export function writeExampleFiles(home: string, url: string): void {
  const files: Record<string, string> = {
    'app.log': 'one\ntwo\n',
    'report.pdf': '%PDF-1.7\n',
    'site/index.html': '<p>hello</p>\n',
    'site/css/main.css': 'p {color: red}\n',
    'config.ndjson': '{"key":"app.theme","value":"dark"}\n',
    'order.json': '{"id": 17}\n',
    'orders.json': JSON.stringify({config: {...STREAM, max_msgs: 1_000_000}}),
    'before.json': JSON.stringify(
      createResult(
        'pub',
        [1000, 1010, 1020].map((messages) => createRun([{messages}])),
      ),
    ),
    'after.json': JSON.stringify(
      createResult(
        'pub',
        [1100, 1110, 1120].map((messages) => createRun([{messages}])),
      ),
    ),
    'nats.yaml': 'streams: [{name: ORDERS, subjects: [orders.>]}]\n',
    'nats/orders.yaml': 'streams: [{name: ORDERS, subjects: [orders.>]}]\n',
    'commands.txt': 'stream ls\nrtt\n',
    'base.yaml': 'streams: [{name: BASE}]\n',
    'prod.yaml': 'streams: [{name: BASE, max_age: 1d}]\n',
    'prod.creds': '-----BEGIN NATS USER JWT-----\nx\n------END NATS USER JWT------\n',
    'server.conf': 'max_payload: 1MB\n',
    'stream.json': JSON.stringify(STREAM),
    'errors.json': JSON.stringify([ERROR]),
    'hello.sh': '#!/bin/sh\necho "hello $*"\n',
    '.config/nats/plugins/old.json': '{"command": "true"}',
    'integration.sh': '#!/bin/sh\ntest -n "$NATS_URL"\n',
    'plan.yaml': 'stages: [{name: publish, jobs: [{kind: pub, subject: bench.orders, msgs: 1000}]}]\n',
    'checks.yaml': 'checks: [{name: connection, kind: connection}, {name: jetstream, kind: jetstream}]\n',
    'package.json': '{"scripts": {"test": "test -n \\"$NATS_URL\\""}}',
    '.config/nats/context.txt': 'local',
    '.config/nats/previous-context.txt': 'other',
  }
  for (const name of ['local', 'prod', 'old', 'other'])
    files[`.config/nats/context/${name}.json`] = JSON.stringify({description: name, url})
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(home, name, '..'), {recursive: true})
    writeFileSync(join(home, name), text)
  }
  for (const name of ['integration.sh', 'hello.sh']) chmodSync(join(home, name), 0o755)
  mkdirSync(join(home, 'bin'), {recursive: true})
  copyFileSync(join(import.meta.dirname, 'jq.cjs'), join(home, 'bin', 'jq'))
  chmodSync(join(home, 'bin', 'jq'), 0o755)
}

const STREAM = {name: 'ORDERS', subjects: ['orders.>'], allow_direct: true, metadata: {owner: 'examples'}}
const ERROR = {constant: 'JSStreamNotFoundErr', code: 404, error_code: 10059, description: 'stream not found'}
const ORDER = JSON.stringify({id: 17, order: {state: 'paid'}, note: 'timeout'})

/** Name of the client that publishes and replies in the background. */
export const EXAMPLE_DATA = 'population'

/**
 * Publishes messages on `orders.*`, replies to every request, and creates the stream ORDERS with the consumer
 * DISPATCH. Returns a function that stops this.
 */
export async function createExampleData(
  url: string,
  {
    replicas = 1,
    stream = true,
    paused = false,
    several = false,
    letters = false,
    stores = false,
    services = false,
  } = {},
): Promise<() => Promise<void>> {
  const {nc, store} = await connectTo(url, {name: EXAMPLE_DATA})
  const subjects = ['orders.new', 'orders.eu', 'orders.us', 'orders.eu.new']
  const order = (id: number) => ({
    subject: subjects[id % subjects.length]!,
    body: ORDER,
    headers: {'Nats-Msg-Id': `17-${id}`},
  })
  const publish = (id: number) => {
    const {subject, body, headers: list} = order(id)
    const block = headers()
    for (const [name, value] of Object.entries(list)) block.set(name, value)
    nc.publish(subject, body, {headers: block})
  }
  if (stream) {
    const manager = await jetstreamManager(nc)
    await manager.streams.add({...STREAM, num_replicas: replicas})
    await store(Array.from({length: 200}, (_, id) => order(id)))
    await manager.consumers.add('ORDERS', {
      durable_name: 'DISPATCH',
      pause_until: paused ? '2100-01-01T00:00:00Z' : undefined,
      ack_policy: AckPolicy.Explicit,
      num_replicas: replicas,
    })
    const pinned = {priority_groups: ['primary'], priority_policy: 'pinned_client' as const}
    await manager.consumers.add('ORDERS', {durable_name: 'PINNED', ack_policy: AckPolicy.Explicit, ...pinned})
    for (const name of several ? ['TEST_1', 'OLD'] : []) {
      await manager.streams.add({name, subjects: [name]})
      await manager.consumers.add('ORDERS', {durable_name: name, ack_policy: AckPolicy.Explicit})
    }
    if (letters) {
      await manager.streams.add({name: 'DEAD_LETTERS', subjects: [`${MAX_DELIVERIES}.>`]})
      await store(Array.from({length: 20}, (_, id) => letterFor(id + 1)))
    }
  }
  if (stores) await fill(nc, replicas)
  if (services)
    await offer(nc, {name: 'orders', metadata: {owner: 'examples'}}, {new: respondOrder, list: respondOrder})
  nc.subscribe('>', {
    callback: (_error, message) => {
      if (/^[a-z]/.test(message.subject) && !message.subject.startsWith('bench.') && message.reply && !message.headers)
        message.respond('{"id": 17}')
    },
  })
  let id = 200
  const flow = setInterval(() => nc.isClosed() || publish(id++), 10)
  return async () => {
    clearInterval(flow)
    await nc.close()
  }
}

const MAX_DELIVERIES = '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES'

/** The advisory that a message has reached the maximum number of deliveries of DISPATCH. */
const letterFor = (sequence: number) => ({
  subject: `${MAX_DELIVERIES}.ORDERS.DISPATCH`,
  body: JSON.stringify({
    stream: 'ORDERS',
    consumer: 'DISPATCH',
    stream_seq: sequence,
    deliveries: 5,
    timestamp: new Date().toISOString(),
  }),
})

/** Examples that need the option `letters` of `populate`. */
const LETTERS = /nats (server check )?dead-letters /

const respondOrder: ServiceHandler = (_, request) => void request.respond('{"id": 17}')

/** Examples that need the option `services` of `populate`. */
const SERVICES = /nats (service|micro) /

/** Examples that need the option `stores` of `populate`. */
const STORES = /nats (kv|object|obj|counter|ctr|server check kv) /

/** Creates the bucket CONFIG, the object store FILES and the stream HITS with counters. */
async function fill(nc: NatsConnection, replicas: number): Promise<void> {
  const [config, files, manager] = await Promise.all([
    new Kvm(nc).create('CONFIG', {history: 5, replicas, markerTTL: 60_000}),
    new Objm(nc).create('FILES', {replicas}),
    jetstreamManager(nc),
  ])
  for (const value of ['light', 'dark']) await config.put('app.theme', value)
  await config.put('app.limit', '100')
  await files.put({name: 'report.pdf'}, readable('%PDF-1.7\n'))
  await manager.streams.add({name: 'HITS', subjects: ['hits.>'], allow_msg_counter: true, allow_direct: true})
  const increment = headers()
  increment.set('Nats-Incr', '5')
  for (const page of ['home', 'about']) await nc.request(`hits.${page}`, '', {headers: increment, timeout: 100_000})
}

const readable = (text: string): ReadableStream<Uint8Array> => new Blob([text]).stream()

/** Returns the options of `populate` for an example. */
export const createFileContent = (example: string) => ({
  stream: !/stream add /.test(example),
  paused: /resume/.test(example),
  several: example.includes('TEST_*'),
  letters: LETTERS.test(example),
  stores: STORES.test(example),
  services: SERVICES.test(example),
})
