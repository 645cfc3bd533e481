import {expect, test} from 'vitest'
import {createResult} from '#support/fixtures/bench-results.ts'
import {listOutdated} from '#topics/bench/report/compare/outdated.ts'
import type {AgentFacts} from '#topics/bench/result/result.ts'

function resultOf(version: string, agents: string[]) {
  const result = createResult('pub')
  result.environment.nats = version
  return {...result, agents: agents.map((nats) => ({environment: {nats}}) as AgentFacts)}
}

test.each([
  ['0.4.0', []],
  ['0.6.0', ['0.4.0', '0.6.0', '0.4.0']],
])('a result of %s with the agents %j gets one warning', (version, agents) => {
  expect(listOutdated(resultOf(version, agents))).toEqual([
    expect.stringContaining('nats 0.4.0 measured with an older method'),
  ])
})

test.each(['0.5.0', '0.6.0', '1.0.0'])('a result of %s gets none', (version) => {
  expect(listOutdated(resultOf(version, [version]))).toEqual([])
})

test('a search of 0.6.0 gets one', () => {
  const result = resultOf('0.6.0', [])
  expect(listOutdated({...result, plan: {...result.plan, findRate: true}})).toHaveLength(1)
})

test.each([
  [{kind: 'js consume', consumer: {doubleAck: true, acks: 'explicit'}}, 1],
  [{kind: 'js fetch', consumer: {doubleAck: true, acks: 'none'}}, 0],
  [{kind: 'js consume', sleep: 10, consumer: {acks: 'explicit'}}, 0],
  [{kind: 'js pub async'}, 0],
])('%j gets %d with 0.13.0, and none with 0.14.0', (plan, count) => {
  expect(listOutdated({...resultOf('0.13.0', []), plan: plan as never})).toHaveLength(count)
  expect(listOutdated({...resultOf('0.14.0', []), plan: plan as never})).toEqual([])
})

test.each(['pub', 'kv get', 'js pub atomic', 'service serve'])(
  '%s with --sleep gets one before 0.16.0, but not from this program',
  (kind) => {
    const count = (version: string) =>
      listOutdated({...resultOf(version, []), plan: {kind, sleep: 10} as never}).length
    expect(['0.14.0', '0.16.0', VERSION].map(count)).toEqual([1, 0, 0])
  },
)

test.each([
  [{kind: 'latency', rate: 5000}, 1],
  [{kind: 'service request', rate: 500}, 1],
  [{kind: 'service request', rate: 501}, 0],
  [{kind: 'service request'}, 0],
  [{kind: 'js pub sync', rate: 2000, clients: 4}, 1],
  [{kind: 'js pub atomic', rate: 100}, 1],
  [{kind: 'kv put', findRate: true}, 1],
  [{kind: 'js pub async', rate: 100, batch: 1}, 1],
  [{kind: 'js pub async', rate: 100, batch: 500}, 0],
  [{kind: 'pubsub', rate: 100}, 0],
])('%j gets %d with 0.16.0, and none from this program', (plan, expected) => {
  const count = (version: string) =>
    listOutdated({...resultOf(version, []), plan: {clients: 1, ...plan} as never}).length
  expect(['0.16.0', VERSION].map(count)).toEqual([expected, 0])
})
