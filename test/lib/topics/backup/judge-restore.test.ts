import {expect, test} from 'vitest'
import {
  judgeRestore,
  lacksQuorum,
  type Restored,
  type Sample,
} from '#topics/backup/judge-restore.ts'

const SAVED = '2026-01-01T00:00:00Z'
const LATER = '2026-01-02T00:00:00Z'
const STATE = {messages: 10, first_seq: 1, last_seq: 10, first_ts: SAVED, last_ts: SAVED}

const restore = (consumers: object[] = [], replicas = 3) =>
  ({backup: {config: {name: 'S', num_replicas: replicas}, state: STATE}, consumers}) as Restored

/** A stream whose replica B is current, unless `peer` says otherwise. */
const stream = (peer: object = {}, state: object = {}) =>
  ({
    config: {num_replicas: 3},
    state: {...STATE, consumer_count: 0, ...state},
    cluster: {leader: 'A', replicas: [{name: 'B', current: true, active: 1e8, ...peer}]},
  }) as Sample['stream']

/** A sample for each second. */
const each = (...streams: Sample['stream'][]): Sample[] =>
  streams.map((stream, i) => ({ms: 1000 * i, stream, consumers: ['C']}))
const repeat = (count: number, one: Sample['stream']) => Array(count).fill(one)
const judge = (...streams: Sample['stream'][]) =>
  judgeRestore(restore([{name: 'C', durable_name: 'C'}]), each(...streams))

test('current replicas are trusted after 6 s, and 1 s after a lag', () => {
  expect(judge(...repeat(6, stream())).status).toBe('open')
  expect(judge(...repeat(7, stream()))).toEqual({status: 'confirmed', lacks: [], offline: []})

  const lagging = repeat(8, stream({current: false, lag: 3}))
  expect(judge(...lagging).lacks).toEqual([{text: 'the replica on B has a lag of 3', amount: 4}])
  expect(judge(...lagging, stream()).status).toBe('open')
  expect(judge(...lagging, stream(), stream()).status).toBe('confirmed')
})

test('a lag of only newer messages is no lack', () => {
  const busy = stream({current: false, lag: 5}, {last_seq: 15, messages: 15})
  expect(judge(...repeat(7, busy)).status).toBe('confirmed')
})

test('a silent replica is not current, and then offline', () => {
  expect(judge(...repeat(7, stream({active: 1.9e9}))).status).toBe('confirmed')
  expect(judge(...repeat(7, stream({active: 2.1e9}))).lacks).toMatchObject([
    {text: 'the replica on B is not current'},
  ])
  expect(judge(...repeat(7, stream({active: 5.1e9})))).toMatchObject({
    status: 'confirmed',
    offline: ['B'],
  })
})

test('the last leader is named when none answers', () => {
  expect(judge(stream(), 'no answer').lacks[0]!.text).toContain('start A')
})

test.each([
  ['is empty', {messages: 0, first_seq: 0, last_seq: 0}, 'replaced'],
  ['has only new messages under old sequences', {first_ts: LATER}, 'replaced'],
  ['was drained by workers', {messages: 0, first_seq: 11}, 'open'],
  ['was drained and filled again', {first_seq: 11, last_seq: 20, first_ts: LATER}, 'open'],
])('a stream that %s', (_, state, status) => {
  expect(judge(stream({}, state)).status).toBe(status)
})

test('nothing is waited for that cannot be seen', () => {
  const durable = restore([{name: 'C', durable_name: 'C'}])
  expect(judgeRestore(durable, [{ms: 0}]).status).toBe('confirmed')
  expect(judgeRestore(restore([], 1), []).status).toBe('confirmed')
})

test('a consumer is waited for until it is listed, or may have expired', () => {
  const restored = restore([{name: 'C', durable_name: 'C'}, {name: 'E'}], 1)
  const listMissing = (...samples: Sample[]) => judgeRestore(restored, samples).lacks[0]?.text
  expect(listMissing({ms: 0, consumers: []})).toMatch(/: C, E$/)
  expect(listMissing({ms: 5001, consumers: []})).toMatch(/: C$/)
  expect(listMissing({ms: 0, consumers: ['C']}, {ms: 5001, consumers: []})).toBeUndefined()
})

test('only the last sample decides whether a stream lacks a quorum', () => {
  const lacks = (...streams: Sample['stream'][]) => lacksQuorum(restore(), each(...streams))
  expect(lacks(stream(), 'no answer')).toBe(true)
  expect(lacks(stream({offline: true}))).toBe(true)
  expect(lacks('no answer', stream({current: false, lag: 3}))).toBe(false)
  // The user may not ask.
  expect(lacks(undefined)).toBe(false)
})
