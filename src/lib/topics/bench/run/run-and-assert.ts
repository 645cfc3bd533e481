// Runs a benchmark or a search, and checks its assertions.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {
  type BenchmarkOutcome,
  type ConfirmedEnvironment,
  runBench,
  type ScheduleRun,
  type Task,
} from './engine.ts'

export async function measure(
  task: Task,
  host: ConfirmedEnvironment,
  schedule?: ScheduleRun,
): Promise<BenchmarkOutcome> {
  const run = task.plan.findRate ? (await import('./search/steps.ts')).findRate : runBench
  return judge(await run(task, host, schedule))
}

/** Assertions decide about failed messages. Any other failure keeps its exit code. */
export async function judge(outcome: BenchmarkOutcome): Promise<BenchmarkOutcome> {
  const {result: measured, failure} = outcome
  if (!measured.plan.assertions) return outcome

  const {acceptsFailure, checkResult, describeFailed, parseAssertion} = await import(
    '../result/assertions.ts'
  )
  const assertions = measured.plan.assertions.map(parseAssertion)
  const checked = checkResult(assertions, measured)
  const result = {...measured, assertions: checked.map(({text: _, ...finding}) => finding)}
  const failed = checked.filter(({held}) => !held).map(({text}) => text)

  const isPartial = !failure || failure.exitCode === ExitCode.Partial
  if (isPartial && failed.length > 0) {
    const message = [describeFailed(failed), ...(failure ? [failure.message] : [])].join('\n')
    const {hint} = failure ?? {}
    return {result, failure: new CliError(message, {hint, exitCode: ExitCode.Different, result})}
  }

  if (!failure || acceptsFailure(assertions, result, failure)) return {result}
  const {message, hint, exitCode} = failure
  return {result, failure: new CliError(message, {hint, exitCode, result})}
}
