// --find-rate looks for the highest rate that passes. `searchRate` chooses the rates to try. This
// file runs each attempt, a step, as an ordinary benchmark with its own rate and duration. Before
// each step, the stream is purged if a benchmark has created it.
// After a failed step, the next one waits until the queues of the system are empty.

import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {minOfList} from '#core/base/integers.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {bytes, duration} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import {clock, sleep} from '../../measure/clock.ts'
import {describeUnsteady} from '../../report/search.ts'
import {parseAssertion} from '../../result/assertions.ts'
import {getFigure} from '../../result/figures.ts'
import {formatRate} from '../../result/format.ts'
import type {BenchmarkResult, RateStep} from '../../result/result.ts'
import {isCreatedByBenchmark} from '../../setup/own-stream.ts'
import {purgeAndReport} from '../../setup/purge.ts'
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

/** How many times a batch must be able to fill within a latency limit, at the first rate. */
const BATCH_FILLS_PER_LIMIT = 2

/** What a stream stores for a message besides its body, at most: subject, headers and record. */
const OVERHEAD_BYTES = 256
/** These errors end the search if no step has passed yet, because a lower rate would not help. */
const FATAL_EXIT_CODES: number[] = [
  ExitCode.Auth,
  ExitCode.NoResponders,
  ExitCode.NotFound,
  ExitCode.Unreachable,
]
/** `waitForEmptyQueues` does not give up sooner on a system that is slow, but available. */
const MIN_QUEUE_WAIT_MS = 60_000
const RETRY_MS = 250
/** The usual first rate would give a slow service minutes of work, so this is a sixteenth of it. */
const FIRST_REQUEST_RATE = 6.25

/**
 * Finds the highest rate. Errors before the first step has run are thrown, later ones are part of
 * the outcome.
 *
 * @param schedule starts the first step
 */
export async function findRate(
  task: Task,
  env: ConfirmedEnvironment,
  schedule?: ScheduleRun,
): Promise<BenchmarkOutcome> {
  const runner = new StepRunner(task, env, schedule)
  try {
    const found = await searchRate((rate, durationFactor) => runner.run(rate, durationFactor), {
      first: findFirstRate(task.plan),
      ceiling: task.plan.rate,
    })
    const result = runner.toResult(found)
    if (found.rate > 0) return {result}

    const message = `no rate passed: ${found.limit.reason}`
    return {result, failure: new CliError(message, {exitCode: ExitCode.Different, result})}
  } catch (error) {
    if (!runner.hasResult || !(error instanceof CliError)) throw error

    const {message, hint, exitCode} = describeError(error)
    const by = env.signal.aborted ? 'interruption' : 'errors'
    const result = runner.toResult({rate: runner.highestPassedRate, limit: {by, reason: message}})
    result.incomplete = true
    return {result, failure: new CliError(message, {hint, exitCode, result})}
  }
}

/** Undefined for the usual first rate. */
function findFirstRate({kind, way, batch = 1, clients, assertions = []}: BenchmarkPlan) {
  if (way === 'request' || kind === 'service request') return FIRST_REQUEST_RATE

  // At a low rate, the latency of a batch is the time that it takes to fill it.
  const latencyLimits = assertions
    .map(parseAssertion)
    .filter(({name, value}) => getFigure(name).unit === 'latency' && value > 0)
  if (!kinds[kind].isAnsweredPerBatch || latencyLimits.length === 0) return undefined
  const limitSeconds = minOfList(latencyLimits.map(({value}) => value)) / MICROSECONDS_PER_SECOND
  return (BATCH_FILLS_PER_LIMIT * batch * clients) / limitSeconds
}

class StepRunner {
  private readonly task: Task
  private readonly env: ConfirmedEnvironment
  private readonly judge: StepJudge
  /** Starts the first step together with the other jobs of a plan file. Undefined afterwards. */
  private firstSchedule: ScheduleRun | undefined
  private readonly steps: RateStep[] = []
  /** The result of the last step; undefined until the first one has run. */
  private latestResult: BenchmarkResult | undefined
  /**
   * The result of the last step that has passed at each rate. A later step that fails at that rate
   * removes it: at once, or after errors only when `waitForEmptyQueues` has returned. So an outage
   * that ends the search does not count against a rate.
   */
  private readonly passedResultsByRate = new Map<number, BenchmarkResult>()

  constructor(task: Task, env: ConfirmedEnvironment, schedule: ScheduleRun | undefined) {
    this.task = task
    // Each step sets the stream up again.
    this.env = {...env, reporter: env.reporter.withoutRepeats()}
    this.judge = new StepJudge(task.plan.assertions)
    this.firstSchedule = schedule
  }

  get hasResult(): boolean {
    return this.latestResult !== undefined
  }

  get highestPassedRate(): number {
    return this.passedResultsByRate.keys().reduce((best, rate) => Math.max(best, rate), 0)
  }

  /** @param durationFactor the step lasts this many times --duration */
  async run(rate: number, durationFactor: number): Promise<RateStep> {
    const {task, env, steps} = this
    const {plan} = task
    const previous = steps.at(-1)
    if (previous?.passed === false) {
      await this.waitForEmptyQueues(rate)
      this.passedResultsByRate.delete(previous.wanted_rate)
    }

    // Long enough for a message of each client.
    const durationMs = Math.max(
      plan.duration! * durationFactor,
      Math.ceil((1000 * plan.clients) / rate),
    )
    const purgedCapacity = await this.purgeIfCreatedByBenchmark()
    const warmupMessages = (rate * (plan.warmup ?? 0)) / 1000
    const fittingMessages = purgedCapacity / (plan.size + OVERHEAD_BYTES) - warmupMessages
    const isShortened = fittingMessages < (rate * durationMs) / 1000
    // A step that would overfill the stream ends earlier, after the messages that fit.
    const stepFlags = [`--throughput=${rate}`, `--duration=${durationMs}ms`]
    if (isShortened) stepFlags.push(`--msgs=${Math.max(plan.clients, Math.floor(fittingMessages))}`)

    const {result, failure} = await this.runWithFlags(stepFlags, env)
    const isFatal = failure !== undefined && FATAL_EXIT_CODES.includes(failure.exitCode)
    // This is thrown before `latestResult` is set, so that in the first step `findRate` throws it
    // too. Once there is a result, `findRate` returns errors together with it.
    if (isFatal && this.passedResultsByRate.size === 0) throw failure
    this.latestResult = result
    env.signal.throwIfAborted()
    if (result.agents?.some(({lost}) => lost)) throw failure
    // A stream that is not purged, or is full without a byte limit, stays full at any rate.
    const canShortenSteps = purgedCapacity !== Infinity
    if (failure && !canShortenSteps && hasFullStream(result.runs)) throw failure

    const step = this.judge.judge(rate, result, failure)
    if (isShortened && step.seconds < plan.duration! / 1000) {
      result.warnings.push(
        `The size limit of ${bytes(purgedCapacity)} shortened the run to ${duration(1000 * step.seconds)}; raise --maxbytes`,
      )
    }
    if (step.passed) this.passedResultsByRate.set(rate, result)
    else if (!failure) this.passedResultsByRate.delete(rate)
    steps.push(step)
    env.observer?.stepEnded?.(step, steps.length)
    return step
  }

  /**
   * Runs the benchmark with other flags. The flags are changed, and not the plan, because agents
   * create their own plan from them.
   *
   * @param replacedFlags matches the flags of the user that are left out
   */
  private async runWithFlags(
    stepFlags: string[],
    env: ConfirmedEnvironment,
    replacedFlags = /^--(throughput|duration)=/,
  ) {
    const {plan: searchPlan, payload, words: userWords} = this.task
    const flagsEnd = userWords.indexOf('--')
    // --purge applies only to the first step. Later ones purge only what a benchmark has created.
    const isRepeatedPurge = (word: string) => this.hasResult && /^--purge/.test(word)
    const isKept = (word: string) => !replacedFlags.test(word) && !isRepeatedPurge(word)

    const words = [
      ...stepFlags,
      ...userWords.slice(0, flagsEnd).filter(isKept),
      ...userWords.slice(flagsEnd),
    ]
    const plan = createPlan(
      searchPlan.kind,
      await readWords(searchPlan.kind, words),
      payload?.length,
    )

    const schedule = this.firstSchedule
    this.firstSchedule = undefined
    return runBench({plan: {...plan, payload: searchPlan.payload}, payload, words}, env, schedule)
  }

  /**
   * Waits for what a failed step has left in queues. It runs a benchmark with one message for each
   * client until that succeeds, because a new message is answered after the old ones.
   *
   * @throws the last failure if that takes too long
   */
  private async waitForEmptyQueues(rate: number): Promise<void> {
    const {plan} = this.task
    const start = clock()
    // At 10 messages per second for each client, the probe is sent within 100 ms.
    const probeFlags = [
      `--throughput=${Math.max(rate, 10 * plan.clients)}`,
      `--msgs=${plan.clients}`,
    ]
    const env = {...this.env, observer: undefined}
    for (;;) {
      await this.purgeIfCreatedByBenchmark()
      const {result, failure} = await this.runWithFlags(
        probeFlags,
        env,
        /^--(throughput|duration|warmup)=/,
      )
      env.signal.throwIfAborted()
      if (!failure) return

      // An error that comes at once has another cause, which the next step shows.
      const hasTimedOut = result.runs.some(({seconds}) => 1000 * seconds >= env.api.timeout / 2)
      const isUnavailable = FATAL_EXIT_CODES.includes(failure.exitCode)
      if (!hasTimedOut && !isUnavailable) return
      const maxWaitMs = isUnavailable
        ? env.api.timeout
        : Math.max(MIN_QUEUE_WAIT_MS, 10 * plan.duration!)
      if (clock() - start > maxWaitMs) throw failure
      await sleep(RETRY_MS, env.signal)
    }
  }

  /**
   * @returns the bytes that a step may then store; Infinity if the stream has no byte limit, or no
   *   benchmark has created it
   */
  private async purgeIfCreatedByBenchmark(): Promise<number> {
    const {api, announcement} = this.env
    const name = findStreamName(this.task.plan)
    const info = name ? await ifFound(streamInfo(api, name)) : undefined
    if (!info || !isCreatedByBenchmark(info.config)) return Infinity

    const {config, state} = info
    // Later steps purge only their own messages.
    const reporter = this.latestResult ? SILENT : this.env.reporter
    if (state.messages > 0) await purgeAndReport({api, announcement, reporter}, info)
    return Number(config.max_bytes) > 0 ? Number(config.max_bytes) : Infinity
  }

  /** The run at the rate that was found, or else the last one. */
  toResult({rate, limit, unsteady}: Found): BenchmarkResult {
    const result = this.passedResultsByRate.get(rate) ?? this.latestResult!
    // The result of a step has the duplicate window that the server chose.
    const plan = {...this.task.plan, stream: result.plan.stream}
    const warnings = [...result.warnings, ...(unsteady ? [describeUnsteady(unsteady)] : [])]
    const highest = rate > 0 ? limitToReached(rate, result.runs[0]!) : 0
    if (highest < rate) {
      warnings.push(`A target of ${formatRate(rate)} msgs/sec passed, but was not reached`)
    }
    return {...result, plan, warnings, highest_rate: highest, limit, unsteady, steps: this.steps}
  }
}
