import {expect, test} from 'vitest'
import {readConsumer} from '#core/jetstream/api/consumers.ts'
import {readStreamInfo} from '#core/jetstream/api/streams.ts'
import {findAhead} from '#core/jetstream/health/progress/ahead.ts'
import {predictDeletion} from '#core/jetstream/health/progress/deletion.ts'
import {planNextPage} from '#core/system-api/paging.ts'
import {withoutQuorum} from '#topics/diagnosis/system/rules.ts'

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

test('a consumer is only ahead if a later sample of the stream has not reached it', () => {
  const earlier = sample(1005)
  expect(findAhead(earlier)).toEqual([])
  expect(findAhead({...sample(1020, {}, {}, 1010), earlier})).toEqual([])
  expect(findAhead({...sample(1005), earlier})).toHaveLength(1)
})

test('a consumer that waits for its start sequence is not ahead', () => {
  const waiting = sample(1999, {}, {config: {opt_start_seq: 2000}})
  expect(findAhead({...waiting, earlier: waiting})).toEqual([])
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
  expect([plan(), plan('idle')]).toEqual([{offset: 1, limit: 1}, {limit: 100_000}])
})
