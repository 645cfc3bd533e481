import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {maxOfList} from '#core/base/integers.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {kinds} from '../../kinds/index.ts'
import {clock} from '../../measure/clock.ts'
import {renderStep} from '../../report/search.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import type {BenchmarkObserver, BenchmarkOutcome, ConfirmedEnvironment} from '../../run/engine.ts'
import {applyAssertions, runAndAssert} from '../../run/run-and-assert.ts'
import type {PlanJob, PlanStage} from './read.ts'

/**
 * Runs stages one after the other. Stops after a stage with an incomplete job, but continues after
 * failed or lost messages.
 *
 * @param reporter reports each stage before it starts, and the rates afterwards
 */
export async function runStages(
  stages: PlanStage[],
  env: ConfirmedEnvironment,
  reporter: Reporter,
) {
  const results: BenchmarkResult[] = []
  const failures: CliError[] = []
  const stepped: BenchmarkObserver['stepEnded'] = (step, count) =>
    reporter.notice(renderStep(step, count))
  for (const [i, stage] of stages.entries()) {
    reporter.notice(
      `Stage ${i + 1} of ${stages.length}: ${stage.name} (${stage.jobs.map(({name}) => name).join(', ')})`,
    )
    // One bar cannot show several jobs.
    const observer = {...(stage.jobs.length === 1 && env.observer), stepped}
    const outcomes = await runStage(stage, {...env, observer})
    const stageResults = outcomes.flatMap(({result}) => result ?? [])
    for (const {name, rate, highest_rate: highest} of stageResults) {
      reporter.notice(`${name}: ${formatNumber(Math.round(highest ?? rate.median))} msgs/sec`)
    }
    warnOfSlowWorkers(stageResults)
    results.push(...stageResults)
    failures.push(...outcomes.flatMap(({failure}) => failure ?? []))
    if (outcomes.some(({result}) => !result || result.incomplete)) break
  }

  return {
    results,
    failure: combineFailures(env.signal.aborted ? [env.signal.reason] : failures, results),
  }
}

/** A search judges only its own messages, not the workers that consume them. */
function warnOfSlowWorkers(results: BenchmarkResult[]): void {
  for (const {name, plan, runs} of results) {
    const {backlog = 0, rate = 0} = runs.at(-1) ?? {}
    // More than the jobs in progress, and a second of work.
    if (backlog <= plan.clients + rate) continue
    for (const search of results.filter((result) => result.plan.findRate)) {
      search.warnings.push(
        `The workers (${name}) fell behind, so this rate is too high for them. They finished ${formatNumber(Math.round(rate))} msgs/sec, and left a backlog of ${formatNumber(backlog)}`,
      )
    }
  }
}

function combineFailures(failures: CliError[], result: BenchmarkResult[]): CliError | undefined {
  const [first] = failures
  if (!first) return undefined
  // A failed assertion keeps its exit code, also in several stages.
  const isDifferent = failures.every(({exitCode}) => exitCode === ExitCode.Different)
  const {hint, exitCode} =
    failures.length === 1 || isDifferent ? first : {hint: undefined, exitCode: ExitCode.Partial}
  return new CliError(failures.map(({message}) => message).join('\n'), {hint, exitCode, result})
}

/** The reasons for stopping a job: another job of its stage has failed, or all others are done. */
const OTHER_JOB_FAILED = new CliError('stopped with the other jobs of the stage')
const OTHER_JOBS_DONE = new CliError(OTHER_JOB_FAILED.message)
const ENDED_EARLY =
  'It ended before the rate search of its stage, so the later steps ran without it'

/** Connects the jobs of a stage one after the other, and starts their runs together. */
async function runStage(
  stage: PlanStage,
  env: ConfirmedEnvironment,
): Promise<Partial<BenchmarkOutcome>[]> {
  const rendezvous = new Rendezvous(stage.jobs.length, (lead) => clock() + lead)
  const stop = new AbortController()
  const signal = AbortSignal.any([env.signal, stop.signal])
  const searching = new Set(stage.jobs.filter(({plan}) => plan.findRate))
  let unfinished = stage.jobs.filter((job) => !isEndless(job)).length

  const run = async (job: PlanJob, ready: () => void): Promise<Partial<BenchmarkOutcome>> => {
    const name = `${stage.name}: ${job.name}`
    const {repeat, warmup} = job.plan

    let runs = isEndless(job) ? 1 : repeat + (warmup ? 1 : 0)
    const leave = () => {
      if (runs >= 0) rendezvous.leave()
      runs = -1
    }

    const schedule = async (lead: number) => {
      ready()
      const start = await rendezvous.meet(lead)
      // Other jobs can have more runs.
      if (--runs === 0) leave()
      return start
    }

    try {
      const {result, failure} = await runAndAssert(
        {...job, payload: job.readPayload()},
        {...env, signal},
        schedule,
      )

      const isStopped = result.runs.at(-1)?.interrupted && !env.signal.aborted
      if (isStopped) return await concludeStopped(job, {...result, name}, signal.reason)

      if (result.incomplete) stop.abort(OTHER_JOB_FAILED)
      else if ([...searching].some((other) => other !== job)) result.warnings.push(ENDED_EARLY)
      return {result: {...result, name}, failure: failure && withJobName(name, failure)}
    } catch (error) {
      stop.abort(OTHER_JOB_FAILED)
      return {failure: withJobName(name, error)}
    } finally {
      leave()
      ready()
      searching.delete(job)
      if (!isEndless(job) && --unfinished === 0) stop.abort(OTHER_JOBS_DONE)
    }
  }

  const outcomes: Promise<Partial<BenchmarkOutcome>>[] = []
  for (const job of stage.jobs) {
    // A job can use the stream that the previous one created.
    if (signal.aborted) rendezvous.leave()
    else await new Promise<void>((ready) => outcomes.push(run(job, ready)))
  }

  return Promise.all(outcomes)
}

/** The assertions of a stopped job count only if it was stopped because the others were done. */
async function concludeStopped(
  job: PlanJob,
  result: BenchmarkResult & {name: string},
  reason: unknown,
): Promise<Partial<BenchmarkOutcome>> {
  const stopped = {result: isEndless(job) ? markCompleted(result) : result}
  if (reason !== OTHER_JOBS_DONE) return stopped

  const judged = await applyAssertions(stopped)
  return {...judged, failure: judged.failure && withJobName(result.name, judged.failure)}
}

const markCompleted = (result: BenchmarkResult): BenchmarkResult => ({
  ...result,
  incomplete: undefined,
  runs: result.runs.map((run) => ({...run, interrupted: undefined})),
})

/** Whether a job runs until the other jobs of its stage are done. */
const isEndless = ({plan}: PlanJob): boolean =>
  kinds[plan.kind].isEndless || (plan.messages === undefined && plan.duration === undefined)

function withJobName(name: string, error: unknown): CliError {
  const {message, hint, exitCode} = describeError(error)
  return new CliError(`${name}: ${message}`, {hint, exitCode, cause: error})
}

export class Rendezvous {
  private present: number
  private waiting: {lead: number; start(time: number): void}[] = []
  private readonly startTime: (lead: number) => number

  /** @param startTime returns the start time, which is announced `lead` milliseconds before */
  constructor(jobs: number, startTime: (lead: number) => number) {
    this.present = jobs
    this.startTime = startTime
  }

  /** Waits for all jobs that have not left. Returns their common start time. */
  meet(lead: number): Promise<number> {
    return new Promise((start) => {
      this.waiting.push({lead, start})
      this.release()
    })
  }

  leave(): void {
    this.present--
    this.release()
  }

  private release(): void {
    if (this.waiting.length === 0 || this.waiting.length < this.present) return
    const time = this.startTime(maxOfList(this.waiting.map(({lead}) => lead)))
    for (const {start} of this.waiting.splice(0)) start(time)
  }
}
