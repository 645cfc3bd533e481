import type {ConsumerInfo} from '../../../core/jetstream/api/consumers.ts'
import {readStreamInfo, type StreamInfo} from '../../../core/jetstream/api/streams.ts'
import type {Severity} from '../../../core/output/layout/findings.ts'
import {CONSUMER_CHECKS} from './consumer-rules.ts'
import {createLintSetup, type LintCheck, type LintProblem, type LintSetup} from './setup.ts'
import {STATE_CHECKS} from './state-rules.ts'
import {STREAM_CHECKS} from './stream-rules.ts'
import {UNLIKELY_CHECK} from './unlikely-rule.ts'

/** Checks for streams and consumers, by the names that `--check` accepts. */
export const LINT_CHECKS = {
  ...STATE_CHECKS,
  ...STREAM_CHECKS,
  ...CONSUMER_CHECKS,
  unlikely: UNLIKELY_CHECK,
}

/** Checks for the account as a whole. */
export const ACCOUNT_CHECKS = {
  account: {
    severity: 'warning',
    title: 'Accounts near their JetStream limits',
    why: 'At the limit, streams refuse messages, or cannot be created.',
  },
  'no-dead-letters': {
    severity: 'warning',
    title: 'Consumers that give up on messages without a record',
    why: 'After the last delivery, a message is skipped silently. A stream can keep a list of such dead letters.',
  },
} satisfies Record<string, Omit<LintCheck, 'find'>>

/** Checks for servers, which require the system account. */
export const SERVER_CHECKS = {
  monitoring: {
    severity: 'warning',
    title: 'Monitoring pages that every network can reach',
    why: 'They show all accounts and clients. Set http to an address like 127.0.0.1:8222.',
  },
} satisfies Record<string, Omit<LintCheck, 'find'>>

export type StreamCheckName = keyof typeof LINT_CHECKS
export type AccountCheckName = StreamCheckName | keyof typeof ACCOUNT_CHECKS
export type LintCheckName = AccountCheckName | keyof typeof SERVER_CHECKS

/**
 * Checks whose problems need attention now: the present state, and mistakes that lose messages or
 * process them twice. `browse` and `server doctor` show them, too.
 */
export const URGENT = (Object.keys(LINT_CHECKS) as StreamCheckName[]).filter(
  (check) => check in STATE_CHECKS || LINT_CHECKS[check].severity === 'critical',
)

/** Checks that compare two samples if one is not enough. */
export const PROGRESS_CHECKS = [
  'ahead',
  'behind',
  'stuck-messages',
] as const satisfies StreamCheckName[]

/** For each check: another one that describes the same problem better. */
const BETTER: {[check in StreamCheckName]?: StreamCheckName} = {
  blocked: 'ack-pending',
  // An expired ack wait cannot be observed.
  'ack-wait': 'redelivered',
  'no-client': 'unused',
}

export type LintFinding = LintProblem & {check: StreamCheckName; severity: Severity}

/**
 * Finds the problems of a stream and its consumers.
 *
 * @param idle milliseconds after which an unused consumer is a problem
 */
export function findProblems(
  setup: LintSetup,
  checks: StreamCheckName[],
  {idle = Infinity} = {},
): LintFinding[] {
  // The configuration of a sealed stream is final, except for its replicas.
  const useful = setup.stream.config.sealed
    ? checks.filter((check) => check in STATE_CHECKS || check === 'single-server')
    : checks
  const found = useful.flatMap((check) => {
    const {find, severity} = LINT_CHECKS[check]
    return find(setup, {idle}).map((problem) => ({check, severity, ...problem}))
  })
  const isExplained = ({check, consumer}: LintFinding) =>
    found.some((other) => other.check === BETTER[check] && other.consumer === consumer)
  return found.filter((problem) => problem.severity === 'critical' || !isExplained(problem))
}

/** Checks about configurations that are never useful. */
const ALWAYS_WRONG: StreamCheckName[] = ['even-replicas', 'tokens', 'ack-pending']

/**
 * Warnings about the configuration of a stream. With `before`, only those that the change caused.
 */
export function streamAdvice(info: StreamInfo, before?: StreamInfo): string[] {
  const known = before ? streamAdvice(before) : []
  return adviceOn(createLintSetup(info, [])).filter((advice) => !known.includes(advice))
}

/** Warnings about the configuration of a consumer. */
export const consumerAdvice = (info: ConsumerInfo): string[] =>
  adviceOn(createLintSetup(readStreamInfo({config: {name: info.stream_name}}), [info]))

const adviceOn = (setup: LintSetup): string[] =>
  findProblems(setup, ALWAYS_WRONG).map(({check, consumer, evidence}) => {
    const object = [setup.stream.config.name, ...(consumer ? [consumer] : [])].join(' > ')
    return `${object} ${evidence}. ${LINT_CHECKS[check].why}`
  })
