// This file runs the stages of a plan file. The jobs of a stage are set up one after the other, and
// then meet at a `Rendezvous` before each run, so that their runs start together. The start is
// chosen ahead by the `lead`: the milliseconds that a job may need to tell it to all its clients.
// An endless job, such as a responder, is stopped when the other jobs are done. If a job fails, all
// others are stopped.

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
  const stepEnded: BenchmarkObserver['stepEnded'] = (step, number) =>
    reporter.notice(renderStep(step, number))
  for (const [i, stage] of stages.entries()) {
    reporter.notice(
      `Stage ${i + 1} of ${stages.length}: ${stage.name} (${stage.jobs.map(({name}) => name).join(', ')})`,
    )
    // One bar cannot show several jobs.
    const progressBar = stage.jobs.length === 1 ? env.observer : undefined
    const observer = {...progressBar, stepEnded}
    const outcomes = await new RunningStage(stage, {...env, observer}).run()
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

/**
 * A job with `find-rate` judges only its own messages. This adds a warning to its result if the
 * workers, the jobs that consume those messages, have not kept up.
 */
function warnOfSlowWorkers(results: BenchmarkResult[]): void {
  for (const {name, plan, runs} of results) {
    const {backlog = 0, rate = 0} = runs.at(-1) ?? {}
    // A message in progress for each client, and a second of work, are a normal backlog.
    const normalBacklog = plan.clients + rate
    if (backlog <= normalBacklog) continue
    for (const search of results.filter((result) => result.plan.findRate)) {
      search.warnings.push(
        `The workers (${name}) fell behind, so this rate is too high for them. They finished ${formatNumber(Math.round(rate))} msgs/sec, and left a backlog of ${formatNumber(backlog)}`,
      )
    }
  }
}

function combineFailures(failures: CliError[], results: BenchmarkResult[]): CliError | undefined {
  const [first] = failures
  if (!first) return undefined
  // A failed assertion keeps its exit code, also in several stages.
  const haveOnlyAssertionsFailed = failures.every(({exitCode}) => exitCode === ExitCode.Different)
  const {hint, exitCode} =
    failures.length === 1 || haveOnlyAssertionsFailed
      ? first
      : {hint: undefined, exitCode: ExitCode.Partial}
  return new CliError(failures.map(({message}) => message).join('\n'), {
    hint,
    exitCode,
    result: results,
  })
}

/** The two reasons for stopping a job have the same text, and are told apart with `===`. */
const OTHER_JOB_FAILED = new CliError('stopped with the other jobs of the stage')
const OTHER_JOBS_DONE = new CliError(OTHER_JOB_FAILED.message)
const ENDED_EARLY_WARNING =
  'It ended before the rate search of its stage, so the later steps ran without it'

/** A job that fails before its first run has no result. */
type JobOutcome = Partial<BenchmarkOutcome>

class RunningStage {
  private readonly stage: PlanStage
  private readonly env: ConfirmedEnvironment
  private readonly rendezvous: Rendezvous
  private readonly stopJobs = new AbortController()
  /** Aborted by `stopJobs`, or when the command is interrupted. */
  private readonly signal: AbortSignal
  /** The jobs that have not ended, including those that have not begun. */
  private readonly unfinished: Set<PlanJob>

  constructor(stage: PlanStage, env: ConfirmedEnvironment) {
    this.stage = stage
    this.env = env
    this.rendezvous = new Rendezvous(stage.jobs.length, (lead) => clock() + lead)
    this.signal = AbortSignal.any([env.signal, this.stopJobs.signal])
    this.unfinished = new Set(stage.jobs)
  }

  async run(): Promise<JobOutcome[]> {
    const outcomes: Promise<JobOutcome>[] = []
    for (const job of this.stage.jobs) {
      if (this.signal.aborted) {
        // The job never begins, so the earlier ones must not wait for it.
        this.rendezvous.leave()
        continue
      }
      // The next job can use the stream that this one creates, so it waits for this set-up.
      await new Promise<void>((onSetUp) => {
        outcomes.push(this.runJob(job, onSetUp))
      })
    }
    return Promise.all(outcomes)
  }

  /**
   * @param onSetUp called as soon as the job is ready for its first run, or has ended without one
   */
  private async runJob(job: PlanJob, onSetUp: () => void): Promise<JobOutcome> {
    const {env, signal, stopJobs, unfinished} = this
    const name = `${this.stage.name}: ${job.name}`
    const participant = createParticipant(this.rendezvous, countCommonStarts(job))
    const schedule = (lead: number) => {
      onSetUp()
      return participant.waitForStart(lead)
    }

    try {
      const task = {...job, payload: job.readPayload()}
      const {result, failure} = await runAndAssert(task, {...env, signal}, schedule)

      const wasStoppedByStage = result.runs.at(-1)?.interrupted && !env.signal.aborted
      if (wasStoppedByStage) {
        return await toOutcomeOfStoppedJob(job, {...result, name}, signal.reason)
      }

      const isOtherSearching = [...unfinished].some((other) => other !== job && other.plan.findRate)
      if (result.incomplete) stopJobs.abort(OTHER_JOB_FAILED)
      else if (isOtherSearching) result.warnings.push(ENDED_EARLY_WARNING)
      return {result: {...result, name}, failure: failure && withJobName(name, failure)}
    } catch (error) {
      stopJobs.abort(OTHER_JOB_FAILED)
      return {failure: withJobName(name, error)}
    } finally {
      participant.leave()
      onSetUp()
      unfinished.delete(job)
      const wasLastToEndByItself = !isEndless(job) && [...unfinished].every(isEndless)
      if (wasLastToEndByItself) stopJobs.abort(OTHER_JOBS_DONE)
    }
  }
}

/** How often a job waits at the rendezvous. An endless job stays in its first run. */
function countCommonStarts(job: PlanJob): number {
  const {repeat, warmup} = job.plan
  if (isEndless(job)) return 1
  return warmup ? repeat + 1 : repeat
}

/**
 * Lets one job take part in a rendezvous. It leaves after its last start, because other jobs can
 * have more runs. Its `leave` may be called more than once.
 */
function createParticipant(rendezvous: Rendezvous, starts: number) {
  let startsLeft = starts
  let hasLeft = false
  const leave = () => {
    if (!hasLeft) rendezvous.leave()
    hasLeft = true
  }

  const waitForStart = async (lead: number) => {
    const start = await rendezvous.meet(lead)
    startsLeft--
    if (startsLeft === 0) leave()
    return start
  }
  return {waitForStart, leave}
}

/** The assertions of a stopped job count only if it was stopped because the others were done. */
async function toOutcomeOfStoppedJob(
  job: PlanJob,
  result: BenchmarkResult & {name: string},
  reason: unknown,
): Promise<JobOutcome> {
  const stopped = {result: isEndless(job) ? markCompleted(result) : result}
  if (reason !== OTHER_JOBS_DONE) return stopped

  const judged = await applyAssertions(stopped)
  return {...judged, failure: judged.failure && withJobName(result.name, judged.failure)}
}

/** Being stopped is the normal end of an endless job. */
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

/** Lets jobs wait for each other, and gives them the same start time. */
export class Rendezvous {
  /** The jobs that have not left. */
  private participantCount: number
  private waiting: {lead: number; start(time: number): void}[] = []
  private readonly chooseStartTime: (lead: number) => number

  /** @param chooseStartTime gets the longest lead of the waiting jobs */
  constructor(participantCount: number, chooseStartTime: (lead: number) => number) {
    this.participantCount = participantCount
    this.chooseStartTime = chooseStartTime
  }

  /** Waits for all jobs that have not left. Returns their common start time. */
  meet(lead: number): Promise<number> {
    return new Promise((start) => {
      this.waiting.push({lead, start})
      this.startIfAllAreWaiting()
    })
  }

  leave(): void {
    this.participantCount--
    this.startIfAllAreWaiting()
  }

  private startIfAllAreWaiting(): void {
    if (this.waiting.length === 0 || this.waiting.length < this.participantCount) return
    const time = this.chooseStartTime(maxOfList(this.waiting.map(({lead}) => lead)))
    for (const {start} of this.waiting.splice(0)) start(time)
  }
}
