// Runs the steps of a search as ordinary benchmarks.

import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {minOfList} from '#core/base/integers.ts'
import {ifFound} from '#core/jetstream/api/api.ts'
import {purgeStream} from '#core/jetstream/api/destructive/requests.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {bytes, duration} from '#core/output/human.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import {clock, sleep} from '../../measure/clock.ts'
import {describeUnsteady} from '../../report/search.ts'
import {parseAssertion} from '../../result/assertions.ts'
import {getFigure} from '../../result/figures.ts'
import {rate as formatRate} from '../../result/format.ts'
import type {BenchmarkResult, RateStep} from '../../result/result.ts'
import {isCreatedByBenchmark} from '../../setup/own-stream.ts'
import {readWords} from '../agent-arguments.ts'
import {createPlan} from '../create-plan.ts'
import {
  type BenchmarkOutcome,
  type ConfirmedEnvironment,
  runBench,
  type ScheduleRun,
  type Task,
} from '../engine.ts'
import {hasFullStream} from '../preflight/capacity.ts'
import {findStreamName} from '../preflight/loss.ts'
import {limitToReached, StepJudge} from './judge.ts'
import {type Found, searchRate} from './search.ts'

const MICROSECONDS_PER_SECOND = 1e6

/** What a stream stores for a message besides its body, at most: subject, headers and record. */
const OVERHEAD_BYTES = 256
/** These errors end the search if no step has passed yet, because a lower rate would not help. */
const FATAL: number[] = [
  ExitCode.Auth,
  ExitCode.NoResponders,
  ExitCode.NotFound,
  ExitCode.Unreachable,
]
/** How long the backlog of a step may take to be worked off, at least. */
const MIN_DRAIN_MS = 60_000
const RETRY_MS = 250
/** At the usual first rate, a slow service would get minutes of work. */
const FIRST_REQUEST_RATE = 6.25

/**
 * Finds the highest rate. Errors before the first step has run are thrown, later ones are part of
 * the outcome.
 *
 * @param schedule starts the first step
 */
export async function findRate(
  task: Task,
  host: ConfirmedEnvironment,
  schedule?: ScheduleRun,
): Promise<BenchmarkOutcome> {
  const steps = new Steps(task, host, schedule)
  try {
    const found = await searchRate((rate, length) => steps.run(rate, length), {
      first: findFirstRate(task.plan),
      ceiling: task.plan.rate,
    })
    const result = steps.toResult(found)
    if (found.rate > 0) return {result}

    const message = `no rate passed: ${found.limit.reason}`
    return {result, failure: new CliError(message, {exitCode: ExitCode.Different, result})}
  } catch (error) {
    if (!steps.hasResult || !(error instanceof CliError)) throw error

    const {message, hint, exitCode} = describeError(error)
    const by = host.signal.aborted ? 'interruption' : 'errors'
    const result = steps.toResult({rate: steps.best, limit: {by, reason: message}})
    result.incomplete = true
    return {result, failure: new CliError(message, {hint, exitCode, result})}
  }
}

function findFirstRate({kind, way, batch = 1, clients, assertions = []}: BenchmarkPlan) {
  if (way === 'request' || kind === 'service request') return FIRST_REQUEST_RATE

  // At a low rate, the latency of a batch is the time that it takes to fill it.
  const limits = assertions
    .map(parseAssertion)
    .filter(({name, value}) => getFigure(name).unit === 'latency' && value > 0)
  if (!kinds[kind].fillsBatches || limits.length === 0) return undefined
  return (
    (2 * batch * clients) / (minOfList(limits.map(({value}) => value)) / MICROSECONDS_PER_SECOND)
  )
}

class Steps {
  private readonly task: Task
  private readonly host: ConfirmedEnvironment
  private readonly judge: StepJudge
  private schedule: ScheduleRun | undefined
  private readonly steps: RateStep[] = []
  private latest: BenchmarkResult | undefined
  /** The result of the last step that has passed at each rate, unless the rate failed later. */
  private readonly passed = new Map<number, BenchmarkResult>()

  constructor(task: Task, host: ConfirmedEnvironment, schedule: ScheduleRun | undefined) {
    this.task = task
    // Each step sets the stream up again.
    this.host = {...host, reporter: host.reporter.withoutRepeats()}
    this.judge = new StepJudge(task.plan.assertions)
    this.schedule = schedule
  }

  get hasResult(): boolean {
    return this.latest !== undefined
  }

  get best(): number {
    return [...this.passed.keys()].reduce((best, rate) => Math.max(best, rate), 0)
  }

  async run(rate: number, length: number): Promise<RateStep> {
    const {task, host, steps} = this
    const {plan} = task
    const last = steps.at(-1)
    if (last?.passed === false) {
      await this.drain(rate)
      this.passed.delete(last.wanted_rate)
    }

    // Long enough for a message of each client.
    const time = Math.max(plan.duration! * length, Math.ceil((1000 * plan.clients) / rate))
    const space = await this.emptyStream()
    const fitting = space / (plan.size + OVERHEAD_BYTES) - (rate * (plan.warmup ?? 0)) / 1000
    const isShortened = fitting < (rate * time) / 1000
    const words = [`--throughput=${rate}`, `--duration=${time}ms`]
    if (isShortened) words.push(`--msgs=${Math.max(plan.clients, Math.floor(fitting))}`)

    const {result, failure} = await this.runWith(words, host)
    if (failure && FATAL.includes(failure.exitCode) && this.passed.size === 0) throw failure
    this.latest = result
    host.signal.throwIfAborted()
    if (result.agents?.some(({lost}) => lost)) throw failure
    // A stream that is not purged stays full at any rate.
    if (failure && space === Infinity && hasFullStream(result.runs)) throw failure

    const step = this.judge.judge(rate, result, failure)
    if (isShortened && step.seconds < plan.duration! / 1000) {
      result.warnings.push(
        `The size limit of ${bytes(space)} shortened the run to ${duration(1000 * step.seconds)}; raise --maxbytes`,
      )
    }
    // Errors count against a rate only when `drain` has shown that the service is alive.
    if (step.passed) this.passed.set(rate, result)
    else if (!failure) this.passed.delete(rate)
    steps.push(step)
    host.observer?.stepped?.(step, steps.length)
    return step
  }

  /** Runs the benchmark with other flags. Agents create the same plan from them. */
  private async runWith(
    own: string[],
    host: ConfirmedEnvironment,
    skipped = /^--(throughput|duration)=/,
  ) {
    const {plan: search, payload, words: given} = this.task
    const end = given.indexOf('--')
    const isKept = (word: string) => !skipped.test(word) && !(this.latest && /^--purge/.test(word))
    const words = [...own, ...given.slice(0, end).filter(isKept), ...given.slice(end)]
    const plan = createPlan(search.kind, await readWords(search.kind, words), payload?.length)

    const {schedule} = this
    this.schedule = undefined
    return runBench({plan: {...plan, payload: search.payload}, payload, words}, host, schedule)
  }

  /**
   * Waits for what an overloaded step has left in queues. A new message is answered after those.
   *
   * @throws the last failure if that takes too long
   */
  private async drain(rate: number): Promise<void> {
    const {plan} = this.task
    const start = clock()
    const words = [`--throughput=${Math.max(rate, 10 * plan.clients)}`, `--msgs=${plan.clients}`]
    const host = {...this.host, observer: undefined}
    for (;;) {
      await this.emptyStream()
      const {result, failure} = await this.runWith(words, host, /^--(throughput|duration|warmup)=/)
      host.signal.throwIfAborted()
      if (!failure) return

      // An error that comes at once has another cause, which the next step shows.
      const isLate = result.runs.some(({seconds}) => 1000 * seconds >= host.api.timeout / 2)
      const isGone = FATAL.includes(failure.exitCode)
      if (!isLate && !isGone) return
      const limit = isGone ? host.api.timeout : Math.max(MIN_DRAIN_MS, 10 * plan.duration!)
      if (clock() - start > limit) throw failure
      await sleep(RETRY_MS, host.signal)
    }
  }

  /**
   * Purges the stream if a benchmark has created it.
   *
   * @returns the bytes that a step may then store
   */
  private async emptyStream(): Promise<number> {
    const {api, announcement} = this.host
    const name = findStreamName(this.task.plan)
    const info = name ? await ifFound(streamInfo(api, name)) : undefined
    if (!info || !isCreatedByBenchmark(info.config)) return Infinity

    const {config, state} = info
    if (state.messages > 0) await purgeStream(api, config.name, {}, announcement)
    return Number(config.max_bytes) > 0 ? Number(config.max_bytes) : Infinity
  }

  /** The run at the rate that was found, or else the last one. */
  toResult({rate, limit, unsteady}: Found): BenchmarkResult {
    const result = this.passed.get(rate) ?? this.latest!
    const plan = {...this.task.plan, stream: result.plan.stream}
    const warnings = [...result.warnings, ...(unsteady ? [describeUnsteady(unsteady)] : [])]
    const highest = rate > 0 ? limitToReached(rate, result.runs[0]!) : 0
    if (highest < rate) {
      warnings.push(`A target of ${formatRate(rate)} msgs/sec passed, but was not reached`)
    }
    return {...result, plan, warnings, highest_rate: highest, limit, unsteady, steps: this.steps}
  }
}
