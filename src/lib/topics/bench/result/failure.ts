import {CliError, describeError, type ErrorDescription, ExitCode} from '#core/base/errors.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {countExpectedMessages} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {describeLostSequences} from '../measure/delivery/describe.ts'
import type {WorkloadSetup} from '../workload/workload.ts'
import type {BenchmarkResult, Run} from './result.ts'
import {sum} from './totals.ts'

/** Why a benchmark ended before its work was done. Exactly one of the fields is set. */
export type EarlyEnd = {
  /** The reason of the abort signal. */
  interrupted?: unknown
  /** For how long nothing happened: `30s`. */
  idle?: string
  failed?: ErrorDescription
}

/** Whether some planned work was not measured. Interrupting an endless responder is normal. */
export const isIncomplete = (plan: BenchmarkPlan, ending: EarlyEnd | undefined): boolean =>
  ending !== undefined &&
  !(ending.interrupted && kinds[plan.kind].isEndless && plan.messages === undefined)

/**
 * The error of a failed benchmark, with the result: messages failed or were lost, or it ended
 * early.
 */
export function findFailure(
  result: BenchmarkResult,
  ending: EarlyEnd | undefined,
): CliError | undefined {
  const failure = explainFailure(result, ending)
  const loss = describeLoss(result.runs)
  if (loss === undefined) return failure && new CliError(failure.message, {...failure, result})

  // Loss is reported whatever else went wrong.
  const message = failure ? `${failure.message}; ${loss}` : loss
  return new CliError(message, {hint: failure?.hint, exitCode: ExitCode.Partial, result})
}

/** Names the acknowledged messages that `js pubsub` has lost. */
function describeLoss(runs: Run[]): string | undefined {
  const losses = runs.flatMap(({lost, delivery}, i) => {
    if (!delivery || lost === 0) return []

    const where = runs.length > 1 ? ` in run ${i + 1}` : ''
    const text = `${counted(lost, 'acknowledged message')} lost${where}`
    const sequences = describeLostSequences(delivery)
    return sequences ? `${text}: ${sequences}` : text
  })
  return losses.length > 0 ? losses.join('; ') : undefined
}

function explainFailure(
  {runs, plan, agents = []}: BenchmarkResult,
  ending: EarlyEnd | undefined,
): ErrorDescription | undefined {
  const done = sum(runs.map((run) => run.messages))
  if (ending?.interrupted) {
    return isIncomplete(plan, ending) ? describeError(ending.interrupted) : undefined
  }

  const lostAgents = agents
    .filter(({lost}) => lost !== undefined)
    .map(({host, lost}) => `agent ${host} was lost: ${lost}`)
  if (lostAgents.length > 0) {
    return {
      message: `${lostAgents.join('; ')}; the result contains only the other agents`,
      exitCode: ExitCode.Partial,
    }
  }

  if (ending?.failed) {
    const isPartial = done > 0 && ending.failed.exitCode === ExitCode.Failed
    return isPartial ? {...ending.failed, exitCode: ExitCode.Partial} : ending.failed
  }

  // Messages that a publisher of `pubsub` could not send are not lost, but they are errors.
  const parts = runs.flatMap((run) => [run, ...(run.publishers ? [run.publishers] : [])])
  const unansweredCount = sum(parts.map((part) => part.unanswered ?? 0))
  const unanswered =
    unansweredCount > 0 ? [`${counted(unansweredCount, 'message')} unanswered`] : []

  if (ending?.idle) {
    const expected = countExpectedMessages(plan)
    const of = expected ? ` of ${formatNumber(expected)}` : ''
    const message = `nothing happened for ${ending.idle} after ${formatNumber(done)}${of} messages`
    return {
      message: [message, ...unanswered].join('; '),
      exitCode: ExitCode.Timeout,
      hint: `check that ${suggestIdleCheck(plan, unansweredCount)}, or increase --idle-timeout`,
    }
  }

  const errors = sum(parts.map((part) => part.errors))
  const [firstError] = parts.flatMap((part) => part.error_messages)
  // `describeLoss` reports the loss of runs with a delivery check.
  const lost = sum(runs.map((run) => (run.delivery ? 0 : run.lost)))
  const faults = [
    ...(errors > 0 ? [`${counted(errors, 'message')} failed: ${firstError!.message}`] : []),
    ...(lost > 0 ? [`${counted(lost, 'message')} lost`] : []),
    ...unanswered,
  ]
  return faults.length > 0 ? {message: faults.join('; '), exitCode: ExitCode.Partial} : undefined
}

function suggestIdleCheck({kind, messages}: BenchmarkPlan, unanswered: number): string {
  if (kind === 'js pubsub') return 'the stream has a leader'
  if (kind === 'sub' && messages) return 'there are --msgs messages'
  return unanswered > 0 ? 'the server or service responds' : 'the server responds and has messages'
}

/**
 * Returns an error if the runs ended because the stream or bucket had fewer messages than planned.
 * Without --msgs, any number but 0 is enough.
 */
export function findMessageShortage(
  {messages = 1}: BenchmarkPlan,
  {available = Infinity, where}: Pick<WorkloadSetup, 'available' | 'where'>,
  runs: Run[],
): EarlyEnd | undefined {
  const hasUsedAll = runs.some((run) => run.messages + run.errors >= available)
  if (messages <= available || !hasUsedAll) return undefined

  const error = new CliError(
    `only ${counted(available, 'message')} ${where}, not ${formatNumber(messages)}`,
    {
      exitCode: ExitCode.Partial,
      hint: `use --msgs ${available || 'COUNT'}, or store more messages`,
    },
  )
  return {failed: describeError(error)}
}
