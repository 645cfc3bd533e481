import {NatsCommand} from '../../../core/command.ts'
import {sameConnection} from '../../../core/connection/same-connection.ts'
import {count, Flags, lossFlags} from '../../../core/flags/flags.ts'
import {
  type Announcement,
  type LossFlags,
  reportForecasts,
} from '../../../core/jetstream/api/destructive/announcement.ts'
import {planCopies} from '../plan/copies.ts'
import {type RestorePlan, renderRestorePlan} from '../plan/plan.ts'
import {adviseOneReplica, type OtherStreams} from '../plan/replicas.ts'

export const restoreFlags = {
  replicas: count({summary: 'Number of replicas, instead of that in the backup'}),
  consumers: Flags.boolean({allowNo: true, default: true, summary: 'Restore the consumers'}),
  ...lossFlags,
}

/** The flags that a repeated restore needs again. */
const REPEATED = ['name', 'subjects', 'config', 'cluster', 'tag']

/** The common part of the commands that restore a stream or an account. */
export abstract class RestoreCommand extends NatsCommand {
  // oclif stops looking for inherited flags at a class without static members.
  static override baseFlags = NatsCommand.baseFlags

  readonly impact = 'writes'

  /** Plans the sources, and warns. Returns the warning with which the command should end. */
  protected async reviewCopies(
    plans: RestorePlan[],
    others: OtherStreams,
    flags: {[name: string]: unknown},
    select: (plans: RestorePlan[]) => string[],
  ): Promise<string | undefined> {
    const api = await this.jetstream()
    for (const warning of await planCopies(api, plans)) this.warn(warning)

    const repeated = REPEATED.flatMap((name) =>
      [flags[name] ?? []].flat().flatMap((value) => [`--${name}`, String(value)]),
    )
    if (!flags.consumers) repeated.push('--no-consumers')
    if (flags.force) repeated.push('--force')
    const repeat = (some: RestorePlan[], replicas = flags.replicas) => {
      const words = ['backup', 'restore', ...select(some), ...repeated]
      return replicas ? [...words, '--replicas', String(replicas)] : words
    }
    const connection = sameConnection(flags)
    const advice = await adviseOneReplica(api, plans, others, {repeat, connection})
    if (advice) this.warn(advice.before)
    return advice?.after
  }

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
