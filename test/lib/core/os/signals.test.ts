import {beforeEach, expect, test, vi} from 'vitest'
import {Interrupted, Interruption} from '#core/os/signals.ts'

beforeEach(() => {
  vi.useFakeTimers()
  const before = process.listeners('SIGTERM')
  return () => {
    vi.useRealTimers()
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'] as const) {
      for (const listener of process.listeners(signal)) {
        if (!before.includes(listener)) process.off(signal, listener)
      }
    }
  }
})

/**
 * Sends signals to an `Interruption`, `gap` ms apart. Returns whether it forced the command to end.
 */
async function interrupt(gap: number, ...signals: ('SIGINT' | 'SIGTERM')[]): Promise<boolean> {
  const interruption = new Interruption()
  const forced = vi.fn()
  interruption.listen().catch(forced)
  expect(interruption.signal.aborted).toBe(false)

  for (const signal of signals) {
    process.emit(signal)
    await vi.advanceTimersByTimeAsync(gap)
  }

  expect(interruption.signal.reason).toBeInstanceOf(Interrupted)
  return forced.mock.calls.length > 0
}

test('the first signal lets a command drain', async () =>
  expect(await interrupt(800, 'SIGINT')).toBe(false))

test('two signals at once, as `timeout` sends them to a process and its group, count as one', async () => {
  expect(await interrupt(0, 'SIGTERM', 'SIGTERM')).toBe(false)
  expect(await interrupt(5, 'SIGTERM', 'SIGINT')).toBe(false)
})

test('a second ^C ends the command at once', async () =>
  expect(await interrupt(300, 'SIGINT', 'SIGINT')).toBe(true))

test('a command that does not end in time is forced to', async () =>
  expect(await interrupt(900, 'SIGINT')).toBe(true))
