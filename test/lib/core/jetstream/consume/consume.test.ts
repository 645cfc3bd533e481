import type {NatsConnection} from '@nats-io/nats-core'
import {describe, expect, onTestFinished, test, vi} from 'vitest'
import {readConsumer} from '#core/jetstream/api/consumers.ts'
import {WaitLimit} from '#core/jetstream/consume/pull.ts'
import {createLateError} from '#core/jetstream/consume/pull-hints.ts'
import {reportProgress} from '#core/jetstream/consume/replies.ts'
import {planRequest} from '#core/jetstream/read/protocol/request.ts'
import {readStatus} from '#core/jetstream/read/protocol/status.ts'
import {Frame} from '#core/wire/scanner.ts'

/** A message with headers and an empty body. */
function frameOf(headers: string): Frame {
  const frame = new Frame()
  frame.chunk = Buffer.from(headers)
  frame.start = frame.end = frame.chunk.length
  return frame
}

describe('readStatus', () => {
  test.each([
    ['100 Idle Heartbeat', 'alive'],
    ['404 No Messages', 'expired'],
    ['408 Request Timeout', 'expired'],
    ['409 Consumer Deleted', 'gone'],
    ['409 Batch Completed', 'complete'],
    ['409 Message Size Exceeds MaxBytes', 'complete'],
    ['409 Leadership Change', 'retry'],
    ['409 Server Shutdown', 'retry'],
    ['409 Exceeded MaxWaiting', 'retry'],
    ['409 Exceeded MaxRequestBatch of 5', 'refused'],
    ['409 Consumer is push based', 'refused'],
    ['409 Something of the future', 'refused'],
    ['400 Bad Request - Priority Group missing', 'refused'],
    ['423 Nats-Pin-Id mismatch', 'complete'],
    ['503', 'retry'],
  ])('%s means %s', (line, meaning) => {
    const code = Number(line.slice(0, 3))
    const status = readStatus(frameOf(`NATS/1.0 ${line}\r\nNats-Pending-Messages: 5\r\n\r\n`))
    expect(status).toMatchObject({code, meaning, description: line.slice(4), missing: 5})
  })

  test('treats a request as refused if its first message is too large', () => {
    const frame = frameOf(
      'NATS/1.0 409 Message Size Exceeds MaxBytes\r\nNats-Pending-Messages: 5\r\n\r\n',
    )
    expect(readStatus(frame, 5)?.meaning).toBe('refused')
    expect(readStatus(frame, 6)?.meaning).toBe('complete')
  })

  test.each(['', 'NATS/1.0\r\n\r\n', 'NATS/1.0\r\nA: 1\r\n\r\n', 'nonsense'])(
    'finds no status in %j',
    (headers) => {
      expect(readStatus(frameOf(headers))).toBeUndefined()
    },
  )
})

describe('planRequest', () => {
  const wish = (wanted: number, timeLeft: number) => ({wanted, timeLeft, maxPayload: 1024})

  test('requests the wanted messages for the time that is left', () => {
    expect(planRequest({}, wish(3, 4000.7))).toEqual({
      body: {batch: 3, expires: 4000e6, max_bytes: 16 * 1024 * 1024 + 2048, idle_heartbeat: 500e6},
      times: 1,
      maxSilence: 1500,
    })
  })

  test('limits the memory of waiting messages, and has no heartbeat in a short time', () => {
    const {body, maxSilence} = planRequest({}, wish(1e6, 300))
    expect(body).toMatchObject({batch: 5000, expires: 300e6})
    expect(body).not.toHaveProperty('idle_heartbeat')
    expect(maxSilence).toBe(1300)
    expect(planRequest({}, wish(1, -5)).body.expires).toBe(1e6)
  })

  test('keeps within the limits of the consumer', () => {
    const limits = {max_batch: 10, max_expires: 2e9, max_bytes: 1000, priority_groups: ['g1', 'g2']}
    expect(planRequest(limits, wish(50, 5000)).body).toMatchObject({
      batch: 10,
      expires: 2e9,
      max_bytes: 1000,
      group: 'g1',
    })
  })

  test('ends a request to a pinned consumer before the pin expires', () => {
    const pinned = {
      priority_policy: 'pinned_client',
      priority_groups: ['g1'],
      priority_timeout: 6e9,
    }
    expect(planRequest(pinned, wish(50, Infinity)).body.expires).toBe(3e9)
  })

  test('can request only messages that are available', () => {
    const {body} = planRequest({}, {...wish(Infinity, Infinity), noWait: true})
    expect(body).toEqual({batch: 5000, max_bytes: 16 * 1024 * 1024 + 2048, no_wait: true})
  })

  test('requests one message at a time, without heartbeats, if an import lets only one response through', () => {
    const {body, times} = planRequest({}, {...wish(250, Infinity), single: true})
    expect(body).toEqual({batch: 1, expires: 5e9})
    expect(times).toBe(100)
    expect(planRequest({max_waiting: 5}, {...wish(250, Infinity), single: true}).times).toBe(5)
    expect(planRequest({}, {...wish(3, Infinity), single: true}).times).toBe(3)
  })
})

describe('WaitLimit', () => {
  test('gives a consumer more time if it becomes unreachable after it has responded', () => {
    const limit = new WaitLimit(1000)
    expect(limit.beginOutage()).toBe(false)
    expect(limit.msLeft).toBeLessThanOrEqual(1000)
    limit.restart()
    expect(limit.beginOutage()).toBe(true)
    expect(limit.beginOutage()).toBe(false)
    expect(limit.msLeft).toBeGreaterThan(29_000)
    limit.noteResponse()
    expect(limit.msLeft).toBeLessThanOrEqual(1000)
  })

  test('keeps a longer timeout during an outage', () => {
    const limit = new WaitLimit(600_000)
    limit.restart()
    limit.beginOutage()
    expect(limit.msLeft).toBeGreaterThan(590_000)
  })
})

describe('createLateError', () => {
  const late = (info: object | string, received = 0) =>
    createLateError({
      received,
      count: 5,
      time: '5s',
      info: typeof info === 'object' ? readConsumer({...info}) : (info as 'silent' | 'denied'),
    })

  test.each([
    ['silent', 'the consumer does not answer either: it may have no leader'],
    ['denied', 'raise --timeout to wait longer'],
    [{num_pending: 0}, 'the consumer has no new messages; raise --timeout to wait longer'],
    [{num_pending: 9}, 'raise --timeout to wait longer'],
    [
      {stream_name: 'S', name: 'C', config: {max_ack_pending: 2}, num_ack_pending: 2},
      'consumer S > C is blocked: max ack pending (2) reached; acknowledge its messages when they are redelivered after the ack wait, or raise the limit with `nats consumer edit S C --max-pending LIMIT`; with a higher limit, clients that buffer can miss the ack wait',
    ],
    [
      {stream_name: 'S', name: 'C', cluster: {name: 'c', replicas: null}},
      'consumer S > C has no leader: nothing can be read or written',
    ],
  ])('explains the reason: %j', (info, hint) => {
    expect(late(info)).toMatchObject({
      message: 'no message received within 5s (timeout)',
      exitCode: 6,
      hint: hint,
    })
  })

  test('reports how many messages arrived', () => {
    expect(late({}, 3).message).toBe('received only 3 of 5 messages, then none for 5s (timeout)')
  })
})

test.each([
  [{ack_wait: 600e6}, 200],
  [{ack_wait: 30e9}, 1000],
  [{ack_wait: 30e9, backoff: [30e9, 300e6]}, 100],
])('with %o, progress is reported every %i ms until it is stopped', (config, interval) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const publish = vi.fn()
  const connection = {publish, isClosed: () => false, isDraining: () => false}

  const stop = reportProgress(connection as unknown as NatsConnection, config, () => ['reply'])
  vi.advanceTimersByTime(3 * interval)
  stop()
  vi.advanceTimersByTime(interval)
  expect(publish.mock.calls).toEqual(Array(3).fill(['reply', '+WPI']))
})
