import type {NatsConnection} from '@nats-io/nats-core'
import {beforeEach, expect, test, vi} from 'vitest'
import {delay} from '#core/base/timer.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {getLink, Link} from '#core/wire/link.ts'
import type {Probe} from '#core/wire/probe.ts'
import {explainIfLate, ResponseWait} from '#core/wire/wait.ts'

beforeEach(() => {
  vi.useFakeTimers()
  return () => vi.useRealTimers()
})

/** @param arrival when the server has the request, and begins to answer PINGs */
function connect({timeout = 1000, bytes = 0, arrival = 0, isStuck = false, isPaused = false}) {
  const notices: {at: number; reason: string}[] = []
  const pong = () => {
    link.noteReceived(6)
    link.notePong()
  }
  const peer = {
    isConnected: () => true,
    isPaused: () => isPaused,
    isReceiving: () => false,
    ping() {
      link.notePing()
      if (arrival < Infinity) setTimeout(pong, Math.max(1, arrival - performance.now()))
    },
    probe: () => ({isUnanswered: () => isStuck, close() {}}) as unknown as Probe,
    delayed: (reason: string) => notices.push({at: performance.now(), reason}),
  }
  const link = new Link(peer, timeout)
  link.sentBytes = bytes
  return {
    nc: {protocol: {link}, isClosed: () => false} as unknown as NatsConnection,
    timeout,
    notices,
  }
}

/** Waits for a response that never arrives. */
function timeOut(options: Parameters<typeof connect>[0]) {
  const {nc, timeout, notices} = connect(options)
  const wait = new ResponseWait(nc)
  let end = {}
  wait.after(timeout, () => {
    end = {at: performance.now(), time: formatWaitedTime(timeout, wait.start)}
  })
  vi.runAllTimers()
  return {...end, notices}
}

const SIZES = [10, 5000, 30_000, 8_000_000]

test.each(SIZES.flatMap((bytes) => [50, 200, 900].map((timeout) => ({bytes, timeout}))))(
  'a fast link does not extend $timeout ms for $bytes bytes',
  ({bytes, timeout}) => {
    expect(timeOut({bytes, timeout})).toEqual({at: timeout, time: `${timeout}ms`, notices: []})
  },
)

test.each(SIZES)('a stuck server gets only the timeout for %d bytes', (bytes) => {
  expect(timeOut({bytes, arrival: Infinity, isStuck: true})).toEqual({
    at: 1000,
    time: '1s',
    notices: [],
  })
})

test.each([
  [800, '1.8s', 'took long to reach the server'],
  [5000, '6s', 'may still be on its way'],
  [Infinity, '25s', 'may still be on its way'],
])('a request that arrives after %d ms is explained, and fails after %s', (arrival, time, why) => {
  expect(timeOut({bytes: 400_000, arrival})).toMatchObject({
    time,
    notices: [{at: 1250, reason: expect.stringContaining(why)}],
  })
})

test('a slow reader of the output causes no notice', () => {
  expect(timeOut({arrival: 9000, isPaused: true})).toMatchObject({time: '9s', notices: []})
})

test.each([
  [900, []],
  [3000, [{at: 1250, reason: 'an election'}]],
])('work of %d ms is explained only if it outlasts the timeout', async (ms, expected) => {
  const {nc, notices} = connect({})
  await Promise.all([explainIfLate(nc, 'an election', delay(ms)), vi.runAllTimersAsync()])
  expect(notices).toEqual(expected)
})

test('work that outlives its connection is not explained', async () => {
  const {nc, notices} = connect({})
  nc.isClosed = () => true
  await Promise.all([explainIfLate(nc, 'an election', delay(3000)), vi.runAllTimersAsync()])
  expect(notices).toEqual([])
})

test('does not wait for a PING that was lost with its connection', () => {
  const {nc} = connect({bytes: 30_000, arrival: Infinity})
  const wait = new ResponseWait(nc)
  vi.advanceTimersByTime(900)
  const link = getLink(nc)
  link.restart()
  link.noteReceived(100)
  vi.advanceTimersByTime(100)
  expect(wait.exceeds(1000)).toBe(true)
})
