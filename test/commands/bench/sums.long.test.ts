// Checks that the figures of benchmarks add up, and compares them with the counters of the server:
// due = sent + not sent, and sent = messages + errors + lost + unanswered. A busy machine changes
// the parts, but not the sums.

import {expect, test} from 'vitest'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import {startSlowProxy} from '#support/proxies/slow.ts'
import {startStallingProxy} from '#support/proxies/stall.ts'
import {bench, readBenchmark} from '#support/run/bench.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {KINDS, kinds} from '#topics/bench/kinds/index.ts'
import type {Run} from '#topics/bench/result/result.ts'

type Sender = {
  words: string
  /** A benchmark that stores what this one reads. */
  before?: string
  /** The operations that carry its messages; the default is publications on `load`. */
  pattern?: RegExp
  /** Where the server counts each message; otherwise it is one of many that it receives. */
  counter?: 'in_msgs' | 'messages' | 'objects'
  /** Whether it waits for each answer before it sends more. */
  waits?: true
}

const STREAM = 'load --create --storage memory'
const FILL = `js pub async ${STREAM} --msgs 2000`
const GET = /^PUB \S+\.GET\.\S+ \S+\.\d+ /

const SENDERS: {[kind: string]: Sender} = {
  pub: {words: 'load', counter: 'in_msgs'},
  pubsub: {words: 'load --subscribers 2', counter: 'in_msgs'},
  latency: {words: 'load', counter: 'in_msgs'},
  'service request': {words: 'load', waits: true},
  'js pub sync': {words: STREAM, counter: 'messages', waits: true},
  'js pub async': {words: `${STREAM} --clients 2`, counter: 'messages'},
  'js pub atomic': {words: `${STREAM} --batch 10`, counter: 'messages', waits: true},
  'js pub fast': {words: `${STREAM} --batch 10`, counter: 'messages', waits: true},
  'js pubsub': {words: STREAM, counter: 'messages'},
  'js get sync': {words: '', before: FILL, pattern: GET, waits: true},
  'js get batch': {words: '', before: FILL, pattern: GET},
  'kv put': {words: '', pattern: /^PUB \$KV\./, counter: 'messages', waits: true},
  'kv get': {words: '', before: 'kv put --msgs 2000', pattern: GET, waits: true},
  'object put': {words: '--size 200KB', pattern: /^H?PUB \$O\.\w+\.C\./, counter: 'objects'},
  'object get': {words: '', before: 'object put --msgs 9 --size 200KB', pattern: /^H?MSG \$O\./},
}

const hasRate = (kind: string) => 'throughput' in kinds[kind as keyof typeof kinds].flags

type Counter = Pick<Sender, 'counter'> & {server: TestServer}
type StreamsPage = {account_details: {stream_detail?: {state: {last_seq: number}}[]}[]}

async function readCounter({server, counter = 'in_msgs'}: Counter): Promise<number> {
  const read = async <Page>(page: string) =>
    (await (await fetch(`${server.httpUrl}/${page}`)).json()) as Page
  if (counter === 'in_msgs') return (await read<{in_msgs: number}>('varz')).in_msgs

  const {account_details: accounts} = await read<StreamsPage>('jsz?streams=true')
  const [stream] = accounts.flatMap((account) => account.stream_detail ?? [])
  return stream?.state.last_seq ?? 0
}

/** A kind with a server of its own. */
type Setup = Sender & {kind: string; server: TestServer; pattern: RegExp}

async function setUp(kind: string): Promise<Setup> {
  const sender = SENDERS[kind]!
  const server = await startServer({jetstream: sender.counter !== 'in_msgs'})
  if (sender.before) await bench(server.nats, sender.before)
  if (kind === 'service request') {
    const {nc} = await connectTo(server.url)
    nc.subscribe('load', {callback: (_, message) => void message.respond()})
  }
  return {pattern: /^H?PUB load/, ...sender, kind, server}
}

/** `count` returns how many messages or objects the server has counted since the trial began. */
type Trial = Setup & {count(): Promise<number>}

async function beginTrial(setup: Setup): Promise<Trial> {
  // Without JetStream, the only other message asks which streams store the subject.
  const others = setup.counter === 'in_msgs' ? 1 : 0
  const before = (await readCounter(setup)) + others
  // An object has two chunks and its metadata.
  const each = setup.counter === 'objects' ? 3 : 1
  return {...setup, count: async () => Math.floor(((await readCounter(setup)) - before) / each)}
}

const setups: Setup[] = []
for (const kind of Object.keys(SENDERS)) setups.push(await setUp(kind))

/** Tries all kinds at the same time, because they mostly wait. */
async function forEachKind(check: (trial: Trial) => Promise<void>): Promise<void> {
  await Promise.all(setups.map(async (setup) => check(await beginTrial(setup))))
}

function start({server, kind, words}: Trial, {url}: {url: string}, flags: string) {
  const line = ['bench', kind, words, flags, '--timeout 60s --json'].filter(Boolean).join(' ')
  const running = server.nats.start(line, {env: {NATS_URL: url}})
  const outcome = running.done.then(({stdout, stderr, code}) => ({
    ...readBenchmark(stdout, stderr),
    code,
  }))
  return {running, outcome}
}

/** Checks the sums of each client and group. Returns the totals of the clients that send. */
function expectSums({kind}: Trial, run: Run) {
  const totals = run.publishers ?? run
  const subscribers = run.clients.filter(({role}) => role === 'subscriber')
  const senders = run.clients.filter(({role}) => role !== 'subscriber')

  for (const {sent, messages, errors, lost, unanswered} of [totals, ...senders]) {
    expect(messages + errors + lost + unanswered!, kind).toBe(sent)
  }
  for (const {messages, lost, unanswered} of subscribers) {
    expect(messages + lost + unanswered!, kind).toBeGreaterThanOrEqual(totals.messages)
    expect(messages + lost + unanswered!, kind).toBeLessThanOrEqual(totals.sent!)
  }
  return {...totals, sent: totals.sent!, due: totals.sent! + totals.not_sent!}
}

/** The server has at least the messages that it confirmed, and at most those that were sent. */
async function expectCount(trial: Trial, run: Run): Promise<void> {
  const {kind, counter} = trial
  const count = await trial.count()
  const {messages, sent} = run.publishers ?? run
  // A batch needs only one request.
  if (kind !== 'js get batch') expect(count, kind).toBeGreaterThanOrEqual(messages)
  if (counter) expect(count, kind).toBeLessThanOrEqual(sent!)
}

/** Runs a benchmark that gets all of its answers in the end. */
async function expectAnswered(trial: Trial, link: {url: string}, flags: string) {
  const {run, code, stderr} = await start(trial, link, flags).outcome
  expect(code, `${trial.kind}: ${stderr}`).toBe(0)

  const totals = expectSums(trial, run)
  expect([totals.messages, run.unanswered], trial.kind).toEqual([totals.sent, 0])
  await expectCount(trial, run)
  return totals
}

test('each kind that sends is tested', () => {
  const sending = KINDS.filter((kind) => kinds[kind].clients.distribution === 'split')
  expect(Object.keys(SENDERS).sort()).toEqual(sending.sort())
})

test.each([
  {when: 'at the start', at: 1, ms: 300},
  {when: 'in the middle', at: 15, ms: 300},
  {when: 'until after the end', at: 15, ms: 1500},
])('with a stall $when of --duration, all answers are counted', ({at, ms}) =>
  forEachKind(async (trial) => {
    const {kind, server, pattern, waits} = trial
    const link = await startStallingProxy(server, {pattern, at, ms})
    const rate = hasRate(kind) ? ' --rate 100' : ''
    const totals = await expectAnswered(trial, link, `--duration 1s${rate}`)

    expect(totals.due, kind).toBe(hasRate(kind) ? 100 : totals.sent)
    if (!link.hasStalled()) return
    expect(totals.latency?.max, kind).toBeGreaterThan(0.99 * ms * 1000)
    if (waits && hasRate(kind) && ms > 1000) expect(totals.not_sent, kind).toBeGreaterThan(0)
    // More than a tenth of the messages were due early in the stall, whether they were sent or not.
    if (hasRate(kind) && ms > 1000) expect(totals.latency?.p90, kind).toBeGreaterThan(500_000)
  }),
)

test('on a slow link, a short run counts what it has sent, and sends little', () =>
  forEachKind(async (trial) => {
    const link = await startSlowProxy(trial.server, 200_000)
    const {due, bytes} = await expectAnswered(trial, link, '--duration 200ms')
    expect(due, trial.kind).toBeGreaterThan(0)
    expect(bytes, trial.kind).toBeLessThan(4_000_000)
  }))

test.each([
  {end: 'Ctrl+C', code: 130},
  {end: 'the idle timeout', code: 6},
  // The last test with these servers.
  {end: 'the loss of the server', code: undefined},
])('after $end, the messages of --msgs add up', ({end, code: wanted}) =>
  forEachKind(async (trial) => {
    const {kind, server, pattern} = trial
    const link = await startStallingProxy(server, {pattern, at: 3})
    const messages = kind.startsWith('object') ? 9 : 2000
    const idle = end === 'Ctrl+C' ? '' : ' --idle-timeout 1s'
    const {running, outcome} = start(trial, link, `--msgs ${messages}${idle}`)

    await Promise.race([link.stalled, outcome])
    if (end === 'Ctrl+C') running.kill('SIGINT')
    if (wanted === undefined) await server.kill()

    const {run, result, code, stderr} = await outcome
    const totals = expectSums(trial, run)
    expect(code, `${kind}: ${stderr}`).toBeOneOf(wanted ? [wanted] : [6, 9])
    // With a rate, the later messages were not due yet.
    if (result.plan.rate) expect(totals.due, kind).toBeLessThanOrEqual(messages)
    else expect(totals.due, kind).toBe(messages)
    if (link.hasStalled()) expect(totals.sent, kind).toBeGreaterThan(totals.messages)
    if (wanted === undefined) return

    expect([totals.errors, run.lost], kind).toEqual([0, 0])
    await expectCount(trial, run)
  }),
)

test('a server that is lost before the end of --duration fails the run', async () => {
  const trial = await beginTrial(await setUp('pub'))
  const {running, outcome} = start(trial, trial.server, '--rate 5 --duration 3s')
  await until(async () => running.hasEnded || (await trial.count()) > 0)
  await trial.server.kill()

  const {run, code} = await outcome
  expect(expectSums(trial, run).due).toBe(15)
  expect(code).toBe(run.messages === 15 ? 0 : 9)
})

test('a subscriber on a slow link loses nothing', async () => {
  const trial = await beginTrial(await setUp('pubsub'))
  const link = await startDelayingProxy(trial.server, (line, now) =>
    line.startsWith('MSG load ') ? now + 2500 : now,
  )
  expect((await expectAnswered(trial, link, '--msgs 10')).messages).toBe(10)
})

test('messages that have not reached a subscriber at Ctrl+C are unanswered, not lost', async () => {
  const trial = await beginTrial(await setUp('pubsub'))
  const link = await startDelayingProxy(trial.server, (line, now) =>
    line.startsWith('MSG load ') ? now + 60_000 : now,
  )
  const {running, outcome} = start(trial, link, '--msgs 10')
  await until(async () => (await trial.count()) === 10)
  running.kill('SIGINT')

  const {run, result} = await outcome
  const {messages} = expectSums(trial, run)
  expect(run).toMatchObject({messages: 0, lost: 0, unanswered: 2 * messages})
  expect(result.loss_measured).toBe(messages === 0)
})

test('a rate that is too high does not fill the memory with unconfirmed messages', async () => {
  const server = await startServer()
  const {url} = await startStallingProxy(server, {pattern: /^PUB load /, at: 1})
  const limits = '--duration 1s --idle-timeout 1s'
  const {run} = await bench(server.nats, `pub load --size 1KiB --rate 1000000 ${limits} -s ${url}`)
  expect(run.unanswered).toBe(run.sent)
  expect(run.sent).toBeLessThan(10_000)
  expect(run.not_sent).toBeGreaterThan(0)
})
