import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import type {AccountDefaults} from '#core/jetstream/change/complete.ts'
import type {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'

/**
 * What the checks of --dry-run get. They find out whether the setup of a benchmark would fail, and
 * change nothing on the server.
 */
export type DryRunContext = {
  plan: BenchmarkSettings & {kind: string}
  api: JetStreamApi
  /** Simulates changes of streams and consumers, and throws what the server would refuse. */
  dryRun: DryRun
  /** Chooses the size and replicas of a new stream, where the account needs other ones. */
  defaults: AccountDefaults
  /** The stream or bucket of the plan, if it exists. */
  info: StreamInfo | undefined
}
