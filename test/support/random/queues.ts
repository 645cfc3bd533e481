// Simulated systems with a known capacity. Their steps have single latencies, which take the same way
// to a verdict as measured ones. Times are in milliseconds.

import {LatencyRecorder} from '#topics/bench/measure/latency-timeline.ts'
import {Tally} from '#topics/bench/measure/tally.ts'
import type {Timeline} from '#topics/bench/result/result.ts'
import {combineRun, type GroupReport} from '#topics/bench/result/totals.ts'
import {limitToReached, StepJudge} from '#topics/bench/run/search/judge.ts'
import {searchRate} from '#topics/bench/run/search/search.ts'
import {createResult, createRun} from '../fixtures/bench-results.ts'
import {generator} from './random.ts'

const STEP_MS = 3000
const BETWEEN_STEPS_MS = 200

/** Service times with the mean 1, from uniform random numbers. */
const SHAPES = {
  fixed: () => 1,
  random: (next: () => number) => -Math.log(next()),
  // 5% of the requests take 30 times as long.
  tail: (next: () => number) => (next() < 0.05 ? 30 : 1) / 2.45,
  lognormal: (next: () => number) =>
    Math.exp(Math.sqrt(-2 * Math.log(next())) * Math.cos(2 * Math.PI * next()) - 0.5),
}

export type System = {
  workers: number
  /** The mean time of a request. */
  time: number
  shape?: keyof typeof SHAPES
  /** The round trip of each client. */
  distances?: number[]
  /** All work stops for `length`, from `first` on, and again after each `every`. */
  stall?: {first: number; every: number; length: number}
  /** A link that lets `rate` messages pass per second, and saves up credit for `burst` of them. */
  link?: {rate: number; burst: number}
  /** The client has at most this many messages in flight. Otherwise, the buffers are endless. */
  window?: number
  /** Which waiting request a free worker takes, if not the oldest. It needs fixed times. */
  order?: 'newest' | 'random'
}

export function getCapacity({workers, time, stall, link}: System): number {
  const working = stall ? 1 - stall.length / stall.every : 1
  return Math.min((working * 1000 * workers) / time, link?.rate ?? Infinity)
}

export function drawSystem(seed: number): System {
  const {below} = generator(seed * 7919)
  const pick = <T>(values: T[]) => values[below(values.length)]!
  const capacity = 80 * 2 ** (below(400) / 100)
  const workers = pick([1, 2, 8, 25, 50])
  const system: System = {
    workers,
    time: Math.min(200, (1000 * workers) / capacity),
    shape: pick(Object.keys(SHAPES) as System['shape'][]),
    distances: pick([[0.2], [0.2], [30], [0.2, 150], [1, 80, 300]]),
    window: pick([undefined, undefined, 4096]),
  }

  const trouble = below(4)
  const every = 2000 + below(4000)
  if (trouble === 0) system.stall = {first: below(every), every, length: 50 + below(every / 15)}
  if (trouble === 1) {
    const rate = getCapacity(system)
    system.link = {rate, burst: (rate * (20 + below(180))) / 100}
    system.time /= 3
  }
  return system
}

class Simulation {
  now = 0
  private readonly system: System
  private readonly next: () => number
  /** When each worker, and the link without its credit, is free. */
  private readonly free: number[]
  private linkFree = -Infinity

  constructor(system: System, seed: number) {
    const {below} = generator(seed)
    this.system = system
    this.next = () => (below(1e6) + 0.5) / 1e6
    this.free = Array(system.workers).fill(0)
  }

  private passLink(time: number): number {
    const {link} = this.system
    if (!link) return time
    const each = 1000 / link.rate
    this.linkFree = Math.max(this.linkFree, time - link.burst * each) + each
    return Math.max(time, this.linkFree)
  }

  /** When work of this length ends, if it begins at a time. */
  private work(time: number, length: number): number {
    const {stall} = this.system
    if (!stall) return time + length
    const count = Math.max(0, Math.floor((time - stall.first - stall.length) / stall.every) + 1)
    const begin = stall.first + (count && count * stall.every)
    if (time + length <= begin) return time + length
    return this.work(begin + stall.length + 1e-6, length - Math.max(0, begin - time))
  }

  private answer(sent: number, number: number): number {
    const {time, shape = 'fixed', distances = [0.2]} = this.system
    const worker = this.free.indexOf(Math.min(...this.free))
    const start = Math.max(this.passLink(sent), this.free[worker]!)
    this.free[worker] = this.work(start, time * SHAPES[shape](this.next))
    return this.free[worker] + distances[number % distances.length]!
  }

  /** Gives each start of a worker to another of the requests that were waiting then. */
  private reorder(answers: {at: number; latency: number}[]): void {
    const {order, time} = this.system
    const arrivals = answers.map(({at, latency}) => at - latency)
    const waiting: number[] = []
    for (const answer of answers) {
      while (arrivals[0]! <= answer.at - time) waiting.push(arrivals.shift()!)
      const index = order === 'newest' ? -1 : Math.floor(this.next() * waiting.length)
      answer.latency = answer.at - waiting.splice(index, 1)[0]!
    }
  }

  run(rate: number, duration: number): {report: GroupReport; timeline: Timeline} {
    const {window = Infinity} = this.system
    const start = this.now
    const count = Math.round((rate * duration) / 1000)
    const answers: {at: number; latency: number}[] = []
    for (let i = 0; i < count; i++) {
      const due = start + (1000 * (i + 1)) / rate
      const sent = Math.max(due, answers[i - window]?.at ?? 0)
      if (sent > start + duration + 1) break
      const at = this.answer(sent, i)
      answers.push({at, latency: at - due})
    }

    if (this.system.order) this.reorder(answers)

    const tally = new Tally(new Float64Array(2), 0)
    const recorder = new LatencyRecorder()
    tally.latencies.timeline = recorder
    tally.started = start
    tally.sent = answers.length
    const timeline = {interval_ms: 100, messages: [0]}
    let sampled = 0
    const sample = () => {
      tally.latencies.flush()
      recorder.assignToIntervals(sampled + 50)
      timeline.messages.push(tally.messages)
      sampled += 100
    }
    for (const {at, latency} of answers.sort((a, b) => a.at - b.at)) {
      while (at - start > sampled + 100) sample()
      tally.latencies.record(latency)
      tally.addMessages(1, 128, at)
    }
    sample()

    this.now = tally.ended + BETWEEN_STEPS_MS
    const client = {
      ...tally.report({client: 0, role: 'requester'}, 'request', 0),
      ...tally.summarizeSending(count),
      rtt: 0.2,
    }
    const load = {utilization: 0.2, delay_p99: 1}
    return {report: {clients: [client], load, latencies: recorder.intervals}, timeline}
  }
}

export type SearchOptions = {seed?: number; ceiling?: number; assertions?: string[]}

export async function searchSystem(
  system: System,
  {seed = 1, ceiling, assertions}: SearchOptions = {},
) {
  const simulation = new Simulation(system, seed)
  const judge = new StepJudge(assertions)
  const kind = system.window === 1 ? 'service request' : 'latency'
  const steps: string[] = []
  const reached = new Map<number, number>()

  const found = await searchRate(
    async (rate, length) => {
      const result = createResult(kind, [], {plan: {rate, clients: 1}})
      const {report, timeline} = simulation.run(rate, Math.max(length * STEP_MS, 1000 / rate))
      result.runs = [{...createRun([{}]), ...combineRun(result.plan, [report], []), timeline}]
      const step = judge.judge(rate, result)
      steps.push(`${rate}${length > 1 ? ' long' : ''} ${step.limit?.by ?? 'passed'}`)
      reached.set(rate, limitToReached(rate, result.runs[0]!))
      return step
    },
    {ceiling},
  )
  return {...found, rate: reached.get(found.rate) ?? 0, steps, seconds: simulation.now / 1000}
}
