import {CliError, ExitCode} from '#core/base/errors.ts'
import {
  type BenchmarkOutcome,
  type ConfirmedEnvironment,
  runBench,
  type ScheduleRun,
  type Task,
} from './engine.ts'

/** Runs a benchmark, or the search of --find-rate, and checks its assertions. */
export async function runAndAssert(
  task: Task,
  env: ConfirmedEnvironment,
  schedule?: ScheduleRun,
): Promise<BenchmarkOutcome> {
  const run = task.plan.findRate ? (await import('./search/steps.ts')).findRate : runBench
  return applyAssertions(await run(task, env, schedule))
}

/**
 * Adds the verdicts of --assert to the result, and decides the failure anew. A failed assertion
 * gives the exit code `Different`, and errors that an assertion allows are no failure. A failure
 * with another exit code than `Partial`, such as a timeout, keeps that code.
 */
export async function applyAssertions(outcome: BenchmarkOutcome): Promise<BenchmarkOutcome> {
  const {result: measured, failure} = outcome
  if (!measured.plan.assertions) return outcome

  const {isAcceptedFailure, checkAssertionsOf, describeFailedAssertions, parseAssertion} =
    await import('../result/assertions.ts')
  const assertions = measured.plan.assertions.map(parseAssertion)
  const checked = checkAssertionsOf(assertions, measured)
  const result = {
    ...measured,
    assertions: checked.map(({text: _, ...assertionResult}) => assertionResult),
  }
  const failed = checked.filter(({held}) => !held).map(({text}) => text)

  const canAssertionsDecide = !failure || failure.exitCode === ExitCode.Partial
  if (canAssertionsDecide && failed.length > 0) {
    const message = [describeFailedAssertions(failed), ...(failure ? [failure.message] : [])].join(
      '\n',
    )
    const {hint} = failure ?? {}
    return {result, failure: new CliError(message, {hint, exitCode: ExitCode.Different, result})}
  }

  if (!failure || isAcceptedFailure(assertions, result, failure)) return {result}
  // The error carries the result for --json, which now includes the assertions.
  const {message, hint, exitCode} = failure
  return {result, failure: new CliError(message, {hint, exitCode, result})}
}
