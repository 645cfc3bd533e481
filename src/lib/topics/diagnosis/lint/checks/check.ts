// The type of a check of `lint`, and helpers for writing one. `inState`, `inStream` and
// `inEachConsumer` create its `find`. `forConsumer` creates its `command` or `advice`.

import type {Behaviour} from '#core/base/server-versions.ts'
import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import {findBucketKind} from '#core/jetstream/bucket/kind.ts'
import {type Advice, adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import type {HealthProblem, ProblemCause} from '#core/jetstream/health/health.ts'
import type {ObjectProblem, Severity} from '#core/output/layout/findings.ts'
import type {Consumer, LintedStream, StreamFacts} from '../setup.ts'

/** What `lint` looks for in a stream or consumer. Users know it by its key in the catalog. */
export type LintCheck = {
  /** Critical problems lose messages or process them twice. */
  severity: Severity
  title: string
  /** The effect of the problem. */
  why: string
  /** Whether it is about the present state, and not about a configuration. */
  isAboutState?: boolean
  /** Whether the configuration is never useful, so that `add` and `edit` warn of it. */
  isAlwaysWrong?: boolean
  /** Other checks that describe the same warning better. A critical finding is always shown. */
  explainedBy?: readonly string[]
  find: (facts: StreamFacts, options: FindOptions) => LintProblem[]
  /** The command of a finding that has none of its own. The default is `info`. */
  command?: (situation: Situation) => string[] | undefined
  /** What can end a problem, if its command does not. */
  advice?: (situation: Situation) => AdviceList | undefined
  /** The same for all problems, if no command helps. The text shows it instead of commands. */
  generalAdvice?: Advice
}

/** `idle` is the time (ms) after which an unused consumer is a problem. */
type FindOptions = {idle: number}

/** What is wrong with a stream or, if `consumer` has a name, with that consumer of it. */
export type LintProblem = Omit<ObjectProblem, 'object' | 'command'> & {
  consumer?: string
  causes?: ProblemCause[]
  /** Commands that solve it, each as a list of words without `nats`. */
  commands?: string[][]
}

/** A problem, with the facts that its advice depends on. */
export type Situation = StreamFacts & {
  problem: LintProblem
  /** Empty if it is not known. */
  account: AccountInfo
  /** Whether the servers of the stream have a behaviour. */
  has: (behaviour: Behaviour) => boolean
}

export type ConsumerSituation = Situation & {consumer: Consumer}

/** Advice that does not apply is `false`. */
export type AdviceList = (Advice | false)[]

/** Finds the problems of one kind that `stream info` and `consumer info` report too. */
export const inState =
  (check: HealthProblem['check']): LintCheck['find'] =>
  ({health}) =>
    health.filter((problem) => problem.check === check).map(({check: _, ...problem}) => problem)

/** The evidence, and the flags of `edit` that solve the problem, if that is safe. */
type WithFlags = [evidence: string, ...flags: string[]]

/** Finds at most one problem in a stream. With flags, its command is `stream edit`. */
export const inStream =
  (find: (stream: LintedStream, facts: StreamFacts) => WithFlags | undefined): LintCheck['find'] =>
  (facts) => {
    const [evidence, ...flags] = find(facts.stream, facts) ?? []
    const edit = adviceCommand('stream', 'edit', [facts.stream.config.name], ...flags)
    return evidence ? [{evidence, commands: flags.length > 0 ? [edit] : undefined}] : []
  }

type FindInConsumer = (
  consumer: Consumer,
  stream: LintedStream,
  options: FindOptions,
) => WithFlags | LintProblem | undefined

/**
 * Finds at most one problem in each consumer. `find` returns a list to suggest `consumer edit`
 * with its flags, and otherwise an object.
 */
export const inEachConsumer =
  (find: FindInConsumer): LintCheck['find'] =>
  ({stream, consumers}, options) =>
    consumers.flatMap((consumer) => {
      const {name} = consumer
      const found = find(consumer, stream, options)
      if (!Array.isArray(found)) return found ? [{consumer: name, ...found}] : []

      const [evidence, ...flags] = found
      const edit = adviceCommand('consumer', 'edit', [stream.config.name, name], ...flags)
      return [{consumer: name, evidence, commands: [edit]}]
    })

/** Passes on the consumer of a problem. There is no result if that is not known. */
export const forConsumer =
  <T>(give: (situation: ConsumerSituation) => T) =>
  (situation: Situation): T | undefined => {
    const consumer = situation.consumers.find(({name}) => name === situation.problem.consumer)
    return consumer && give({...situation, consumer})
  }

/** The words of `consumer VERB STREAM CONSUMER FLAGS…`. */
export const consumerCommand = (
  {stream, consumer}: ConsumerSituation,
  verb: string,
  ...flags: string[]
) => adviceCommand('consumer', verb, [stream.config.name, consumer.name], ...flags)

/**
 * The command that shows the first messages that wait for a consumer. There is none for buckets:
 * their messages say little, and those of an object store are chunks of any size.
 */
export const showWaiting = forConsumer(({stream: {config}, consumer}) =>
  findBucketKind(config.name)
    ? undefined
    : adviceCommand('stream', 'cat', [config.name], '--consumer', consumer.name, '--limit', '5'),
)

/** Takes the place of a command that would delete or skip messages if the diagnosis is wrong. */
export const adviseWithGuide = (text: string, guide = 'troubleshooting'): Advice =>
  advise(`${text}; see \`nats help ${guide}\``)

/** With a max ack pending of 1, a second client gets nothing while the first one works. */
export const describeMoreWork = (consumers: Consumer[]): string =>
  consumers.length > 0 && consumers.every(({config}) => config.max_ack_pending === 1)
    ? 'keep one client running, and make it faster (--max-pending is 1)'
    : 'start or add clients'
