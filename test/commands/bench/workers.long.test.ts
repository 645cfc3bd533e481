// Slow services and workers, whose true figures are known.
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Msg} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

async function start() {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await client.createStream('JOBS')
  async function bench(line: string | string[]) {
    const words = typeof line === 'string' ? line.split(' ') : line
    const {stdout, stderr, code} = await server.nats(['bench', ...words, '--json'], {alone: true})
    return {result: JSON.parse(stdout), stderr, code}
  }
  async function serve(handle: (request: Msg, count: number) => unknown) {
    const service = client.nc.subscribe('work', {
      callback: (_, request) => void handle(request, service.getReceived()),
    })
    await client.nc.flush()
    return service
  }
  return {nats: server.nats, client, bench, serve}
}

const toPlan = (...jobs: object[]) => JSON.stringify({stages: [{name: 'work', jobs}]})

describe('a service', () => {
  test.each(['service request work', 'latency work --request --rate 100'])(
    'gets each request of %s once, and its late answers count',
    async (line) => {
      const {bench, serve} = await start()
      const service = await serve((request) => setTimeout(() => request.respond(), 3000))
      const {result, code} = await bench(`${line} --msgs 2 --timeout 2s`)
      expect(result.runs[0]).toMatchObject({messages: 2, retries: 0, errors: 0})
      expect([service.getReceived(), code]).toEqual([2, 0])
    },
  )

  test('that loses a request does not stop the run', async () => {
    const {bench, serve} = await start()
    const service = await serve((request, count) => count !== 3 && request.respond())
    const {result, stderr, code} = await bench('service request work --msgs 10 --timeout 2s')
    expect(result.runs[0]).toMatchObject({sent: 10, messages: 9, errors: 1})
    expect(stderr).toContain('1 message failed: the service did not answer')
    expect([service.getReceived(), code]).toEqual([10, 9])
  })

  test.each([1, 10])('that loses the last request does not hold up %i clients', async (clients) => {
    const {bench, serve} = await start()
    await serve((request, count) => count < 10 && request.respond())
    const flags = `--msgs 10 --clients ${clients} --timeout 2s --assert errors<100`
    const {result, code} = await bench(`service request work ${flags}`)
    expect([result.runs[0].errors, code]).toEqual([1, 0])
  })

  test.each(['service request work', 'latency work --request --rate 50'])(
    'that answers one client after the other loses no request of %s',
    async (line) => {
      const {bench, serve} = await start()
      await serve((request, count) => setTimeout(() => request.respond(), count * 500))
      const {result, code} = await bench(`${line} --msgs 10 --clients 10 --timeout 2s`)
      expect(result.runs[0]).toMatchObject({messages: 10, errors: 0})
      expect(code).toBe(0)
    },
  )

  const SEARCH = 'latency work --request --find-rate --duration 1s --timeout 2s'

  test('may fail as often in a search as the assertions allow', async () => {
    const {bench, serve} = await start()
    await serve((request, count) => count % 30 !== 3 && request.respond())
    const {result, code} = await bench(`${SEARCH} --rate 10 --assert errors<5`)
    expect([result.highest_rate, code]).toEqual([10, 0])
  })

  test('that does a part of the requests is not reported with all of them', async () => {
    const {bench, serve} = await start()
    await serve((request, count) => count % 10 < 7 && request.respond())
    const {result} = await bench(`${SEARCH} --rate 100 --assert errors<1000`)
    expect(result.steps[0].wanted_rate).toBe(6.25)
    expect(result.highest_rate).toBeLessThan(80)
  })

  test('that dies leaves the search with its best rate', async () => {
    const {nats, serve} = await start()
    const service = await serve((request) => request.respond())
    const search = nats.start(`bench ${SEARCH} --idle-timeout 3s`, {alone: true})
    await expect.poll(() => search.stdout() + search.stderr()).toContain('passed')
    service.unsubscribe()
    const {stdout, stderr, code} = await search.done
    expect(stdout).toMatch(/Highest rate so far, not confirmed: \d/)
    expect([stderr, code]).toEqual([expect.stringContaining('no responders'), 7])
  })
})

test('the backlog includes prefetched jobs that have no further delivery', async () => {
  const {nats, bench, client} = await start()
  await nats('consumer add JOBS ONCE --pull --max-deliver 1 --wait 1h --defaults')
  await client.storeNumbers('jobs.a', 100)
  const {result} = await bench(
    'js consume --stream JOBS --consumer ONCE --sleep 200ms --duration 1s',
  )
  expect(result.runs[0].backlog).toBe(100 - result.runs[0].messages)
})

test('each run reads a stream without publishers from its start', async () => {
  const {bench, client} = await start()
  await client.storeNumbers('jobs.a', 100)
  const {result} = await bench('js consume --stream JOBS --msgs 60 --repeat 2')
  expect(result.runs).toMatchObject(Array(2).fill({messages: 60, backlog: 40}))
})

test.each(['consume', 'fetch'])(
  'js %s takes only what it finishes within the ack wait',
  async (kind) => {
    const {bench, client} = await start()
    await client.storeNumbers('jobs.a', 200)
    const {result} = await bench(
      `js ${kind} --stream JOBS --msgs 200 --clients 2 --sleep 50ms --idle-timeout 9s`,
    )
    expect(result.runs[0]).toMatchObject({messages: 200, redelivered: 0, backlog: 0})
    // The messages are older than the run.
    expect(result.runs[0].latency?.of).toBe(kind === 'fetch' ? 'fetch' : undefined)
  },
)

test('the table, CSV and HTML of a sweep show the backlog, and say what the latency is', async () => {
  const {nats, client} = await start()
  const cwd = temporaryFolder()
  await client.storeNumbers('jobs.a', 787)
  const plan = toPlan({kind: 'js fetch', stream: 'JOBS', msgs: 10, sweep: {clients: [1, 2]}})
  const {stdout} = await nats(['bench', 'run', plan, '--html=r.html'], {
    cwd,
    alone: true,
  })
  const page = readFileSync(join(cwd, 'r.html'), 'utf8')
  for (const text of [stdout, page]) {
    expect(text).toMatch(/Backlog.*\b777\b/s)
    expect(text).toContain('js fetch: latency of fetch')
  }
  const csv = await nats('bench js fetch --stream JOBS --msgs 10 --csv -', {alone: true})
  expect(csv.stdout).toMatch(/,Backlog$.*,total,[^\n]*,777$/ms)
})
