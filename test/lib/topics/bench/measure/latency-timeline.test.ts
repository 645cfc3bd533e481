import {expect, test} from 'vitest'
import {LatencyRecorder, toTimeline} from '#topics/bench/measure/latency-timeline.ts'

/** Each sample has its time, and latencies in milliseconds with their counts. */
function record(samples: [elapsed: number, ...latencies: [number, number][]][]) {
  const recorder = new LatencyRecorder()
  for (const [elapsed, ...latencies] of samples) {
    for (const [latency, count] of latencies) recorder.add(latency * 1e6, count)
    recorder.assignToIntervals(elapsed)
  }
  return recorder.intervals
}

const inMilliseconds = (values: (number | null)[]) =>
  values.map((value) => value && Number((value / 1000).toPrecision(1)))

test('has the percentiles of all threads together, and null during a pause', () => {
  const {interval_ms, p50, p99} = toTimeline([
    record([[50, [1, 97]], [150], [250, [500, 1]]]),
    record([[50, [20, 2], [900, 1]]]),
  ])!
  expect(interval_ms).toBe(100)
  expect(inMilliseconds(p50)).toEqual([1, null, 500])
  expect(inMilliseconds(p99)).toEqual([20, null, 500])
})

test('a long run has longer intervals, also for a thread that ended early', () => {
  const {interval_ms, p50} = toTimeline([
    record([
      [50, [1, 1]],
      [59_950, [4, 1]],
    ]),
    record([[850, [2, 1]]]),
  ])!
  expect(interval_ms).toBe(800)
  expect(inMilliseconds([p50[0]!, p50[1]!, p50.at(-1)!])).toEqual([1, 2, 4])
  expect(p50).toHaveLength(75)
})

test('is missing without latencies, and if an older agent has recorded none', () => {
  expect(toTimeline([record([[50]])])).toBeUndefined()
  expect(toTimeline([record([[50, [1, 1]]]), undefined])).toBeUndefined()
})

test('a late timer makes no gap', () => {
  const recorder = new LatencyRecorder()
  for (const [from, to] of [
    [0, 104],
    [104, 420],
    [420, 521],
  ] as const) {
    recorder.add(1e6, to - from)
    recorder.assignToIntervals((from + to) / 2, to - from)
  }
  expect(inMilliseconds(toTimeline([recorder.intervals])!.p50)).toEqual([1, 1, 1, 1, 1])
})
