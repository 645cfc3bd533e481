import {NatsCommand} from '../../../core/command.ts'
import {count, Flags, lossFlags} from '../../../core/flags/flags.ts'
import {
  type Announcement,
  type LossFlags,
  reportForecasts,
} from '../../../core/jetstream/api/destructive/announcement.ts'
import {type RestorePlan, renderRestorePlan} from '../plan/plan.ts'

export const restoreFlags = {
  replicas: count({summary: 'Number of replicas, instead of that in the backup'}),
  consumers: Flags.boolean({allowNo: true, default: true, summary: 'Restore the consumers'}),
  ...lossFlags,
}

/** The common part of the commands that restore a stream or an account. */
export abstract class RestoreCommand extends NatsCommand {
  // oclif stops looking for inherited flags at a class without static members.
  static override baseFlags = NatsCommand.baseFlags

  readonly impact = 'writes'

  /** @throws CliError if failed messages would be lost without --force; as `announceLoss` */
  protected announcePlans(
    effect: string,
    plans: RestorePlan[],
    flags: LossFlags,
  ): Promise<Announcement> {
    const {notice, warn} = this
    const forecasts = plans.flatMap((plan) => plan.forecasts)
    if (flags['dry-run']) for (const plan of plans) this.log(renderRestorePlan(plan))

    const refusal = plans.find((plan) => plan.refusal)?.refusal
    if (refusal && !flags.force) {
      reportForecasts(forecasts, {notice, warn})
      throw refusal
    }
    return this.changes.announceLoss({effect, forecasts}, flags)
  }
}
