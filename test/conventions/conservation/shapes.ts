import {Kvm} from '@nats-io/kv'
import {Objm} from '@nats-io/obj'
import {createInbox} from '@nats-io/transport-node'
import {type Client, until} from '#support/servers/client.ts'
import {waitForConsumer} from '../../commands/lint/scenarios/load.ts'

/** A kind of stream on which commands are tried. */
export type Shape = {
  name: string
  /** Of the stream ORDERS, which has ten messages. */
  config: object
  /** Of the stream COPY, if there is one. */
  copy?: object
  /** Of the consumer DISPATCH. */
  filter?: string
  /** Of the consumer IDLE. */
  idle?: object
  /** Revisions that the bucket keeps of a key. The key `app.theme` was set three times. */
  history?: number
  /** Whether ORDERS gets retention `interest` at the end, and DISPATCH reads only `orders.new`. */
  hasUnwanted?: boolean
  /** The JetStream limits of the account, as in the configuration of a server. */
  limits?: string
  /** Settings that all streams get when they have their messages. */
  later?: object
  /** The oldest server that has it. */
  since?: '2.10'
}

/** The shape on which most commands can lose something. */
export const FULL_INTEREST: Shape = {
  name: 'a full interest stream',
  config: {retention: 'interest', max_msgs: 10},
  history: 3,
}

export const SHAPES: Shape[] = [
  FULL_INTEREST,
  {name: 'a stream with room', config: {}},
  {name: 'a full stream', config: {max_msgs: 10}, history: 1},
  {name: 'a stream that is full of bytes', config: {max_bytes: 500}},
  {name: 'a stream with a limit per subject', config: {max_msgs_per_subject: 5}},
  {name: 'a full stream that discards new messages', config: {max_msgs: 10, discard: 'new'}},
  {name: 'an interest stream', config: {retention: 'interest'}},
  {name: 'an interest stream with unwanted messages', config: {}, hasUnwanted: true, since: '2.10'},
  {name: 'a work queue with waiting jobs', config: {retention: 'workqueue'}, filter: 'orders.new'},
  {name: 'a work queue', config: {retention: 'workqueue'}},
  {name: 'a full work queue', config: {retention: 'workqueue', max_msgs: 10}},
  {name: 'a stream with a full mirror', config: {}, copy: {mirror: {name: 'ORDERS'}, max_msgs: 10}},
  {
    name: 'the source of a full stream',
    config: {},
    copy: {sources: [{name: 'ORDERS'}], max_msgs: 10},
  },
  {
    name: 'a full stream with a transform',
    config: {
      max_msgs_per_subject: 5,
      subject_transform: {src: 'orders.*', dest: 'orders.v1.{{wildcard(1)}}'},
    },
    since: '2.10',
  },
]

const ADVISORIES = '$JS.EVENT.ADVISORY.CONSUMER'
const HOUR = 3600e9
const DEAD = 3

/**
 * Fills an account: ORDERS in this shape, whose consumer DISPATCH gave up on three messages, their
 * dead letters, the work queue JOBS, the bucket CONFIG and the object store FILES.
 */
export async function createShape(client: Client, shape: Shape, replicas: number): Promise<void> {
  await Promise.all([
    createOrders(client, shape, replicas),
    createJobs(client),
    createBuckets(client, shape),
  ])
  if (!shape.later) return

  for (const {config} of (await client.api('STREAM.LIST')).streams) {
    await client.api(`STREAM.UPDATE.${config.name}`, {...config, ...shape.later})
  }
}

async function createOrders(
  client: Client,
  {config, copy, idle: more, hasUnwanted, filter = hasUnwanted ? 'orders.new' : undefined}: Shape,
  replicas: number,
): Promise<void> {
  const {api, createStream, store} = client
  const subjects = [`${ADVISORIES}.MAX_DELIVERIES.>`, `${ADVISORIES}.MSG_TERMINATED.>`]
  const isOld = /^2\.(9|10)\./.test(client.nc.info!.version)
  const batches = isOld ? {} : {allow_atomic: true, allow_batched: true}
  await Promise.all([
    createStream('ORDERS', {allow_direct: true, ...batches, num_replicas: replicas, ...config}),
    createStream('DEAD_LETTERS', {subjects, storage: 'memory'}),
  ])

  const consumer = {
    durable_name: 'DISPATCH',
    ack_policy: 'explicit',
    max_deliver: 1,
    ack_wait: HOUR,
    filter_subject: filter,
  }
  await api('CONSUMER.CREATE.ORDERS.DISPATCH', {stream_name: 'ORDERS', config: consumer})

  // The consumers of a work queue cannot overlap.
  if (!('retention' in config && config.retention === 'workqueue')) {
    const idle = {
      durable_name: 'IDLE',
      ack_policy: 'explicit',
      filter_subject: 'orders.none',
      ...more,
    }
    await api('CONSUMER.CREATE.ORDERS.IDLE.orders.none', {stream_name: 'ORDERS', config: idle})
  }

  await store(
    Array.from({length: 10}, (_, i) => ({
      subject: i % 2 ? 'orders.eu' : 'orders.new',
      body: `order-${i}`,
    })),
  )
  await waitForConsumer(client, 'ORDERS', 'DISPATCH')
  await giveUp(client)
  if (hasUnwanted) {
    const current = (await api('STREAM.INFO.ORDERS')).config
    await api('STREAM.UPDATE.ORDERS', {...current, retention: 'interest'})
  }

  if (!copy) return
  await createStream('COPY', {subjects: undefined, ...copy})
  await until(async () => (await api('STREAM.INFO.COPY')).state.messages === 10)
}

/** Servers notice that a message has reached its delivery limit when they look for the next one. */
async function giveUp({nc, api}: Client): Promise<void> {
  for (let i = 0; i < DEAD; i++) {
    const message = await nc.request('$JS.API.CONSUMER.MSG.NEXT.ORDERS.DISPATCH', '1', {
      timeout: 10_000,
      noMux: true,
    })
    await nc.request(message.reply!, '-NAK', {timeout: 10_000})
  }

  const inbox = nc.subscribe(createInbox(), {max: 1})
  nc.publish('$JS.API.CONSUMER.MSG.NEXT.ORDERS.DISPATCH', '1', {reply: inbox.getSubject()})
  await until(async () => (await api('STREAM.INFO.DEAD_LETTERS')).state.messages === DEAD)
}

async function createJobs({createStream, store}: Client): Promise<void> {
  await createStream('JOBS', {retention: 'workqueue', storage: 'memory'})
  await store(Array.from({length: 4}, (_, i) => ({subject: 'jobs.new', body: `job-${i}`})))
}

async function createBuckets(
  {nc, createStream, store}: Client,
  {history = 5}: Shape,
): Promise<void> {
  const shared = {storage: 'memory', discard: 'new', allow_rollup_hdrs: true, allow_direct: true}
  await Promise.all([
    createStream('KV_CONFIG', {
      ...shared,
      subjects: ['$KV.CONFIG.>'],
      max_msgs_per_subject: history,
    }),
    createStream('OBJ_FILES', {...shared, subjects: ['$O.FILES.C.>', '$O.FILES.M.>']}),
  ])

  // Benchmarks write the key and the object `0`.
  const keys = ['app.theme', 'app.theme', 'app.theme', '0', 'old']
  await store(keys.map((key, i) => ({subject: `$KV.CONFIG.${key}`, body: `value-${i}`})))
  await (await new Kvm(nc).open('CONFIG')).delete('old')

  const files = await new Objm(nc).open('FILES')
  for (const name of ['report.pdf', '0', 'old']) {
    await files.putBlob({name}, Buffer.from(`content of ${name}`))
  }

  await files.delete('old')
}
