import {beforeEach, describe, expect, test, vi} from 'vitest'
import {after, delay, untilAborted} from '#core/base/timer.ts'

const DAY = 86_400_000

beforeEach(() => {
  vi.useFakeTimers()
  return () => vi.useRealTimers()
})

test('a wait of more than 24.8 days, the maximum of a timer, has the right duration', async () => {
  const acted = vi.fn()
  after(60 * DAY, acted)
  vi.advanceTimersByTime(60 * DAY - 1)
  expect(acted).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  expect(acted).toHaveBeenCalledOnce()
})

test('a wait can be cancelled, also after its first part', () => {
  const acted = vi.fn()
  const cancel = after(60 * DAY, acted)
  vi.advanceTimersByTime(30 * DAY)
  cancel()
  vi.advanceTimersByTime(60 * DAY)
  expect(acted).not.toHaveBeenCalled()
  expect(vi.getTimerCount()).toBe(0)
})

describe('delay', () => {
  test('resolves in time', async () => {
    const resolved = vi.fn()
    delay(1000).then(resolved)
    await vi.advanceTimersByTimeAsync(999)
    expect(resolved).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(1)
    expect(resolved).toHaveBeenCalledOnce()
  })

  test('is ended by its signal, with the reason', async () => {
    const controller = new AbortController()
    const waited = delay(60 * DAY, controller.signal)
    const reason = new Error('enough')
    controller.abort(reason)
    await expect(waited).rejects.toBe(reason)
    await expect(delay(1, controller.signal)).rejects.toBe(reason)
    expect(vi.getTimerCount()).toBe(0)
  })
})

test('work that fails after it was abandoned at once causes no unhandled rejection', async () => {
  vi.useRealTimers()
  const unhandled = vi.fn()
  process.on('unhandledRejection', unhandled)

  const result = await untilAborted(Promise.reject(new Error('late')), AbortSignal.abort())
  await delay(5)
  process.off('unhandledRejection', unhandled)

  expect(result).toBeUndefined()
  expect(unhandled).not.toHaveBeenCalled()
})

test('a time in the past gets the delay 0, because Node warns of a negative one', () => {
  // A spy would put the fake timer back when another file restores all mocks.
  const {setTimeout: fake} = globalThis
  const recorded = vi.fn(fake)
  Object.assign(globalThis, {setTimeout: recorded})
  after(-5, () => {})
  Object.assign(globalThis, {setTimeout: fake})
  expect(recorded.mock.calls.map(([, ms]) => ms)).toEqual([0])
})
