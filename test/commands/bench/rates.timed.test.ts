import {expect, test} from 'vitest'
import {bench, expectRate} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
client.nc.subscribe('echo', {callback: (_, msg) => void msg.respond(msg.data)})

test.each([
  ['latency l.pub --msgs 101 --clients 2', 200],
  ['latency echo --request --msgs 101 --clients 2', 200],
  ['service request echo --msgs 200 --clients 2', 200],
  ['js pub sync sync --create --stream SYNC --msgs 50 --clients 2', 100],
  ['js pub async async --create --stream ASYNC --msgs 50 --clients 2', 100],
  ['js pub atomic atomic --create --stream ATOMIC --msgs 50 --clients 2', 100],
  ['js pub fast fast --create --stream FAST --msgs 50 --clients 2', 100],
])('%s keeps its rate, or warns', async (words, rate) => {
  const {run, result} = await bench(nats, `${words} --rate ${rate}`)
  expectRate(run, rate, result)
})

test.each(['--msgs 250 --clients 3', '--duration 1s'])('%s at 500 a second', async (words) => {
  const {run, result} = await bench(nats, `pub b.rate --rate 500 ${words}`)
  expect(run.wanted_rate).toBe(500)
  if (words.includes('msgs')) expect(run.messages).toBe(250)
  expectRate(run, 500, result)
  expect(run.rate).toBeCloseTo(run.messages / run.seconds, 3)
})

test('a warm-up does not count; the result contains all runs', async () => {
  await client.createStream('WARM', {subjects: ['warm']})
  const {result} = await bench(
    nats,
    'pub warm --warmup 200ms --rate 1000 --msgs 50 --repeat 3 --clients 2',
  )
  expect(result.runs.map(({messages}) => messages)).toEqual([50, 50, 50])

  const rates = result.runs.map(({rate}) => rate).sort((a, b) => a - b)
  expect(result.rate).toEqual({min: rates[0], median: rates[1], max: rates[2]})
  const {state} = await nats.json('stream info WARM')
  expect(state.messages).toBeGreaterThan(150)
})

test('publishers do not delay the subscribers in their thread', async () => {
  const {run} = await bench(nats, 'pubsub p.shared --msgs 2000 --rate 500 --subscribers 3')
  // Delayed subscribers would receive most messages seconds later. A busy machine causes only
  // milliseconds.
  for (const {latency} of run.clients) expect(latency!.p50).toBeLessThan((run.seconds * 1e6) / 10)
})

test('--rate and --duration', async () => {
  const {run, result} = await bench(nats, 'pubsub p.rate --rate 500 --duration 1s --clients 2')
  expect(run.messages).toBe(run.publishers!.messages)
  expectRate(run, 500, result)
})

test('latency is measured from the scheduled time', async () => {
  const {run} = await bench(nats, 'pubsub p.latency --rate 100 --msgs 50')
  expect(run.latency!.count).toBe(50)
  expect(run.latency!.min).toBeGreaterThan(0)
  // Messages that are sent on time do not take seconds.
  expect(run.latency!.p50).toBeLessThan(1e6)
})

test('latency accepts many subjects and --duration', async () => {
  const {run, code} = await bench(
    nats,
    'latency l.many --rate 200 --duration 500ms --multisubject --multisubjectmax 3',
  )
  expect(code).toBe(0)
  expect(run.rate).toBeLessThanOrEqual(202)
  expect(run.lost).toBe(0)
})

test('a pause of the responder affects the latency of all messages that were due meanwhile', async () => {
  let held: (() => void)[] | undefined = []
  client.nc.subscribe('l.slow', {
    callback: (_, msg) => {
      if (!held) {
        msg.respond()
        return
      }

      held.push(() => msg.respond())
      if (held.length === 1) {
        setTimeout(() => {
          for (const answer of held!) answer()
          held = undefined
        }, 500)
      }
    },
  })

  const {run} = await bench(nats, 'latency l.slow --request --rate 200 --msgs 200')
  expect(run).toMatchObject({messages: 200, retries: 0, errors: 0})

  // About half of the requests were due while the responder was paused; half of those waited for
  // more than 250 ms.
  expect(run.latency!.max).toBeGreaterThan(450_000)
  expect(run.latency!.p90).toBeGreaterThan(200_000)
})

test('a slow response is no backlog, also in a run without a search', async () => {
  const {nc} = client
  let count = 0
  nc.subscribe('uneven', {
    callback: (_, request) => void setTimeout(() => request.respond(), ++count % 10 ? 0 : 300),
  })
  const {run, result, code} = await bench(nats, 'latency uneven --request --rate 100 --duration 5s')
  expect(code).toBe(0)
  expect(run.seconds).toBeGreaterThan(5.2)
  expect(result.warnings).toEqual([])
})

// A loaded system suspends a client that busy-waits, which adds milliseconds to its latencies.
test.each([
  'latency l.idle --rate 1000',
  'latency echo --request --rate 1000',
  'service request echo --rate 200',
  'js pub sync idle.sync --create --stream IDLE_SYNC --rate 500',
  'js pub atomic idle.atomic --create --stream IDLE_ATOMIC --batch 5 --rate 500',
  'kv put --bucket IDLE --rate 500',
])('%s leaves the processor idle between messages', async (words) => {
  const {run} = await bench(nats, `${words} --duration 2s`)
  expect(run.client_load.utilization).toBeLessThan(0.5)
})

test('latency leaves out the delay of its timer', async () => {
  const {run} = await bench(nats, 'latency l.timer --rate 20k --duration 1s')
  const {run: reference} = await bench(nats, 'pubsub l.timer --rate 20k --duration 1s')
  expect(run.latency!.p50).toBeLessThan(reference.latency!.p50 + 300)
})
