import type {Behaviour} from '../../../../core/base/server-versions.ts'
import type {AccountInfo} from '../../../../core/jetstream/api/requirements.ts'
import type {Consumer, LintProblem, LintSetup} from '../setup.ts'

/** One way to end a problem. */
export type Way = {
  /** What the commands do and cost. Without commands: what a person has to do. */
  text: string
  /** Commands, each as a list of words without `nats`. */
  fix?: string[][]
}

/** A problem, with the facts that its advice depends on. */
export type Situation = LintSetup & {
  problem: LintProblem
  /** Empty if it is not known. */
  account: AccountInfo
  /** Whether the servers of the stream have a behaviour. */
  has: (behaviour: Behaviour) => boolean
}

export type ConsumerSituation = Situation & {consumer: Consumer}

/** A way that does not apply is `false`. */
export type Ways = (Way | false)[]

/** @param text has no values, so that findings with the same ways can share their lines */
export const way = (text: string, ...fix: string[][]): Way =>
  fix.length > 0 ? {text, fix} : {text}

/** Takes the place of a command that would delete or skip messages if the diagnosis is wrong. */
export const riskyWay = (text: string, guide = 'troubleshooting'): Way =>
  way(`${text}; see \`nats help ${guide}\``)

export const LIMIT_DELIVERIES = riskyWay(
  '--max-deliver gives up on messages that fail, and during an outage on all of them',
  'dead-letters',
)
