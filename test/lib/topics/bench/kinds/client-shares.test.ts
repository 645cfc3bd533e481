import {afterEach, describe, expect, test, vi} from 'vitest'
import {assignRoles, assignShares} from '#topics/bench/kinds/client-shares.ts'
import {type BenchKindName, type BenchmarkPlan, KINDS} from '#topics/bench/kinds/index.ts'
import {clock, Pace, sleep, waitExactlyUntil, whenAborted} from '#topics/bench/measure/clock.ts'
import {MAX_SUBJECTS, subjectOrder} from '#topics/bench/plan/subjects.ts'

const planOf = (kind: BenchKindName, more: Partial<BenchmarkPlan> = {}): BenchmarkPlan => ({
  kind,
  clients: 1,
  subscribers: 1,
  repeat: 1,
  idleTimeout: 1000,
  size: 1,
  ...more,
})
const shares = (plan: BenchmarkPlan) => assignShares(plan, assignRoles(plan))

describe('shares', () => {
  test.each<[messages: number, clients: number, counts: number[]]>([
    [1, 1, [1]],
    [1, 3, [1]],
    [2, 3, [1, 1]],
    [10, 3, [4, 3, 3]],
    [11, 3, [4, 4, 3]],
  ])('of %i messages for %i clients', (messages, clients, counts) => {
    const all = shares(planOf('pub', {messages, clients}))
    expect(all.map(({count}) => count)).toEqual(counts)
  })

  test('are consecutive', () => {
    for (let messages = 1; messages < 60; messages += 7) {
      for (let clients = 1; clients < 20; clients += 3) {
        let first = 0
        for (const share of shares(planOf('js pub async', {messages, clients}))) {
          expect(share.first).toBe(first)
          expect(share.count).toBeGreaterThan(0)
          first += share.count
        }
        expect(first).toBe(messages)
      }
    }
  })

  test('include rates, and phases that divide the interval', () => {
    const all = shares(planOf('pub', {messages: 10, clients: 4, rate: 100}))
    expect(all.map(({rate, phase}) => [rate, phase])).toEqual([
      [25, 0.25],
      [25, 0.5],
      [25, 0.75],
      [25, 1],
    ])
  })
})

test('a subscriber expects all messages', () => {
  expect(shares(planOf('sub', {messages: 10, clients: 3})).map(({count}) => count)).toEqual([
    10, 10, 10,
  ])
})

test('a subscriber of pubsub expects no certain number of messages', () => {
  const plan = planOf('pubsub', {messages: 3, clients: 2, subscribers: 2})
  expect(assignRoles(plan)).toEqual(['publisher', 'publisher', 'subscriber', 'subscriber'])
  expect(shares(plan).map(({count}) => count)).toEqual([2, 1, Infinity, Infinity])
})

test('there are never more clients than messages', () => {
  for (const kind of KINDS) {
    const plan = planOf(kind, {messages: 2, clients: 5})
    for (const {count} of shares(plan)) expect(count).toBeGreaterThan(0)
  }
})

describe('subjects', () => {
  const subjects = 12
  test.each([false, true])('are all used (random: %s)', (random) => {
    const order = subjectOrder(subjects, random)
    for (const messages of [1, 5, 11, 12, 13, 100]) {
      for (const clients of [1, 2, 5, 7]) {
        const used = new Set<number>()
        for (const {first, count} of shares(planOf('pub', {messages, clients, subjects}))) {
          for (let i = first; i < first + count; i++) used.add(order(i))
        }
        expect(used.size).toBe(Math.min(messages, subjects))
      }
    }
  })

  test('differ between clients without a number of messages', () => {
    const order = subjectOrder(subjects, false)
    const all = shares(planOf('pub', {clients: 4, subjects}))
    expect(all.map(({first, count}) => [order(first), count])).toEqual([
      [0, Infinity],
      [3, Infinity],
      [6, Infinity],
      [9, Infinity],
    ])
    expect(new Set(all.map(({first}) => first)).size).toBe(4)
  })

  test('are exact for the largest numbers', () => {
    const [last] = shares(planOf('pub', {clients: 10_000, subjects: MAX_SUBJECTS})).slice(-1)
    expect(Number.isSafeInteger(last!.first + 1e9)).toBe(true)
  })

  test('have a reproducible random order', () => {
    const order = (random: boolean) =>
      Array.from({length: 100}, (_, i) => subjectOrder(100, random)(i))
    expect(order(true)).toEqual(order(true))
    expect(order(true)).not.toEqual(order(false))
    expect([...order(true)].sort((a, b) => a - b)).toEqual(order(false))
  })
})

const NEVER = new AbortController().signal

test('each message is due one interval after the previous one, the first after its phase', () => {
  const whole = new Pace(1000, 100, 1, NEVER)
  expect([whole.dueTime(0), whole.dueTime(1), whole.dueTime(99)]).toEqual([1010, 1020, 2000])
  const half = new Pace(1000, 100, 0.5, NEVER)
  expect([half.dueTime(0), half.dueTime(1)]).toEqual([1005, 1015])
})

test('due messages are counted from the start', () => {
  expect(new Pace(clock() + 60_000, 100, 1, NEVER).countDue()).toBe(0)
  const pace = new Pace(clock() - 1000.5, 100, 1, NEVER)
  const before = pace.countDue()
  expect(before).toBeGreaterThanOrEqual(100)
  expect(pace.dueTime(before - 1)).toBeLessThanOrEqual(clock())
})

test('waiting ends when a message is due, or when it is aborted', async () => {
  const pace = new Pace(clock() + 20, 1000, 1, NEVER)
  await pace.waitWithoutBursts(0)
  expect(clock()).toBeGreaterThanOrEqual(pace.dueTime(0))
  const aborted = AbortSignal.abort()
  const far = new Pace(clock() + 1e9, 1, 1, aborted)
  await far.waitWithoutBursts(0)
  await far.waitWithTimer(0)
})

describe('the latency of a message at a rate', () => {
  afterEach(() => void vi.useRealTimers())

  /** Waits for the first message, which is due after 10 ms, with a timer that is late. */
  async function waitFor(lateness: number): Promise<Pace> {
    vi.useFakeTimers({toFake: ['setTimeout', 'performance']})
    const pace = new Pace(clock(), 100, 1, NEVER)
    const waiting = pace.waitWithTimer(0)
    vi.advanceTimersByTime(10 + lateness)
    await waiting
    return pace
  }

  test('does not include the delay of the timer of an idle client', async () => {
    const pace = await waitFor(1)
    expect(pace.latencyStart(0)).toBe(clock())
    expect(pace.latencyStart(1)).toBe(pace.dueTime(1))
  })

  test('includes the time in which the client hangs', async () => {
    const pace = await waitFor(1000)
    expect(clock() - pace.latencyStart(0)).toBeGreaterThan(997)
    expect(clock() - pace.latencyStart(50)).toBeGreaterThan(497)
  })

  test('includes all the time in which the client was blocked', async () => {
    const pace = await waitFor(1)
    vi.advanceTimersByTime(1000)
    await pace.waitWithTimer(1)
    expect(pace.latencyStart(1)).toBe(pace.dueTime(1))
  })
})

test('an abort ends current and later waits', async () => {
  const controller = new AbortController()
  const waiting = [
    sleep(1e9, controller.signal),
    waitExactlyUntil(clock() + 1e9, controller.signal),
    whenAborted(controller.signal),
  ]
  controller.abort()

  const late = [sleep(1e9, controller.signal), whenAborted(controller.signal)]
  await expect(Promise.all([...waiting, ...late])).resolves.toHaveLength(5)
})
