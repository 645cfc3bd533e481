// How fast the commands of streams and consumers are, next to plain loops with nats.js. Start-up
// counts in all.
//
//   npm run bench -- jetstream        ROUNDS=5 MESSAGES=1000000 BYTES=1073741824 npm run bench -- jetstream
import {randomBytes} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {BIN, check, compare, countLines, folder, startServer, timed} from './lab.mjs'

const MESSAGES = Number(process.env.MESSAGES ?? 1_000_000)
const BYTES = Number(process.env.BYTES ?? 1024 ** 3)
const STREAMS = Math.min(5000, MESSAGES)
const CONSUMERS = Math.min(2000, MESSAGES)
const NEXT = Math.min(100_000, MESSAGES)
const LINES = Math.min(200_000, MESSAGES)
const SIZE = 128
const BODY = Buffer.alloc(SIZE, 'x')
const BIG_BODY = 64 * 1024
const CLIENT = join(import.meta.dirname, 'jetstream-client.mjs')

const [out, archive, backup, lines] = ['out', 'archive', 'backup', 'lines'].map((name) =>
  join(folder, name),
)
const {url, nc, api, close} = await startServer()
const bare = (mode, ...rest) => [CLIENT, mode, url, ...rest.map(String)]

async function fill(stream, count, body, retention = 'limits') {
  const subject = `${stream.toLowerCase()}.x`
  const config = {
    name: stream,
    subjects: [subject],
    storage: 'file',
    retention,
    max_consumers: 2 * CONSUMERS,
  }
  await api(`STREAM.CREATE.${stream}`, config)
  if (retention === 'interest') await api(`CONSUMER.CREATE.${stream}.C`, consumer(stream, 'C'))

  const every = Math.max(1, Math.floor(4_000_000 / body().length))
  for (let i = 1; i <= count; i++) {
    if (i % every === 0 || i === count) await nc.request(subject, body(), {timeout: 60_000})
    else nc.publish(subject, body())
  }
}

async function cat(args, file, count = MESSAGES) {
  const result = await timed(count, args, {output: file})
  check(args, await countLines(out), count)
  return result
}

async function restore(args) {
  await api('STREAM.DELETE.BIG')
  const result = await timed(BYTES / 1e6, args)
  const {state} = await api('STREAM.INFO.BIG')
  check(args, state.messages, Math.ceil(BYTES / BIG_BODY))
  return result
}

const consumer = (stream, name, more) => ({
  stream_name: stream,
  config: {name, durable_name: name, ack_policy: 'explicit', ...more},
})

async function next(args) {
  await api('CONSUMER.CREATE.NEXT.C', consumer('NEXT', 'C', {max_ack_pending: 10_000}))
  const result = await timed(NEXT, args)
  const {ack_floor: floor} = await api('CONSUMER.INFO.NEXT.C')
  check(args, floor.stream_seq, NEXT)
  await api('CONSUMER.DELETE.NEXT.C')
  return result
}

const createLine = (i) => String(i).padStart(SIZE, 'x')

/** Publishes lines, and checks some of the stored messages. */
async function publish(args) {
  await api('STREAM.CREATE.PUBLISH', {name: 'PUBLISH', subjects: ['publish'], storage: 'file'})
  const result = await timed(LINES, args, {input: lines})
  const {state} = await api('STREAM.INFO.PUBLISH')
  check(args, state.messages, LINES)

  for (const seq of [
    1,
    LINES,
    ...Array.from({length: 1000}, () => 1 + Math.floor(Math.random() * LINES)),
  ]) {
    const {message} = await api('STREAM.MSG.GET.PUBLISH', {seq})
    if (Buffer.from(message.data, 'base64').toString() !== createLine(seq - 1)) {
      throw new Error(`message ${seq} is wrong`)
    }
  }

  await api('STREAM.DELETE.PUBLISH')
  return result
}

async function create(count, request) {
  for (let i = 0; i < count; i += 50) {
    await Promise.all(
      Array.from({length: Math.min(50, count - i)}, (_, j) => api(...request(i + j))),
    )
  }
}

await compare([
  {
    name: `stream cat --raw, ${MESSAGES} messages of 128 B to a file (goal: 400,000/s, under 200 MB)`,
    prepare: () => fill('SMALL', MESSAGES, () => BODY),
    nats: () => cat([BIN, 'stream', 'cat', 'SMALL', '--raw'], out),
    bare: () => cat(bare('cat', 'SMALL', out)),
  },
  {
    name: `stream cat --raw, ${NEXT} messages of an interest stream, with gets; the loop uses a consumer`,
    prepare: () => fill('INTEREST', NEXT, () => BODY, 'interest'),
    nats: () => cat([BIN, 'stream', 'cat', 'INTEREST', '--raw'], out, NEXT),
    bare: () => cat(bare('cat', 'INTEREST', out), undefined, NEXT),
  },
  {
    name: `stream backup, ${BYTES} random bytes (goal: 200 MB/s, under 200 MB)`,
    unit: ' MB/s',
    prepare: () => fill('BIG', Math.ceil(BYTES / BIG_BODY), () => randomBytes(BIG_BODY)),
    nats: () => timed(BYTES / 1e6, [BIN, 'stream', 'backup', 'BIG', backup]),
    bare: () => timed(BYTES / 1e6, bare('backup', 'BIG', archive)),
  },
  {
    name: 'stream restore of that (goal: 200 MB/s, under 200 MB)',
    unit: ' MB/s',
    nats: () => restore([BIN, 'stream', 'restore', backup]),
    bare: () => restore(bare('restore', 'BIG', archive)),
  },
  {
    name: `consumer ls, ${CONSUMERS} consumers (goal: under 3 s)`,
    prepare: () =>
      create(CONSUMERS, (i) => [`CONSUMER.CREATE.SMALL.c${i}`, consumer('SMALL', `c${i}`)]),
    nats: () => timed(CONSUMERS, [BIN, 'consumer', 'ls', 'SMALL']),
    bare: () => timed(CONSUMERS, bare('consumers', 'SMALL', CONSUMERS)),
  },
  {
    name: `stream ls, ${STREAMS} streams (goal: under 3 s)`,
    prepare: () =>
      create(STREAMS, (i) => [`STREAM.CREATE.s${i}`, {name: `s${i}`, subjects: [`s${i}`]}]),
    nats: () => timed(STREAMS, [BIN, 'stream', 'ls']),
    bare: () => timed(STREAMS, bare('streams', STREAMS)),
  },
  {
    name: `consumer next --count ${NEXT} with acknowledgements (goal: 100,000/s)`,
    prepare: () => fill('NEXT', NEXT, () => BODY),
    nats: () =>
      next([
        BIN,
        'consumer',
        'next',
        'NEXT',
        'C',
        '--count',
        String(NEXT),
        '--raw',
        '--timeout',
        '20s',
      ]),
    bare: () => next(bare('next', 'NEXT', NEXT)),
  },
  {
    name: `publish -J --send-on newline, ${LINES} lines of 128 B (goal: 100,000/s)`,
    prepare: () =>
      writeFileSync(lines, Array.from({length: LINES}, (_, i) => `${createLine(i)}\n`).join('')),
    nats: () => publish([BIN, 'publish', '-J', 'publish', '--send-on', 'newline']),
    bare: () => publish(bare('publish', 'publish')),
  },
])
await close()
