// What the set-up of a benchmark does to its result.

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {brotliCompressSync, constants} from 'node:zlib'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {bench, readBenchmark} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const server = await startServer({jetstream: true})
const {nats} = server

const listServers = ({runs}: BenchmarkResult) => runs[0]!.clients.map(({server}) => server)

describe('servers', () => {
  test('get the clients in turn, also in threads and on agents', async () => {
    const cluster = await startCluster(3)
    const [a, b, c] = cluster.map(({name}) => name)
    for (const words of ['--msgs 8', '--msgs 2000']) {
      const {result} = await bench(cluster.nats, `pub x --clients 4 ${words}`)
      expect(listServers(result)).toEqual([a, b, c, a])
      expect(result.server).toMatchObject({name: a, url: cluster[0]!.url})
    }

    const agent = cluster.nats.start(`bench agent -s ${cluster[2]!.url},${cluster[1]!.url}`)
    await agent.waitFor('stderr', /is ready for/)
    const {result} = await bench(
      cluster[0]!.nats,
      'pub bench.x --clients 3 --msgs 9 --agents 1 --timeout 60s',
    )
    expect(listServers(result)).toEqual([c, b, c])
    expect(result.server).toMatchObject({name: c, url: cluster[2]!.url})

    await cluster[0]!.stop()
    const without = await bench(cluster.nats, 'pub x --clients 6 --msgs 6')
    expect(listServers(without.result)).toEqual([b, b, c, c, b, c])
    expect(without.result.server).toMatchObject({name: b, url: cluster[1]!.url})
  })

  test('take over the clients of one that fails', async () => {
    const [first, second] = [await startServer(), await startServer()]
    const before = await (await connectTo(first.url)).listen('x')
    const after = await (await connectTo(second.url)).listen('x')
    const running = nats.start(
      `bench pub x --rate 100 --duration 5m --json -s ${first.url},${second.url}`,
    )
    await before.until(1)
    await first.kill()
    await after.until(1)
    running.kill('SIGINT')
    const {stdout, stderr} = await running.done
    expect(readBenchmark(stdout, stderr).run.clients).toMatchObject([
      {server: first.name, reconnects: 1},
    ])
  })

  test('are compared with the leader, whose new replicas are current', async () => {
    const cluster = await startCluster(3)
    const {api} = await connectTo(cluster[0]!.url)
    const words = 'js pub sync x --create --replicas 3 --maxbytes 1MB --msgs 5'
    const {result, stderr} = await bench(cluster.nats, words)
    expect(stderr).not.toContain('not ready')
    expect(result.leader).toBe((await api('STREAM.INFO.benchstream')).cluster.leader)
    expect((await bench(cluster.nats, 'js consume --msgs 5')).result.leader).toBe(result.leader)

    const cwd = temporaryFolder()
    const names: string[] = []
    for (const one of cluster) {
      writeFileSync(join(cwd, one.name), JSON.stringify((await bench(one.nats, words)).result))
      if (one.name !== result.leader) names.push(one.name)
    }
    const compare = async (...files: string[]) =>
      (await nats(['bench', 'compare', ...files], {cwd})).stderr
    expect(await compare(result.leader!, names[0]!)).toContain(
      '0 of 1 publishers instead of 1 of 1',
    )
    expect(await compare(...names)).not.toContain('leader')
  })
})

describe('with a distant server', () => {
  test.each([
    ['kv put --bucket FAR --maxbytes 1MB --rate 40', 'raise --clients'],
    [
      'js pub async far --create --stream FAR --maxbytes 1MB --batch 2 --rate 80',
      'raise --batch or --clients',
    ],
  ])('%s names the flag that allows the rate', async (words, remedy) => {
    const {url} = await startDelayingProxy(server, (_, now) => now + 300)
    const {result} = await bench(nats, `${words} --duration 2s -s ${url}`)
    expect(result.warnings.join()).toContain(remedy)
  })

  test('a rate does not wait for the first confirmation', async () => {
    // From the first message on, the server's answers are held until all messages were sent.
    const {url} = await startProxy(server, (client, upstream) => {
      let sent = 0
      client.pipe(upstream)
      client.on('data', ({length}) => {
        sent += length
        if (sent > 8192 && sent < 100 * 8192) upstream.pause()
        else upstream.resume()
      })
      upstream.on('data', (data) => setTimeout(() => client.write(data), 500))
    })
    const {run, code} = await bench(nats, `pub near --size 8KiB --msgs 100 --rate 400 -s ${url}`)
    expect([code, run.messages]).toEqual([0, 100])
  })
})

describe('a benchmark that overfills its stream', () => {
  test.each([
    'js pub async a --create --stream A',
    'js pub atomic b --create --stream B --batch 10',
    'js pub fast c --create --stream C',
    'js pubsub d --create --stream D',
    'kv put --bucket E --history 3',
  ])('says so, and names a limit that is enough: %s', async (kind) => {
    const words = `${kind} --size 16KiB --msgs 50 --repeat 3 --purge`
    const full = await bench(nats, `${words} --maxbytes 2MB`)
    expect(full.code).toBe(9)
    expect(full.stderr).toMatch(
      /Messages will fail: .* in 3 runs, .* limited to 2.0 MiB; use --maxbytes 3MB/,
    )
    expect(full.stderr).toMatch(/is full: use --maxbytes 3MB/)

    const fitting = await bench(nats, `${words} --maxbytes 3MB`)
    expect([fitting.code, fitting.stderr]).toEqual([0, expect.not.stringContaining('will fail')])
  })

  test('counts what the stream has', async () => {
    const words = 'js pub async f --create --stream F --size 16KiB --msgs 100 --maxbytes 2MB'
    expect((await bench(nats, words)).stderr).not.toContain('will fail')
    expect((await bench(nats, words)).stderr).toContain(
      'already has 1.6 MiB; use --purge or --maxbytes',
    )
    expect((await bench(nats, `${words} --purge`)).stderr).not.toContain('will fail')
  })

  test.each(['kv put --bucket G', 'object put --bucket H'])(
    'does not count what it replaces: %s',
    async (kind) => {
      const words = `${kind} --size 64KiB --maxbytes 2MB`
      for (const _ of [1, 2]) {
        const {code, stderr} = await bench(nats, `${words} --msgs 20 --repeat 2`)
        expect([code, stderr]).toEqual([0, expect.not.stringContaining('will fail')])
      }
      expect((await bench(nats, `${words} --msgs 40`)).stderr).toMatch(
        /will fail.*is full: use --maxbytes/s,
      )
    },
  )

  test('uses the limit that the account allows', async () => {
    const hosted = await startServer({
      jetstream: true,
      config:
        'accounts {A {jetstream {max_file: 4MB, max_mem: 4MB}, users [{user: a, password: a}]}}, no_auth_user: a',
    })
    const {stderr} = await hosted.nats('bench js pub async x --create --size 16KiB --msgs 300')
    expect(stderr).toMatch(/limited to 2.0 MiB\n.* if the account allows it/s)
  })
})

describe('--random-payload', () => {
  /** Returns a proxy, and a function for the share of its clients' data that remains if compressed. */
  async function record() {
    const chunks: Buffer[] = []
    const {url} = await startProxy(server, (client, upstream) => {
      client.on('data', (data: Buffer) => chunks.push(data))
      client.pipe(upstream).pipe(client)
    })
    const params = {[constants.BROTLI_PARAM_QUALITY]: 4, [constants.BROTLI_PARAM_LGWIN]: 24}
    const measure = () => {
      const all = Buffer.concat(chunks.splice(0))
      return brotliCompressSync(all, {params}).length / all.length
    }
    return {url, measure}
  }

  const STREAM = 'r --create --purge --stream R --maxbytes 10MB'
  test.each([
    'pub p',
    'pubsub p --clients 2',
    'latency p',
    `js pub sync ${STREAM}`,
    `js pub async ${STREAM} --dedup`,
    `js pub atomic ${STREAM}`,
    `js pub fast ${STREAM}`,
    `js pubsub ${STREAM}`,
    'kv put --bucket R --maxbytes 10MB',
    'object put --bucket R --maxbytes 10MB',
  ])('does not compress: %s', async (kind) => {
    const {url, measure} = await record()
    const {code, run} = await bench(
      nats,
      `${kind} --size 12KiB --msgs 150 --random-payload -s ${url}`,
    )
    expect([code, run.messages]).toEqual([0, 150])
    expect(measure()).toBeGreaterThan(0.85)
  })

  test('applies to requests and replies of a plan on an agent, and is not the default', async () => {
    const {url, measure} = await record()
    await nats.start(`bench agent -s ${url}`).waitFor('stderr', /is ready for/)
    for (const isRandom of [true, false]) {
      const jobs = '[{kind: service serve}, {kind: service request, msgs: 100}]'
      const plan = `{defaults: {subject: bench.s, size: 32KiB, random-payload: ${isRandom}}, stages: [{name: s, jobs: ${jobs}}]}`
      const {code, stderr} = await nats(['bench', 'run', plan, '--agents', '1', '--timeout', '60s'])
      expect(code, stderr).toBe(0)
      expect(measure()).toBeCloseTo(isRandom ? 1 : 0, 1)
    }
  })

  test('is refused with --payload', async () => {
    const file = join(temporaryFolder(), 'body')
    writeFileSync(file, 'body')
    const {code, stderr} = await nats(['bench', 'pub', 'p', '--random-payload', '--payload', file])
    expect([code, stderr]).toEqual([2, expect.stringContaining('cannot be combined')])
  })
})
