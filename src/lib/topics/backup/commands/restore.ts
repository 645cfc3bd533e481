// While a restore is planned, a warning is printed at once, and without --json also kept in
// `warnings`. `withWarningsLast` sets `hasBegun`: from then on, warnings are only kept. It prints
// each kept one once at the end, also after a failure. Commands remove those that no longer apply.

import {NatsCommand} from '#core/command.ts'
import {selectConnectionFlags} from '#core/connection/same-connection.ts'
import {countFlag, Flags, lossFlags} from '#core/flags/flags.ts'
import {
  type Announcement,
  type LossFlags,
  reportForecasts,
} from '#core/jetstream/api/destructive/announcement.ts'
import {needsYesForSideEffects} from '#core/output/prompt/questions.ts'
import {type Notice, toWarning} from '#core/output/reporter.ts'
import {beforeEnd} from '#core/output/stdout.ts'
import {planCopies} from '../plan/copies.ts'
import {type RestorePlan, renderRestorePlan} from '../plan/plan.ts'
import {adviseOneReplica, type OtherStreams, type RestoreLine} from '../plan/replicas.ts'

export const restoreFlags = {
  replicas: countFlag({summary: 'Number of replicas, overriding the backup'}),
  consumers: Flags.boolean({allowNo: true, default: true, summary: 'Restore the consumers'}),
  ...lossFlags,
}

/** The flags that a repeated restore needs again. */
const REPEATED_FLAGS = ['name', 'subjects', 'config', 'cluster', 'tag']

/** The common part of the commands that restore a stream or an account. */
export abstract class RestoreCommand extends NatsCommand {
  // oclif stops looking for inherited flags at a class without static members.
  static override baseFlags = NatsCommand.baseFlags

  readonly impact = 'writes'

  /** The warnings with which the command ends, once a restore has begun. */
  protected readonly warnings = new Set<string>()
  private hasBegun = false

  /** A restore prints many lines, so its warnings are repeated at the end, or wait until then. */
  protected override printNotice(notice: Notice): void {
    const {text, isWarning} = notice
    if (isWarning && this.hasBegun) {
      this.warnings.add(text)
      return
    }

    if (isWarning && !this.jsonOutput) this.warnings.add(text)
    super.printNotice(notice)
  }

  /** Runs the restores, and ends the output with the warnings. */
  protected async withWarningsLast<T>(restore: () => Promise<T>): Promise<T> {
    this.hasBegun = true
    try {
      return await restore()
    } finally {
      beforeEnd(() => {
        if (this.warnings.size > 0) this.notice('This restore had warnings:')
        for (const text of this.warnings) super.printNotice({text, isWarning: true})
      })
    }
  }

  /**
   * Plans the sources, and warns of what mirrors and sources may skip or copy twice.
   *
   * @param toRestoreArguments returns the words after `backup restore` that select these streams,
   *   for the command lines in the advice
   * @returns the warning to print after the restore, if there is one
   */
  protected async reviewCopies(
    plans: RestorePlan[],
    others: OtherStreams,
    flags: {[name: string]: unknown},
    toRestoreArguments: (plans: RestorePlan[]) => string[],
  ): Promise<string | undefined> {
    const api = await this.jetstream()
    const laterNames = others.saved.map(({config}) => config.name)
    for (const warning of await planCopies(api, plans, laterNames)) this.warn(warning)

    const line = createRestoreLine(flags, toRestoreArguments)
    const advice = await adviseOneReplica(api, plans, others, line)
    if (!advice) return undefined

    this.warn(advice.before)
    // Its commands no longer apply after the restore, so it is not repeated at the end.
    this.warnings.delete(toWarning(advice.before).text)
    return advice.after
  }

  /** @throws CliError if failed messages would be lost without --force; as `confirmLossIfAny` */
  protected announcePlans(
    effect: string,
    plans: RestorePlan[],
    flags: LossFlags,
  ): Promise<Announcement> {
    const expected = plans.map((plan) => plan.leftOut)
    const forecasts = plans.map((plan) => plan.originLoss)
    if (flags['dry-run']) for (const plan of plans) this.log(renderRestorePlan(plan))

    const refusal = plans.find((plan) => plan.refusal)?.refusal
    if (refusal && !flags.force) {
      reportForecasts([...expected, ...forecasts], this.reporter)
      throw refusal
    }

    for (const {backup, notices} of plans) {
      for (const text of notices) this.inform(`Stream ${backup.config.name}: ${text}`)
    }
    // Duplicates are no loss, but they cannot be undone either.
    const causesDuplicates = plans.some((plan) => plan.causesDuplicates)
    const asks = causesDuplicates && needsYesForSideEffects() ? 'required' : undefined
    return this.changes.confirmLossIfAny({effect, expected, forecasts, asks}, flags)
  }
}

/** Rebuilds the user's command line, so that advice can repeat it for some of the streams. */
function createRestoreLine(
  flags: {[name: string]: unknown},
  toRestoreArguments: (plans: RestorePlan[]) => string[],
): RestoreLine {
  const repeated = REPEATED_FLAGS.flatMap((name) =>
    [flags[name] ?? []].flat().flatMap((value) => [`--${name}`, String(value)]),
  )
  if (!flags.consumers) repeated.push('--no-consumers')
  if (flags.force) repeated.push('--force')
  const repeat = (some: RestorePlan[], replicas = flags.replicas) => {
    const words = ['backup', 'restore', ...toRestoreArguments(some), ...repeated]
    return replicas ? [...words, '--replicas', String(replicas)] : words
  }
  return {repeat, connection: selectConnectionFlags(flags)}
}
