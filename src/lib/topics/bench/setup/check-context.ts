import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import type {AccountDefaults} from '#core/jetstream/change/complete.ts'
import type {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'

/** What a dry run knows instead of a SetupContext. */
export type SetupCheck = {
  plan: BenchmarkSettings & {kind: string}
  api: JetStreamApi
  dryRun: DryRun
  defaults: AccountDefaults
  /** The stream or bucket of the plan, if it exists. */
  info: StreamInfo | undefined
}
