// How many messages per second the commands handle, next to plain loops with nats.js.
//
//   npm run bench -- messaging        ROUNDS=5 MESSAGES=4000000 npm run bench -- messaging
import {statSync} from 'node:fs'
import {join} from 'node:path'
import {performance} from 'node:perf_hooks'
import {BIN, compare, countLines, folder, run, startServer, timed} from './lab.mjs'

const MESSAGES = Number(process.env.MESSAGES ?? 2_000_000)
const REQUESTS = Math.ceil(MESSAGES / 200)
const PUBLISHED = Math.ceil(MESSAGES / 2)
const BODY = 'x'.repeat(128)
const SILENCE_MS = 3000
const CLIENT = join(import.meta.dirname, 'client.mjs')

const file = join(folder, 'out')
const {url, monitor, subscribed, close} = await startServer()
const bare = (mode, subject, count, ...rest) => [CLIENT, mode, url, subject, String(count), ...rest]

/** A subscriber writes to a file, while a publisher sends as fast as possible. */
async function receive(subject, args, output) {
  const receiving = timed(MESSAGES, args, {output})
  await subscribed(subject)
  const start = performance.now()
  run(bare('flood', subject, MESSAGES))

  const {memory} = await receiving
  const lost = MESSAGES - (await countLines(file))

  // A subscriber that misses messages waits for them in vain.
  const end = lost > 0 ? statSync(file).mtimeMs - performance.timeOrigin : performance.now()
  return {rate: (MESSAGES - lost) / ((end - start) / 1000), lost, memory}
}

async function publish(args) {
  const before = (await monitor('varz')).in_msgs
  const {rate} = await timed(PUBLISHED, args)
  return {rate, lost: PUBLISHED - ((await monitor('varz')).in_msgs - before)}
}

async function request(subject, replier, requester) {
  const reply = run(replier, {stderr: 'ignore'})
  await subscribed(subject)
  const {rate} = await timed(REQUESTS, requester)
  reply.kill('SIGTERM')
  await reply.ended
  return {rate}
}

const limits = ['--count', String(MESSAGES), '--wait', `${SILENCE_MS}ms`]
await compare([
  {
    name: `sub --raw to a file, ${MESSAGES} messages of 128 B in a flood (goal: 600,000/s, none lost, under 200 MB)`,
    nats: () => receive('b.raw', [BIN, 'sub', 'b.raw', '--raw', ...limits], file),
    bare: () => receive('b.raw2', bare('raw', 'b.raw2', MESSAGES, file)),
  },
  {
    name: `sub --json to a file, ${MESSAGES} messages of 128 B in a flood`,
    nats: () => receive('b.json', [BIN, 'sub', 'b.json', '--json', ...limits], file),
    bare: () => receive('b.json2', bare('json', 'b.json2', MESSAGES, file)),
  },
  {
    name: `pub --count ${PUBLISHED} of 128 B, start and end included (goal: 1,000,000/s)`,
    nats: () => publish([BIN, 'pub', 'b.pub', BODY, '--quiet', '--count', String(PUBLISHED)]),
    bare: () => publish(bare('pub', 'b.pub', PUBLISHED)),
  },
  {
    name: `request --count ${REQUESTS} one after the other, and reply`,
    nats: () =>
      request(
        'b.req',
        [BIN, 'reply', 'b.req', '--echo'],
        [BIN, 'req', 'b.req', BODY, '--raw', '--count', String(REQUESTS)],
      ),
    bare: () =>
      request('b.req2', bare('reply', 'b.req2', 2 * REQUESTS), bare('request', 'b.req2', REQUESTS)),
  },
])
await close()
