import {type BenchmarkPlan, type BenchKindName, kinds} from '../../src/lib/bench/kinds/index.ts'
import type {BenchmarkResult, ClientResult, Run} from '../../src/lib/bench/result.ts'
import {Latencies, type LatencyStats, mergeLatencies, type Totals} from '../../src/lib/bench/tally.ts'
import {spread} from '../../src/lib/bench/totals.ts'

/** A summary of latencies, given in milliseconds. */
export function createLatency(times: Iterable<number>, of = 'request'): LatencyStats {
  const latencies = new Latencies()
  for (const time of times) latencies.record(time)
  return latencies.summary(of)!
}

/** `count` latencies: half of them up to `median` milliseconds, and one in a thousand 100 times as long. */
export const tail = (count: number, median: number): LatencyStats =>
  createLatency(Array.from({length: count}, (_, i) => median * (0.5 + i / count) * (i > count * 0.999 ? 100 : 1)))

export const totals = (given: Partial<Totals> = {}): Totals => {
  const {messages = 1000, seconds = 1, bytes = messages * 128} = given
  return {
    messages,
    bytes,
    seconds,
    rate: seconds && messages / seconds,
    byte_rate: seconds && bytes / seconds,
    errors: 0,
    error_messages: [],
    retries: 0,
    reconnects: 0,
    lost: 0,
    duplicates: 0,
    redelivered: 0,
    ...given,
  }
}

/** A run of clients with these totals, which start together. */
export function createRun(clients: Partial<ClientResult>[], given: Partial<Run> = {}): Run {
  const all = clients.map(
    (client, i): ClientResult => ({client: i + 1, role: 'publisher', ...totals(client), ...client}),
  )
  const sum = (name: 'messages' | 'bytes' | 'errors' | 'lost') => all.reduce((total, client) => total + client[name], 0)
  const seconds = Math.max(...all.map((client) => client.seconds))
  const own = totals({
    messages: sum('messages'),
    bytes: sum('bytes'),
    errors: sum('errors'),
    lost: sum('lost'),
    seconds,
    latency: mergeLatencies(all.map(({latency}) => latency)),
  })
  const intervals = Math.ceil(seconds * 10)
  const messages = Array.from({length: intervals + 1}, (_, i) => Math.round((own.messages * i) / intervals))
  return {
    ...own,
    started: '2026-11-21T21:13:05.000Z',
    clients: all,
    timeline: {interval_ms: 100, messages},
    client_load: {utilization: 0.5, delay_p99: 1},
    ...given,
  }
}

/** A result with these runs; the default is one run with one client. */
export function createResult(
  kind: BenchKindName,
  runs: Run[] = [createRun([{}])],
  given: Partial<Omit<BenchmarkResult, 'plan'>> & {plan?: Partial<BenchmarkPlan>} = {},
): BenchmarkResult {
  return {
    format: 'nats-bench/1',
    id: 'RUN',
    started: '2026-11-21T21:13:05.000Z',
    timed: kinds[kind].timed,
    runs,
    rate: spread(runs.map(({rate}) => rate)),
    warnings: [],
    environment: {
      nats: '1.0.0',
      node: 'v20.19.0',
      platform: 'linux',
      arch: 'x64',
      cpu: 'AMD EPYC',
      cpus: 2,
      memory: 8 * 1024 ** 3,
      load: 0.25,
      threads: 1,
    },
    server: {
      name: 'n1',
      id: 'N1',
      version: '2.15.1',
      url: 'nats://127.0.0.1:4222',
      jetstream: true,
      tls: false,
      max_payload: 1_048_576,
      rtt: 0.2,
    },
    ...given,
    plan: {
      kind,
      clients: runs[0]?.clients.length ?? 1,
      messages: 1000,
      repeat: runs.length,
      idleTimeout: 30_000,
      size: 128,
      ...given.plan,
    },
  }
}
