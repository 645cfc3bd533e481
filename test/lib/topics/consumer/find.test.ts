import {describe, expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {consumerWarnings} from '#core/jetstream/health/consumer.ts'
import {SILENT} from '#core/output/reporter.ts'
import {consumerFilter, type FindConsumerOptions} from '#topics/consumer/find.ts'
import {renderConsumerInfo} from '#topics/consumer/info.ts'
import {renderConsumerReport} from '#topics/consumer/report.ts'
import {renderConsumers} from '#topics/consumer/table.ts'

const NOW = Date.parse('2026-11-21T12:00:00Z')
const info = (name: string, fields: object = {}) =>
  ({name, stream_name: 'S', config: {}, created: '2026-11-21T10:00:00Z', ...fields}) as ConsumerInfo
const LIST = [
  info('idle'),
  info('busy', {
    delivered: {consumer_seq: 9, last_active: '2026-11-21T11:59:50Z'},
    num_pending: 9,
    num_ack_pending: 3,
    num_waiting: 2,
  }),
  info('push', {
    config: {deliver_subject: 'x', num_replicas: 3},
    push_bound: true,
    num_pending: 50,
  }),
  info('pinned', {
    config: {metadata: {'_nats.req.level': '1'}},
    cluster: {name: 'c', leader: 'n1', replicas: [{name: 'n2'}]},
    priority_groups: [{group: 'g', pinned_client_id: 'x'}],
  }),
]
const found = (options: FindConsumerOptions) =>
  consumerFilter(
    options,
    SILENT,
  )(LIST.map((info) => ({...info, ts: new Date(NOW).toISOString()})))
    .map(({name}) => name)
    .join(' ')

describe('consumerFilter', () => {
  test.each<[FindConsumerOptions, string]>([
    [{}, 'idle busy push pinned'],
    [{push: true}, 'push'],
    [{push: true, invert: true}, 'idle busy pinned'],
    [{bound: true}, 'busy push'],
    [{waiting: 3}, 'busy'],
    [{waiting: 2}, ''],
    [{waiting: 2, invert: true}, ''],
    [{'ack-pending': 4}, 'busy'],
    [{waiting: 1}, ''],
    [{waiting: 0}, 'idle push pinned'],
    [{waiting: 1, invert: true}, 'busy'],
    [{'ack-pending': 3, invert: true}, ''],
    [{'ack-pending': 0, invert: true}, 'busy'],
    [{pending: 10}, 'busy'],
    [{pending: 9}, ''],
    [{pending: 10, invert: true}, 'push'],
    [{idle: 60_000}, 'idle push pinned'],
    [{idle: 60_000, invert: true}, 'busy'],
    [{created: 7_200_000}, 'idle busy push pinned'],
    [{created: 7_200_001}, ''],
    [{replicas: 2}, 'idle busy pinned'],
    [{replicas: 2, invert: true}, 'push pinned'],
    [{replicas: 0}, 'idle busy push pinned'],
    [{replicas: 3, invert: true}, 'push'],
    [{leader: 'n1'}, 'pinned'],
    [{pinned: true}, 'pinned'],
    [{'api-level': 1}, 'pinned'],
    [{'api-level': 0}, 'idle busy push pinned'],
    [{expression: 'state.num_pending > 10 or info.name == "busy"'}, 'busy push'],
    [{pull: true, expression: 'state.num_pending > 10', invert: true}, ''],
  ])('%j', (options, expected) => {
    expect(found(options)).toBe(expected)
  })
})

describe('incomplete responses of the API', () => {
  test.each([
    {},
    {config: {}, cluster: null, priority_groups: null, delivered: {}, ack_floor: {}},
    {
      config: {metadata: {}, filter_subjects: [], backoff: []},
      cluster: {name: 'c', replicas: [{}, {name: 'n2'}]},
    },
    {
      config: {priority_groups: ['a'], deliver_policy: 'of_the_future'},
      created: 'never',
      ts: 'now',
    },
  ])('are shown without the missing fields: %j', (fields) => {
    const odd = info('odd', fields)
    expect(renderConsumerInfo(odd)).toContain('Unprocessed Messages: 0')
    expect(String(renderConsumers([odd]))).toContain('│ odd')
    expect(String(renderConsumerReport([odd], {title: 'S', messages: new Map()}))).toContain(
      '│ odd',
    )
    expect(() => consumerWarnings(odd)).not.toThrow()

    expect(
      consumerFilter({idle: 1, created: 1, bound: true, pinned: true, replicas: 1}, SILENT)([odd]),
    ).toEqual([])
  })
})
