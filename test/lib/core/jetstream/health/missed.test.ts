import {expect, test} from 'vitest'
import {readConsumer} from '#core/jetstream/api/consumers.ts'
import {readStreamInfo} from '#core/jetstream/api/streams.ts'
import {consumerProblems} from '#core/jetstream/health/consumer.ts'
import {findPossiblySkipped, findSkipped} from '#core/jetstream/health/progress/missed.ts'

const at = (second: number) => new Date(1e12 + 1000 * second).toISOString()

type Change = {config?: object; state?: object; consumer?: object}

/** A stream with the messages 901 to 1000, and a consumer that has delivered up to 800. */
function judge({config, state, consumer}: Change): string {
  const stored = {messages: 100, bytes: 10_000, num_subjects: 10, first_seq: 901, last_seq: 1000}
  const info = readStreamInfo({
    ts: at(100),
    created: at(0),
    config: {name: 'S', subjects: ['s.*'], retention: 'limits', ...config},
    state: {...stored, first_ts: at(80), last_ts: at(90), ...state},
  })
  const delivered = {consumer_seq: 5, stream_seq: 800, last_active: at(70)}
  const consumers = [
    readConsumer({name: 'C', ts: at(100), created: at(1), delivered, num_pending: 1, ...consumer}),
  ]
  const found = [...findSkipped({info, consumers}), ...findPossiblySkipped({info, consumers})]
  return found.map(({evidence}) => evidence).join('\n')
}

const FULL = {max_msgs: 100}
const EMPTY = {messages: 0, bytes: 0, first_seq: 1001, first_ts: ''}
const BUCKET = {max_msgs_per_subject: 1, discard: 'new', deny_delete: true}
const FILTERED = {config: {filter_subject: 's.a'}}

test.each<[string, Change]>([
  ['the limit on messages is reached', {config: FULL}],
  ['the limit on bytes is reached', {config: {max_bytes: 10_300}}],
  ['the consumer began on a backlog', {config: FULL, consumer: {created: at(95)}}],
  ['no subject is at its limit', {config: {...FULL, max_msgs_per_subject: 95}}],
  ['the first message is about to expire', {config: {max_age: 21e9}}],
  ['the consumer was away for longer than the max age', {config: {max_age: 28e9}}],
  ['only a TTL can delete messages', {config: {allow_msg_ttl: true, deny_delete: true}}],
])('messages were missed if %s', (_, change) => {
  expect(judge(change)).toMatch(/^has missed 100 messages .*$/)
})

test('the number is not exact if the expired values of a bucket may have replaced others', () => {
  const change = {config: {...BUCKET, max_age: 5e9}, state: EMPTY}
  expect(judge(change)).toMatch(/^has missed up to 200 messages .*; the max age is 5.00s$/)
})

test.each<[string, Change]>([
  ['the consumer has a filter', {config: FULL, consumer: FILTERED}],
  ['the stream is no longer full', {config: {max_msgs: 101}}],
  ['messages can have a TTL', {config: {allow_msg_ttl: true}}],
  ['the stream is older than its max age', {config: {max_age: 60e9}}],
  ['newer messages replace older ones', {config: {...FULL, max_msgs_per_subject: 10}}],
  ['a mirror has a filter', {config: {...FULL, mirror: {name: 'O', filter_subject: 's.a'}}}],
  ['a busy consumer was asked before its stream', {config: FULL, consumer: {ts: at(71)}}],
])('messages may have been missed if %s', (_, change) => {
  expect(judge(change)).toMatch(/^may have missed up to 100 messages .*$/)
})

test.each<[string, Change]>([
  ['the stream has no limit', {}],
  ['no limit is reached', {config: {max_msgs: 1000, max_bytes: 1e6, max_age: 3600e9}}],
  ['the full stream refuses new messages', {config: {...FULL, discard: 'new'}}],
  ['keys were overwritten', {config: {...BUCKET, max_age: 3600e9}}],
  ['the filter matches nothing', {config: FULL, consumer: {...FILTERED, num_pending: 0}}],
  ['the consumer is at the first message', {config: FULL, state: {first_seq: 801}}],
])('nothing was missed if %s', (_, change) => {
  expect(judge(change)).toBe('')
})

test.each([
  [90, []],
  [50, ['blocked']],
])('a consumer with its only message in progress since second %d has %j', (second, checks) => {
  const consumer = readConsumer({
    ts: at(100),
    config: {max_ack_pending: 1, ack_wait: 30e9},
    delivered: {consumer_seq: 1, stream_seq: 1, last_active: at(second)},
    num_ack_pending: 1,
    num_pending: 0,
  })
  expect(consumerProblems(consumer).map(({check}) => check)).toEqual(checks)
})
