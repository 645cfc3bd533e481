import {describe, expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {consumerProblems} from '#core/jetstream/health/consumer.ts'
import {nearLimits} from '#core/jetstream/health/stream.ts'

const NOW = '2026-12-18T16:00:00Z'
const ago = (seconds: number) => new Date(Date.parse(NOW) - 1000 * seconds).toISOString()

describe('a consumer with 48 unacknowledged messages', () => {
  function listProblems(silence: number, config: object = {}, state: object = {}) {
    const info = {
      ts: NOW,
      created: ago(86_400),
      config: {ack_wait: 10e9, max_ack_pending: 1000, ...config},
      delivered: {last_active: ago(silence)},
      ack_floor: {},
      num_ack_pending: 48,
      num_pending: 0,
      ...state,
    }
    return consumerProblems(info as ConsumerInfo).map(({check, severity}) => `${severity} ${check}`)
  }

  test.each([
    ['a short ack wait', {}, 60],
    ['a long ack wait', {ack_wait: 100e9}, 200],
    ['a backoff', {backoff: [10e9, 300e9]}, 600],
  ])('and %s loses its client after a time', (_, config, seconds) => {
    expect(listProblems(seconds - 1, config)).toEqual([])
    expect(listProblems(seconds + 1, config)).toEqual(['warning no-client'])
  })

  test.each([
    ['a backlog', {}, {num_pending: 5}, ['warning no-client']],
    ['a waiting request', {}, {num_waiting: 1}, []],
    ['a recent acknowledgement', {}, {ack_floor: {last_active: ago(5)}}, []],
    ['a delivery subject', {deliver_subject: 'out'}, {}, []],
    ['a pause', {}, {paused: true}, ['warning paused']],
    ['a limit of 48', {max_ack_pending: 48}, {}, ['critical blocked']],
    ['a pause at that limit', {max_ack_pending: 48}, {paused: true}, ['warning paused']],
  ])('with %s', (_, config, state, problems) => {
    expect(listProblems(600, config, state)).toEqual(problems)
  })
})

test.each([
  ['has no room', {}, {}, 'critical'],
  ['has room for an average message', {}, {messages: 1000}, 'warning'],
  ['is below 95%', {}, {bytes: 940, messages: 2}, 'warning'],
  ['is sealed', {sealed: true}, {}, 'warning'],
  ['is a work queue that still stores', {retention: 'workqueue'}, {}, 'warning'],
  ['is a work queue that has stopped', {retention: 'workqueue'}, {last_ts: ago(61)}, 'critical'],
  ['drops unprocessed messages', {retention: 'interest', discard: 'old'}, {}, 'critical'],
  ['discards old messages', {discard: 'old'}, {}, undefined],
])('a stream at its byte limit that %s', (_, config, state, severity) => {
  const info = {
    ts: NOW,
    config: {name: 'S', retention: 'limits', discard: 'new', max_bytes: 1000, ...config},
    state: {bytes: 990, messages: 10, last_ts: ago(5), ...state},
  }
  expect(nearLimits(info as StreamInfo)[0]?.severity).toBe(severity)
})
