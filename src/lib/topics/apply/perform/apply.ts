import {describeError, ExitCode} from '#core/base/errors.ts'
import {joinWithAnd} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {replaceHintForApply} from '#core/jetstream/hints/explain.ts'
import {forwardTo, type Notice} from '#core/output/reporter.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import {type Change, type ConsumerChange, isScaled, isStreamChange} from '../plan/change.ts'
import {fitsReplicas} from '../plan/needs.ts'
import {canBePostponed, type Ordered, tryInOrder} from './order.ts'
import {isReconfiguring, perform, performAfterScaling} from './perform.ts'
import {DeletedError} from './recreate.ts'

/**
 * `skipped`: protected, impossible, after an interrupt, or because another change that it needs
 * failed.
 */
export type ApplyOutcome = {
  change: Change
  status: 'done' | 'failed' | 'skipped'
  error?: string
  hint?: string
  /** Whether another run can succeed. */
  isTemporary?: boolean
  /** Whether it can succeed after other changes of this run. */
  isPostponed?: boolean
  /** A file for `apply`, if a stream was deleted and could not be restored. */
  deleted?: unknown
}

type Options = {
  announcement: Announcement
  interrupt: AbortSignal
  report: (outcome: ApplyOutcome) => void
}

/**
 * Applies changes, each after those that it depends on. A failure stops only the changes that
 * depend on it.
 */
export async function applyChanges(
  api: JetStreamApi,
  changes: Change[],
  options: Options,
): Promise<ApplyOutcome[]> {
  const {interrupt, report} = options
  const outcomes = new Map<Change, ApplyOutcome>()
  // Changes run at the same time. Their warnings are printed at the end, in the order of the plan.
  const warnings = new Map(changes.map((change) => [change, [] as Notice[]]))
  const holdWarnings = (change: Change) =>
    forwardTo((notice) =>
      notice.isWarning ? warnings.get(change)!.push(notice) : api.reporter.report(notice),
    )

  const apply = async (one: Ordered): Promise<ApplyOutcome> => {
    const {change, needed} = one
    const earlier = needed.map((other) => outcomes.get(other)!)
    const previousOwners = earlier
      .filter((outcome) => hasReleasedSubjectsTo(outcome, change))
      .map((outcome) => outcome.change)

    // If the previous owners have already given up subjects for this stream, apply the change even
    // after an interrupt. Otherwise, no stream would store these subjects.
    const obstacle = findObstacle(change, earlier, interrupt.aborted && previousOwners.length === 0)
    const outcome: ApplyOutcome = obstacle
      ? {change, status: 'skipped', ...obstacle}
      : await attempt(api.with({reporter: holdWarnings(change)}), one, changes, options)
    if (outcome.status === 'done' || previousOwners.length === 0) return outcome
    return {
      ...outcome,
      error: `${outcome.error}; ${joinWithAnd(previousOwners.map(formatAssetTitle))} no longer stores its new subjects`,
    }
  }

  const ordered = await tryInOrder(changes, async (one) => {
    const outcome = await apply(one)
    outcomes.set(one.change, outcome)
    if (outcome.isPostponed) return 'postponed'
    report(outcome)
    return 'finished'
  })

  const all = ordered.map((change) => outcomes.get(change)!)
  for (const outcome of all) if (outcome.isPostponed) report(outcome)
  for (const notice of [...warnings.values()].flat()) api.reporter.report(notice)
  return all
}

/** Whether an earlier change has removed subjects from its stream that `change` is to take over. */
const hasReleasedSubjectsTo = ({status, change: other}: ApplyOutcome, change: Change): boolean =>
  status === 'done' &&
  change.kind === 'stream' &&
  Boolean(change.previousOwners?.includes(other.stream))

/**
 * Why a change cannot be applied, or undefined if it can be tried.
 *
 * @param earlier the outcomes of the changes that it needs
 */
function findObstacle(
  {forbidden, problem}: Change,
  earlier: ApplyOutcome[],
  isInterrupted: boolean,
): Pick<ApplyOutcome, 'error' | 'isTemporary' | 'isPostponed'> | undefined {
  if (forbidden) return {error: `${forbidden} is set`}
  if (problem !== undefined) return {error: problem}
  if (isInterrupted) return {error: 'interrupted', isTemporary: true}
  const missing = earlier.find(({status, change}) => status !== 'done' && !change.forbidden)
  return (
    missing && {
      error: `it needs ${formatAssetTitle(missing.change)}`,
      isPostponed: missing.isPostponed,
    }
  )
}

/**
 * @param changes all changes. Those of consumers are applied together with a stream that is created
 *   again
 */
async function attempt(
  api: JetStreamApi,
  {change, needed}: Ordered,
  changes: Change[],
  options: Options,
): Promise<ApplyOutcome> {
  const isAppliedWithStream = change.kind === 'consumer' && needed.some(recreatesStream)
  if (isAppliedWithStream) return {change, status: 'done'}

  const isOfThisStream = (other: Change): other is ConsumerChange =>
    other.kind === 'consumer' && other.stream === change.stream && !other.forbidden
  const consumerChanges = change.action === 'recreate' ? changes.filter(isOfThisStream) : []
  // The new configuration of a stream whose number of replicas was changed just before.
  const scaledStream = needed
    .filter(isStreamChange)
    .find((one) => isScaled(one) && !one.forbidden)?.after
  try {
    // A consumer that fits the new number can be refused while the change is under way, so it is
    // retried. For one that does not fit, waiting would not help.
    if (
      change.kind === 'consumer' &&
      scaledStream &&
      fitsReplicas(change.after ?? {}, scaledStream)
    ) {
      await performAfterScaling(api, change, scaledStream.num_replicas, options)
    } else {
      await perform(api, change, consumerChanges, options.announcement)
    }
    return {change, status: 'done'}
  } catch (error) {
    const deleted = error instanceof DeletedError ? error.result : undefined
    return {
      change,
      status: 'failed',
      error: describeError(error).message,
      hint: await replaceHintForApply(error),
      isTemporary: isTemporary(error),
      isPostponed: canBePostponed(error),
      deleted,
    }
  }
}

const recreatesStream = ({kind, action, forbidden}: Change): boolean =>
  kind === 'stream' && action === 'recreate' && !forbidden

const TEMPORARY: number[] = [
  ExitCode.Conflict,
  ExitCode.Unreachable,
  ExitCode.Timeout,
  ExitCode.NoResponders,
]

/**
 * Whether another attempt can succeed. A server refuses the same request again, unless it is busy
 * or has no leader.
 */
const isTemporary = (error: unknown): boolean =>
  error instanceof ApiError
    ? error.code === 503 || isReconfiguring(error)
    : TEMPORARY.includes(describeError(error).exitCode)
