import {expect, test} from 'vitest'
import {bench, counts, expectNotAhead} from '#support/run/bench.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const client = await connectTo(url)
client.nc.subscribe('l.echo', {callback: (_, msg) => void msg.respond(msg.data)})

test.each(['latency l.pub', 'latency l.echo --request'])('%s', async (words) => {
  const {run, code} = await bench(nats, `${words} --rate 200 --msgs 101 --clients 2`)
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
  expectNotAhead(run, 200)
})

test.each([
  ['latency l.pub', 'publishing 2 messages'],
  ['latency l.echo --request', 'requesting 2 messages'],
])('%s describes its task', async (words, task) => {
  const {stderr} = await nats(`bench ${words} --msgs 2`)
  expect(stderr).toContain(`[1] Starting Core NATS latency, ${task}\n`)
})

test('latency accepts many subjects', async () => {
  const inbox = await client.listen('l.many.>')
  const {run} = await bench(nats, 'latency l.many --msgs 6 --multisubject --multisubjectmax 3')
  expect(run).toMatchObject({messages: 6, lost: 0})
  expect(new Set((await inbox.until(6)).map(({subject}) => subject)).size).toBe(3)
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
