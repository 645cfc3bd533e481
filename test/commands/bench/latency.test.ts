import {expect, test} from 'vitest'
import {bench, counts, expectRate} from '../../support/run/bench.ts'
import {testRefusals} from '../../support/run/refusals.ts'
import {connectTo} from '../../support/servers/client.ts'
import {startServer} from '../../support/servers/server.ts'

const {nats, url} = await startServer()
const client = await connectTo(url)
client.nc.subscribe('l.echo', {callback: (_, msg) => void msg.respond(msg.data)})
await client.nc.flush()

test.each(['latency l.pub', 'latency l.echo --request'])('%s', async (words) => {
  const {run, result, code} = await bench(nats, `${words} --rate 200 --msgs 101 --clients 2`)
  expect({code, counts: counts(run)}).toEqual({code: 0, counts: [51, 50]})
  expect(run).toMatchObject({
    messages: 101,
    bytes: 101 * 128,
    lost: 0,
    duplicates: 0,
    errors: 0,
    retries: 0,
  })
  expect(run.latency).toMatchObject({count: 101})
  expectRate(run, 200, result)
})

test.each([
  ['latency l.pub', 'publishing 2 messages'],
  ['latency l.echo --request', 'requesting 2 messages'],
])('%s describes its task', async (words, task) => {
  const {stderr} = await nats(`bench ${words} --msgs 2`)
  expect(stderr).toContain(`[1] Starting Core NATS latency, ${task}\n`)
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
  await client.nc.flush()

  const {run} = await bench(nats, 'latency l.slow --request --rate 200 --msgs 200')
  expect(run).toMatchObject({messages: 200, retries: 0, errors: 0})

  // About half of the requests were due while the responder was paused; half of those waited for
  // more than 250 ms.
  expect(run.latency!.max).toBeGreaterThan(450_000)
  expect(run.latency!.p90).toBeGreaterThan(200_000)
})

test('a request without responders fails', async () => {
  await nats.fails('bench latency l.nobody --request --msgs 5', 7, 'no responders')
})

testRefusals('bench latency', [
  ['l --size 7', '--size must be at least 8 bytes'],
  ['l --rate abc', '--throughput'],
  ['l --msgs 0', '--msgs'],
  ['l.>', 'wildcard'],
])
