// This folder has one object for each kind of benchmark, and index.ts lists them. The object has
// the flags of the kind, and loads its setup and workload. Most other code reads its fields instead
// of testing the name of the kind.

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

/**
 * Describes how much a client has in flight at most. It limits nothing: a result uses it to explain
 * why a rate was not reached.
 */
export type InFlightLimit = {
  /** The most messages that a client can have unanswered. */
  messages: number
  /** How many of these messages one answer covers. The default is 1. */
  messagesPerAnswer?: number
  /** Ends the advice `raise …`: the flags that allow more in flight. */
  flagsToRaise: string
}

export const oneAtATime = (): InFlightLimit => ({messages: 1, flagsToRaise: '--clients'})

export const oneBatch = ({batch = 1}: BenchmarkSettings): InFlightLimit => ({
  messages: batch,
  flagsToRaise: '--batch or --clients',
})

type Clients = {
  role: ClientRole
  /**
   * How the planned messages are distributed:
   * - `split`: each client has a fixed part of them.
   * - `each`: each client handles all of them.
   * - `pool`: the server decides who gets a message, and the clients count down a shared number.
   */
  distribution: 'split' | 'each' | 'pool'
  /** What the latency measures. */
  latencyOf?: string
  /** For kinds with a rate. Undefined if no fixed number limits the unanswered messages. */
  inFlightLimit?(plan: BenchmarkSettings): InFlightLimit | undefined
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
   * Clients that receive the messages. Their number is `--subscribers`. If a kind has them, the
   * totals of a run are theirs, and the publishers are reported separately.
   */
  subscribers?: Clients
  /** Describes how a run is timed: `from … to …` */
  timingDescription: string
  /** The subject, if the command has one. */
  args: Interfaces.ArgInput
  flags: Interfaces.FlagInput
  /**
   * Turns the flags into the settings that not all kinds have, and applies defaults that differ
   * from those of other kinds. The result overrides the common settings of the plan, and must have
   * those that `Has` names.
   */
  settings?(
    options: BenchOptions,
  ): Partial<BenchmarkSettings> & Required<Pick<BenchmarkSettings, Exclude<Has, 'subject'>>>
  /** Prepares the stream or bucket, once for all clients. */
  setUp?(context: SetupContext<Has>): Promise<WorkloadSetup>
  /** The subjects of the bucket. The `--subjects` of an agent must include them. */
  storedSubjects?(plan: SettingsWith<Has>): string
  /**
   * The facts about the stream or bucket that `setUp` always collects. An agent, which runs clients
   * on another machine, gets them from the coordinator and refuses a job without one of them.
   */
  requiredFacts?: (keyof WorkloadFacts)[]
  /** Creates the work of one client. */
  workload(options: WorkloadOptions<Has>): Promise<Workload>

  /** Whether the clients detect lost messages. Otherwise reports say `not measured`. */
  measuresLoss?(plan: BenchmarkSettings): boolean
  /** Whether the clients count duplicates, although they do not detect loss. */
  countsDuplicates?(plan: BenchmarkSettings): boolean
  /**
   * If set, the kind refuses --find-rate, and the error names this kind instead. A search needs a
   * kind that sends at a rate, and measures the latency of responses or deliveries.
   */
  findRateAlternative?: string
  /**
   * The server answers only complete batches. So a search must not try rates at which filling a
   * batch takes too long, and more latencies are needed to tell whether a backlog grows.
   */
  isAnsweredPerBatch?: true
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
