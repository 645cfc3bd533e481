import {describe, expect, test} from 'vitest'
import {bench, counts, expectNotAhead} from '#support/run/bench.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const client = await connectTo(url)

describe('counts', () => {
  test.each<[words: string, publishers: number[], subscribers: number]>([
    ['--msgs 1', [1], 1],
    ['--msgs 2 --clients 3 --subscribers 2', [1, 1], 2],
    ['--msgs 10 --clients 3 --subscribers 3', [4, 3, 3], 3],
    ['--msgs 10000 --clients 3 --subscribers 2 --size 32', [3334, 3333, 3333], 2],
  ])('%s', async (words, publishers, subscribers) => {
    const {run, code} = await bench(nats, `pubsub p.counts ${words}`)
    const total = publishers.reduce((sum, count) => sum + count)
    expect(code).toBe(0)
    expect(counts(run)).toEqual([...publishers, ...Array<number>(subscribers).fill(total)])
    expect(run).toMatchObject({messages: subscribers * total, lost: 0, duplicates: 0, errors: 0})
    expect(run.publishers).toMatchObject({messages: total, errors: 0})
    expect(run.latency).toMatchObject({of: 'delivery', count: subscribers * total})
  })

  test('many subjects, several runs, a warm-up, headers', async () => {
    const words =
      '--msgs 100 --multisubject --multisubjectmax 7 --repeat 2 --warmup 200ms -H A:1 --size 100'
    const {result, code} = await bench(nats, `pubsub p.many ${words}`)
    expect(code).toBe(0)

    for (const run of result.runs) {
      expect(run).toMatchObject({messages: 100, lost: 0, duplicates: 0})
      expect(run.bytes).toBe(100 * (100 + 'NATS/1.0\r\nA: 1\r\n\r\n'.length))
    }
  })

  test('messages from other clients do not count', async () => {
    const other = setInterval(() => client.nc.publish('p.others', 'x'.repeat(128)), 1)
    const {run, code} = await bench(nats, 'pubsub p.others --msgs 200 --rate 1000')
    clearInterval(other)
    expect({code, messages: run.messages, duplicates: run.duplicates}).toEqual({
      code: 0,
      messages: 200,
      duplicates: 0,
    })
  })

  test('repeated messages count as duplicates', async () => {
    const copy = client.nc.subscribe('p.twice', {
      callback: (_, msg) => {
        if (!msg.headers) client.nc.publish('p.twice', msg.data, {headers: marked})
      },
    })

    const {headers} = await import('@nats-io/nats-core')
    const marked = headers()
    marked.append('Copied', '1')

    const {run} = await bench(nats, 'pubsub p.twice --msgs 100 --rate 200')
    copy.unsubscribe()
    expect(run).toMatchObject({messages: 100, lost: 0})
    expect(run.duplicates).toBeGreaterThan(50)
  })
})

test('with --rate, each message has a latency', async () => {
  const {run} = await bench(nats, 'pubsub p.rate --rate 500 --msgs 50 --clients 2')
  expect(run.latency).toMatchObject({count: 50})
  expectNotAhead(run, 500)
})

testRefusals('bench pubsub', [
  ['p --size 27', '--size must be at least 28 bytes'],
  ['p --subscribers 0', '--subscribers'],
  ['p --subscribers 10001', '--subscribers'],
  ['p --clients 0', '--clients'],
  ['p --msgs 0', '--msgs'],
  ['p.* --msgs 1', 'wildcard'],
])
