import {describe, expect, test} from 'vitest'
import {readConsumer} from '../../../../src/lib/core/jetstream/consumers.ts'
import {predictDeletion} from '../../../../src/lib/core/jetstream/progress/deletion.ts'
import {findAhead, findSkipped} from '../../../../src/lib/core/jetstream/progress/position.ts'
import {readStreamInfo} from '../../../../src/lib/core/jetstream/streams.ts'
import {planNextPage} from '../../../../src/lib/core/system-api/paging.ts'
import {withoutQuorum} from '../../../../src/lib/topics/diagnosis/rules.ts'

const at = (second: number) => new Date(1e12 + 1000 * second).toISOString()

function sample(position: number, config = {}, consumer = {}, last = 1000) {
  const state = {messages: 100, first_seq: 901, last_seq: last, first_ts: at(10), last_ts: at(59)}
  return {
    info: readStreamInfo({ts: at(60), config: {name: 'S', subjects: ['s.*'], ...config}, state}),
    consumers: [
      readConsumer({name: 'C', created: at(0), delivered: {stream_seq: position}, ...consumer}),
    ],
  }
}

describe('missed messages', () => {
  const FULL = {max_msgs: 100}
  const filtered = {config: {filter_subject: 's.a'}}

  test.each([
    ['a limit', sample(0, FULL), 'critical'],
    ['a TTL', sample(0, {allow_msg_ttl: true}), 'critical'],
    ['an unread filter', sample(0, FULL, {...filtered, num_pending: 1}), 'warning'],
    ['a filter that matches nothing', sample(0, FULL, filtered), undefined],
    ['a consumer at the first message', sample(900, FULL), undefined],
    ['a new consumer', sample(0, FULL, {created: at(30)}), undefined],
    ['no limit', sample(0), undefined],
  ])('with %s', (_, observation, severity) => {
    expect(findSkipped(observation)[0]?.severity).toBe(severity)
  })
})

test('a consumer is only ahead if a later sample of the stream has not reached it', () => {
  const earlier = sample(1005)
  expect(findAhead(earlier)).toEqual([])
  expect(findAhead({...sample(1020, {}, {}, 1010), earlier})).toEqual([])
  expect(findAhead({...sample(1005), earlier})).toHaveLength(1)
})

test.each([
  [60e9, 'message TTL of 1m0s'],
  [undefined, 'max age of 2m0s'],
  [Infinity, undefined],
])('with a TTL of %d, the limit is: %s', (ttl, limit) => {
  const age = {ms: 115_000, precision: 'exactly'} as const
  const {info} = sample(900, {max_age: 120e9})
  expect(predictDeletion(info, {messages: 100, distance: 100, age, ttl})?.limit).toBe(limit)
})

test('an election is no lost quorum', () => {
  const members = ['a', 'b'].map((name) => ({name, leader: ''}))
  expect(withoutQuorum('S', {size: 3, members, peers: []})).toMatchObject([
    {severity: 'warning', evidence: expect.stringContaining('is electing a leader')},
  ])
})

test('connections in a changing order are requested at once', () => {
  const plan = (sort?: string) =>
    planNextPage({kind: 'CONNZ', options: {sort}}, {connections: [{}], total: 2}, {}).next
  expect([plan(), plan('idle')]).toEqual([{offset: 1}, {limit: 100_000}])
})
