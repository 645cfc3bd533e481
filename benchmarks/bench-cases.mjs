// The cases of `npm run bench -- bench`: each kind of `nats bench`, and the bare loop for the same
// work.
import {setTimeout as sleep} from 'node:timers/promises'
import {api, bare, makeStream, measured, nats, subscribed} from './bench-lab.mjs'
import {scaled} from './lab.mjs'

const STREAM = 'benchstream'
const SUBJECT = 'bench.js'
const BUCKET = 'benchbucket'
const SIZE = 128
const STORED = scaled(1_500_000)
const of = (messages, size) => ['--msgs', messages, ...(size ? ['--size', size] : [])]

/** A publisher or requester, which needs no other program. */
const alone = (name, command, loop, facts) => ({
  name,
  nats: () => measured(nats(...command)),
  bare: () => measured(bare(...loop)),
  ...facts,
})

const publish = (size, messages, facts) =>
  alone(
    `pub, ${size} B`,
    ['pub', 'bench.pub', ...of(messages, size)],
    ['pub', 'bench.pub', messages, size],
    {
      ratio: 0.9,
      ...facts,
    },
  )

/** Receives from a bare publisher. */
function receive(messages) {
  const flooded = async (subject, child) => {
    await subscribed(subject)
    const flood = bare('pub', subject, messages, SIZE)
    const result = await measured(child, [flood])
    await flood.ended
    return result
  }
  return {
    name: `sub, ${SIZE} B`,
    nats: () =>
      flooded('bench.sub', nats('sub', 'bench.sub', ...of(messages), '--idle-timeout', '3s')),
    bare: () => flooded('bench.sub.bare', bare('sub', 'bench.sub.bare', messages)),
    ratio: 0.9,
    reference: 2_300_000,
  }
}

/**
 * @param own whether `nats bench service serve` answers its requests; otherwise a bare loop answers
 *   both
 */
function request(messages, own) {
  const answered = async (subject, responder, make) => {
    await subscribed(subject)
    const result = await measured(make(), [responder])
    responder.kill('SIGINT')
    await responder.ended
    return result
  }

  const serve = (subject) => bare('respond', subject, SIZE)
  return {
    name: own ? 'service request, and serve' : 'service request',
    nats: () =>
      answered(
        'bench.svc',
        own ? nats('service', 'serve', 'bench.svc', '--size', SIZE) : serve('bench.svc'),
        () => nats('service', 'request', 'bench.svc', ...of(messages, SIZE)),
      ),
    bare: () =>
      answered('bench.svc.bare', serve('bench.svc.bare'), () =>
        bare('request', 'request', 'bench.svc.bare', messages, SIZE),
      ),
    ratio: 0.9,
    reference: 27_000,
  }
}

const toStream = (way, storage, messages, loop, facts) =>
  alone(
    `js pub ${way}, ${storage}`,
    ['js', 'pub', way, SUBJECT, ...of(messages, SIZE)],
    loop(messages),
    {
      before: () => makeStream(STREAM, SUBJECT, storage),
      ...facts,
    },
  )

/** Reads a stream that `fill` has created. */
const fromStream = (way, storage, messages, loop, facts) =>
  alone(`js ${way}, ${storage}`, ['js', ...way.split(' '), ...of(messages)], loop(messages), {
    prepare: () => fill(storage),
    // An interrupted run can leave its consumer.
    before: () => api(`CONSUMER.DELETE.${STREAM}.nats-bench`),
    ...facts,
  })

async function fill(storage) {
  await makeStream(STREAM, SUBJECT, storage)
  await bare('js-fast', SUBJECT, STORED, SIZE, 1000).ended
}

/** `js pubsub`. In place of a bare loop, `js pub async` and `js consume` run side by side. */
function storeAndConsume(storage, messages) {
  async function sideBySide() {
    const consumer = nats('js', 'consume', ...of(messages))
    const isWaiting = async () => (await api(`CONSUMER.INFO.${STREAM}.nats-bench`)).num_waiting > 0
    while (consumer.exitCode === null && !(await isWaiting())) await sleep(20)
    const publisher = nats('js', 'pub', 'async', SUBJECT, ...of(messages, SIZE))
    const [consumed, published] = await Promise.all([
      measured(consumer, [publisher]),
      measured(publisher),
    ])

    // Timed like `js pubsub`: from the start of the publisher to the last delivery.
    const [read] = consumed.result.runs
    const [stored] = published.result.runs
    const waited = (Date.parse(stored.started) - Date.parse(read.started)) / 1000
    return {...consumed, rate: read.messages / (read.seconds - Math.max(0, waited))}
  }

  return {
    name: `js pubsub, ${storage}`,
    before: () => makeStream(STREAM, SUBJECT, storage),
    nats: () => measured(nats('js', 'pubsub', SUBJECT, '--rate', 0, ...of(messages, SIZE))),
    bare: sideBySide,
    ratio: 0.9,
  }
}

const KV = `KV_${BUCKET}`
const keys = scaled(30_000)
async function fillBucket() {
  await makeStream(KV, `$KV.${BUCKET}.>`, 'file')
  await nats('kv', 'put', '--bucket', BUCKET, ...of(keys, SIZE)).ended
}

export const cases = [
  publish(16, scaled(20_000_000)),
  publish(128, scaled(15_000_000), {reference: 5_900_000}),
  publish(1024, scaled(6_000_000)),
  receive(scaled(5_000_000)),
  request(scaled(30_000), false),
  request(scaled(30_000), true),
  ...['file', 'memory'].flatMap((storage) => [
    toStream(
      'sync',
      storage,
      scaled(30_000),
      (count) => ['request', 'publish', SUBJECT, count, SIZE],
      {
        ratio: 0.9,
        reference: 52_000,
      },
    ),
    toStream('async', storage, scaled(1_000_000), (count) => ['js-async', SUBJECT, count, SIZE], {
      rate: 400_000,
      reference: 330_000,
    }),
    toStream('atomic', storage, scaled(1_000_000), (count) => ['js-atomic', SUBJECT, count, SIZE], {
      reference: 430_000,
    }),
    toStream('fast', storage, scaled(2_000_000), (count) => ['js-fast', SUBJECT, count, SIZE], {
      reference: 710_000,
    }),
    storeAndConsume(storage, scaled(1_000_000)),
    fromStream('ordered', storage, STORED, (count) => ['ordered', STREAM, count], {
      rate: 600_000,
      reference: 640_000,
    }),
    fromStream(
      'consume',
      storage,
      scaled(1_000_000),
      (count) => ['pull', 'consume', STREAM, count],
      {
        rate: 330_000,
        reference: 340_000,
      },
    ),
    fromStream('fetch', storage, scaled(1_000_000), (count) => ['pull', 'fetch', STREAM, count], {
      rate: 330_000,
      reference: 330_000,
    }),
    fromStream(
      'get sync',
      storage,
      scaled(30_000),
      (count) => ['request', 'get', STREAM, count, SIZE],
      {
        ratio: 0.9,
        reference: 46_000,
      },
    ),
    // The server counts the remaining messages for each batch, which is slow in memory.
    ...(storage === 'file'
      ? [fromStream('get batch', storage, STORED, (count) => ['get-batch', STREAM, count], {})]
      : []),
  ]),
  alone(
    'kv put',
    ['kv', 'put', '--bucket', BUCKET, ...of(keys, SIZE)],
    ['request', 'publish', `$KV.${BUCKET}.*`, keys, SIZE],
    {
      before: () => makeStream(KV, `$KV.${BUCKET}.>`, 'file'),
      ratio: 0.9,
    },
  ),
  alone(
    'kv get',
    ['kv', 'get', '--bucket', BUCKET, ...of(keys)],
    ['request', 'get', KV, keys, SIZE, `$KV.${BUCKET}.*`],
    {
      prepare: fillBucket,
      ratio: 0.9,
      reference: 46_000,
    },
  ),
]
