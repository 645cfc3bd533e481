import type {Interfaces} from '@oclif/core'
import type {BenchOptions} from '../plan/flags.ts'
import type {BenchmarkSettings, ClientRole, SettingName, SettingsWith} from '../plan/plan.ts'
import type {
  SetupContext,
  Workload,
  WorkloadFacts,
  WorkloadOptions,
  WorkloadSetup,
} from '../workload/workload.ts'

export type ClientWindow = {
  messages: number
  /** How many of them one answer covers. The default is 1. */
  perAnswer?: number
  /** The flags that allow more in flight. */
  flags: string
}

export const oneAtATime = (): ClientWindow => ({messages: 1, flags: '--clients'})

export const oneBatch = ({batch = 1}: BenchmarkSettings): ClientWindow => ({
  messages: batch,
  flags: '--batch or --clients',
})

type Clients = {
  role: ClientRole
  /** Whether the clients split the messages, each handle all of them, or take them from a pool. */
  distribution: 'split' | 'each' | 'pool'
  /** What the latency measures. */
  latencyOf?: string
  /** For kinds with a rate: what limits the unanswered messages of a client. */
  window?(plan: BenchmarkSettings): ClientWindow | undefined
}

/**
 * A kind of benchmark. Its command adds the summary and examples. `Has` names the optional settings
 * that all of its plans have: the subject comes from `args`, the others from `settings`.
 */
export type BenchmarkKind<Has extends SettingName = never> = {
  /** Such as `Core NATS publisher`. */
  title: string
  /** Precedes `publisher` and `subscriber` if a kind has both. The default is `Core NATS`. */
  groupTitle?: string
  /** The clients. Their number is `--clients`. */
  clients: Clients
  /**
   * Clients that receive the messages. Their number is `--subscribers`. If a kind has them, only
   * they are measured.
   */
  subscribers?: Clients
  /** Describes how a run is timed: `from … to …` */
  timingDescription: string
  /** The subject, if the command has one. */
  args: Interfaces.ArgInput
  flags: Interfaces.FlagInput
  /** Settings that not all kinds have, and defaults that differ from those of other kinds. */
  settings?(
    options: BenchOptions,
  ): Partial<BenchmarkSettings> & Required<Pick<BenchmarkSettings, Exclude<Has, 'subject'>>>
  /** Prepares the stream or bucket, once for all clients. */
  setUp?(context: SetupContext<Has>): Promise<WorkloadSetup>
  /** The subjects of the bucket. The `--subjects` of an agent must include them. */
  storedSubjects?(plan: SettingsWith<Has>): string
  /**
   * The facts that `setUp` collects for the workload. An agent checks that it receives all of them.
   */
  facts?: (keyof WorkloadFacts)[]
  /** Creates the work of one client. */
  workload(options: WorkloadOptions<Has>): Promise<Workload>

  /** Whether the clients detect lost messages. Otherwise reports say `not measured`. */
  measuresLoss?(plan: BenchmarkSettings): boolean
  /** Whether the clients count duplicates, although they do not detect loss. */
  countsDuplicates?(plan: BenchmarkSettings): boolean
  /** The kind to use instead for --find-rate, which needs a rate, and responses or deliveries. */
  findRateAlternative?: string
  /** The server answers only complete batches. */
  fillsBatches?: true
  /** The clients only receive: --size is the expected size. */
  onlyReceives?: true
  /** The subject can have wildcards. */
  hasWildcards?: true
  /** The bytes that each body needs for the number of its message. */
  minSize?(options: BenchOptions): number
  /** Waits longer for the first message, because the publishers are started separately. */
  waitsForFirst?: true
  /** Runs until interrupted, or in a plan file until the other jobs are done. */
  isEndless?: true
}

export const FROM_START = 'from the synchronized start to'
