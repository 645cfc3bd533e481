import {expect, test} from 'vitest'
import {createLatency, createResult, createRun} from '#support/fixtures/bench-results.ts'
import type {BenchmarkPlan} from '#topics/bench/kinds/index.ts'
import {findClientLimit} from '#topics/bench/result/client-limit.ts'
import type {ClientResult} from '#topics/bench/result/result.ts'

/** `shortest` is the shortest latency in milliseconds. Each client runs for 10 seconds. */
type Measured = Partial<ClientResult> & {rate: number; shortest: number; busy?: number}

function limitOf(plan: Partial<BenchmarkPlan>, {shortest, busy = 0.2, ...given}: Measured) {
  const latency = createLatency([shortest, 3000, 3000])
  const client = {messages: 10 * given.rate, seconds: 10, latency, rtt: 0.2, ...given}
  const run = createRun(Array(plan.clients ?? 1).fill(client), {
    client_load: {utilization: busy, delay_p99: 1},
  })
  return findClientLimit(createResult('pub', [run], {plan}).plan, run)
}

const ASYNC = {kind: 'js pub async', batch: 500, rate: 8000} as const
const SYNC = {kind: 'js pub sync', rate: 1000} as const

test.each<[plan: Partial<BenchmarkPlan>, measured: Measured, limit: string]>([
  [
    ASYNC,
    {rate: 2400, shortest: 200},
    'at most 500 messages in flight; raise --batch or --clients',
  ],
  [{...ASYNC, rate: 1e6}, {rate: 2400, shortest: 200}, '--batch'],
  [{...ASYNC, kind: 'js pub atomic'}, {rate: 2400, shortest: 260, rtt: 200}, '--batch'],
  [
    {...ASYNC, kind: 'js pub fast'},
    {rate: 2400, shortest: 260, rtt: 200},
    '--max-outstanding-acks',
  ],
  [SYNC, {rate: 95, shortest: 10}, 'at most 1 message in flight; raise --clients'],
  [{...SYNC, clients: 4}, {rate: 95, shortest: 12, quickest_answer: 10}, '--clients'],
  [ASYNC, {rate: 4000, shortest: 1, busy: 0.98}, 'CPU-bound (98 %)'],
])('the client limits %j', (plan, measured, limit) => {
  expect(limitOf(plan, measured)).toContain(limit)
})

test.each<[what: string, plan: Partial<BenchmarkPlan>, measured: Measured]>([
  ['no rate', {...ASYNC, rate: undefined}, {rate: 2400, shortest: 200}],
  ['a rate that is reached', {...ASYNC, rate: 2400}, {rate: 2400, shortest: 200, busy: 1}],
  ['a saturated server', ASYNC, {rate: 4000, shortest: 1}],
  ['a saturated server and a cold start', {...ASYNC, rate: 1e6}, {rate: 80_000, shortest: 20}],
  ['a saturated service', {...SYNC, clients: 4}, {rate: 25, shortest: 40, quickest_answer: 10}],
  ['large messages on a full link', {...SYNC, size: 32_768}, {rate: 8, shortest: 120}],
  ['a stall after busy waiting', SYNC, {rate: 980, shortest: 0.1, busy: 0.98}],
  ['a kind without a window', {kind: 'pub', rate: 8000}, {rate: 2400, shortest: 200}],
])('the client is not the limit with %s', (_, plan, measured) => {
  expect(limitOf(plan, measured)).toBeUndefined()
})
