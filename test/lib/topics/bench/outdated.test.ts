import {expect, test} from 'vitest'
import {listKnownFaults} from '../../../../src/lib/topics/bench/compare/outdated.ts'
import type {BenchmarkPlan} from '../../../../src/lib/topics/bench/kinds/index.ts'
import type {AgentFacts, BenchmarkResult} from '../../../../src/lib/topics/bench/result.ts'
import {createResult, createRun} from '../../../support/fixtures/bench-results.ts'

type Plan = Partial<BenchmarkPlan>

/** A result of `pub` with 1,000 of 1,000 messages, unless the plan says otherwise. */
function resultOf(version: string, plan: Plan, stream?: BenchmarkResult['stream']) {
  const result = createResult('pub', undefined, {plan, stream})
  result.environment.nats = version
  return result
}

test.each<[version: string, plan: Plan, fault: string]>([
  ['0.0.9', {}, 'had wrong benchmark results'],
  ['0.2.0', {kind: 'js pubsub'}, 'could overlook lost messages'],
  ['0.3.0', {duration: 1000, messages: undefined}, 'dropped what was unanswered'],
  ['0.3.0', {kind: 'latency', duration: 1000, messages: 2000}, 'dropped what was unanswered'],
  ['0.3.0', {rate: 10}, 'its own timer'],
  ['0.3.0', {kind: 'pubsub', rate: 10}, 'its own timer'],
  ['0.3.0', {kind: 'js pubsub', rate: 10, batch: 500}, 'its own timer'],
  ['0.3.0', {kind: 'js pub async', rate: 10, batch: 500}, 'its own timer'],
  ['0.3.0', {kind: 'js pub atomic', rate: 10, batch: 1}, 'its own timer'],
  ['0.3.0', {kind: 'js pub fast', rate: 10}, 'its own timer'],
  ['0.3.0', {kind: 'js pub fast', sleep: 10}, 'its own timer'],
  ['0.4.0', {kind: 'js consume', duration: 1000, messages: undefined}, 'too low a rate'],
  ['0.4.0', {kind: 'js fetch', duration: 1000, messages: 2000}, 'too low a rate'],
  ['0.4.0', {kind: 'js pub async', size: 65_536, batch: 500}, 'not comparable'],
  ['0.4.0', {kind: 'js pub fast', size: 65_536, batch: 500}, 'not comparable'],
  ['0.4.0', {kind: 'js pubsub', size: 65_536, batch: 500}, 'not comparable'],
])('a result of %s with %j is wrong', (version, plan, fault) => {
  expect(listKnownFaults(resultOf(version, plan))).toEqual([expect.stringContaining(fault)])
})

test.each<[version: string, plan: Plan]>([
  ['0.1.0', {}],
  ['0.3.0', {kind: 'js pubsub'}],
  ['0.3.0', {duration: 1000}],
  ['0.3.0', {kind: 'sub', duration: 1000, messages: undefined}],
  ['0.3.0', {kind: 'latency', rate: 10}],
  ['0.3.0', {kind: 'js pub sync', rate: 10}],
  ['0.3.0', {kind: 'js pub async', rate: 10, batch: 1}],
  ['0.3.0', {sleep: 10}],
  ['0.4.0', {kind: 'js consume', duration: 1000}],
  ['0.5.0', {kind: 'js consume', duration: 1000, messages: undefined}],
  ['0.4.0', {kind: 'js pubsub', rate: 10, duration: 1000, messages: undefined}],
  ['0.4.0', {kind: 'js pub async', batch: 500}],
  ['0.4.0', {kind: 'js pub async', size: 65_536, batch: 10}],
  ['0.4.0', {kind: 'js pub async', size: 65_536, batch: 500, rate: 10}],
  ['0.4.0', {kind: 'js pub sync', size: 65_536}],
  ['0.5.0', {kind: 'js pub async', size: 65_536, batch: 500}],
])('a result of %s with %j is right', (version, plan) => {
  expect(listKnownFaults(resultOf(version, plan))).toEqual([])
})

test('a result of 0.1.0 is wrong if its bucket is not the planned one', () => {
  const stream = {name: 'KV_B', storage: 'file', num_replicas: 1} as const
  const faults = (version: string, bucket: Partial<Plan['bucket']>) =>
    listKnownFaults(resultOf(version, {kind: 'kv put', bucket: {name: 'B', ...bucket}}, stream))

  expect(faults('0.1.0', {storage: 'memory'})).toEqual([
    'nats 0.1.0 ignored --storage and --replicas for an existing bucket; repeat the benchmark',
  ])
  expect(faults('0.1.0', {replicas: 3})).toHaveLength(1)
  expect(faults('0.1.0', {storage: 'file'})).toEqual([])
  expect(faults('0.2.0', {storage: 'memory'})).toEqual([])
})

test('js pubsub of 0.2.0 invented loss with a subject transform', () => {
  const stream = {name: 'S', subject_transform: {src: 'a', dest: 'b'}}
  const faults = (version: string) =>
    listKnownFaults(resultOf(version, {kind: 'js pubsub'}, stream))

  expect(faults('0.2.0')).toContainEqual(expect.stringContaining('subject transform'))
  expect(faults('0.3.0')).toEqual([])
})

test.each([
  {nats: '0.2.0', threads: 2, utilization: 0, count: 1},
  {nats: '0.2.0', threads: 1, utilization: 0, count: 0},
  {nats: '0.2.0', threads: 2, utilization: 0.5, count: 0},
  {nats: '0.3.0', threads: 2, utilization: 0, count: 0},
])('threads have wrong times or not: %j', ({utilization, count, ...environment}) => {
  const result = createResult('pub', [createRun([{}], {client_load: {utilization, delay_p99: 0}})])
  Object.assign(result.environment, environment)
  expect(listKnownFaults(result)).toHaveLength(count)

  result.agents = [{environment: result.environment} as AgentFacts]
  result.environment = {...result.environment, threads: 0}
  expect(listKnownFaults(result)).toHaveLength(count)
})

test.each([
  ['0.3.0', [expect.stringContaining('agent load1: nats 0.3.0 counted the delay')]],
  ['98.0.0', []],
])('an agent of version %s has the faults of that version', (nats, faults) => {
  const result = resultOf('99.0.0', {rate: 50})
  result.agents = [{host: 'load1', environment: {...result.environment, nats}} as AgentFacts]
  expect(listKnownFaults(result)).toEqual(faults)
})

test.each([
  {version: '0.4.0', rate: 10, notSent: 5, count: 1},
  {version: '0.4.0', rate: 10, notSent: 0, count: 0},
  {version: '0.4.0', rate: undefined, notSent: 5, count: 0},
  {version: '0.5.0', rate: 10, notSent: 5, count: 0},
])('unsent messages are missing from the latencies or not: %j', (row) => {
  const result = resultOf(row.version, {rate: row.rate})
  Object.assign(result.runs[0]!, {not_sent: row.notSent, latency: {count: 1000}})
  expect(listKnownFaults(result)).toHaveLength(row.count)
})
