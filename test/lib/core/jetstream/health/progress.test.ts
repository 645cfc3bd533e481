import {expect, test} from 'vitest'
import {findProgressProblems} from '#core/jetstream/health/progress/problems.ts'
import type {Sample} from '#core/jetstream/health/progress/sample.ts'

const NOW = Date.parse('2026-12-18T16:00:00Z')
const ago = (seconds: number) => new Date(NOW - 1000 * seconds).toISOString()

type Situation = {
  backlog: number
  /** Messages per second. */
  published: number
  processed: number
  /** Seconds since the oldest undelivered message was stored. */
  age: number
  stream?: object
  consumer?: object
}

/** A stream with a million messages, and its consumer, some seconds ago. */
function createSample(situation: Situation, seconds: number): Sample {
  const {backlog, published, processed, stream, consumer} = situation
  const last = 1_000_000 - published * seconds
  const position = 1_000_000 - backlog - processed * seconds
  const progress = {consumer_seq: position, stream_seq: position}
  const state = {messages: last, bytes: 100 * last, first_seq: 1, last_seq: last, consumer_count: 1}
  return {
    info: {
      config: {name: 'S', subjects: ['s'], ...stream},
      state: {...state, first_ts: ago(3000), last_ts: ago(seconds)},
      ts: ago(seconds),
    },
    consumers: [
      {
        stream_name: 'S',
        name: 'C',
        created: ago(3000),
        config: {ack_wait: 30e9},
        delivered: progress,
        ack_floor: progress,
        num_pending: last - position,
        ts: ago(seconds),
        ...consumer,
      },
    ],
  }
}

function describeProblems(situation: Situation): string[] {
  const next = {seq: 1_000_001 - situation.backlog, time: NOW - 1000 * situation.age}
  return findProgressProblems({
    ...createSample(situation, 0),
    earlier: createSample(situation, 2),
    next: new Map([['C', next]]),
  }).map(({severity, evidence}) => `${severity}: ${evidence}`)
}

const SLOW = {backlog: 57_000, published: 100, processed: 10, age: 570}

test.each<[string, Situation]>([
  ['a fast consumer', {backlog: 300_000, published: 50_000, processed: 50_000, age: 6}],
  ['a burst', {backlog: 500_000, published: 100_000, processed: 1000, age: 4}],
  ['a pause between batches', {backlog: 4000, published: 200, processed: 0, age: 20}],
  ['the end of a backlog', {backlog: 50_000, published: 100, processed: 10_000, age: 500}],
  ['a new consumer of old messages', {...SLOW, consumer: {created: ago(3)}}],
  ['a paused consumer', {...SLOW, processed: 0, consumer: {paused: true}}],
  [
    'jobs that take minutes',
    {backlog: 3, published: 0, processed: 0, age: 200, consumer: {config: {ack_wait: 600e9}}},
  ],
])('%s is not behind', (_, situation) => {
  expect(describeProblems(situation)).toEqual([])
})

test.each<[Situation, RegExp]>([
  [SLOW, /^warning: is 57,000 messages behind and growing by 90\/s, .* is 9m30s old; no limit/],
  [{...SLOW, processed: 100}, /^warning: .* and not catching up/],
  [{...SLOW, processed: 200}, /^warning: .* shrinking by 100\/s \(9m30s to go\)/],
  [{...SLOW, processed: 200, stream: {max_age: 3600e9}}, /^warning: .*; no limit deletes/],
  [{...SLOW, stream: {max_age: 3600e9}}, /^critical: .* max age of 1h0m0s .* in about 56m/],
  [{...SLOW, stream: {max_msgs: 1e6}}, /^warning: .* 1,000,000 messages .* in about 2h54m/],
  [{...SLOW, stream: {max_bytes: 1e8}}, /^warning: .* limit of 95 MiB .* in about 2h54m/],
  [{...SLOW, stream: {max_msgs: 1e6, discard: 'new'}}, /^warning: .*; no limit deletes/],
  [{...SLOW, processed: 0, consumer: {paused: true}, stream: {max_age: 3600e9}}, /^critical/],
])('describes backlog %#', (situation, expected) => {
  expect(describeProblems(situation)).toEqual([expect.stringMatching(expected)])
})

test('a work queue whose numbers differ only because it is busy has no stuck messages', () => {
  const createBusy = (seconds: number): Sample => {
    const situation = {backlog: 0, published: 100, processed: 100, age: 0}
    const sample = createSample({...situation, stream: {retention: 'workqueue'}}, seconds)
    const {state} = sample.info
    Object.assign(state, {messages: 10, first_seq: Number(state.last_seq) - 9})
    return sample
  }
  expect(findProgressProblems(createBusy(0))).toEqual([])
  expect(findProgressProblems({...createBusy(0), earlier: createBusy(2)})).toEqual([])
})
