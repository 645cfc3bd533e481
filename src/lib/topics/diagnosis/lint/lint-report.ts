// Runs `lint`: collects the facts, runs the checks on them, and turns each problem into a finding
// by adding the name, severity, texts and advice of its check.

import {CliError} from '#core/base/errors.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {accountInfo, jetstreamVersion} from '#core/jetstream/api/requirements.ts'
import {formatCommands} from '#core/jetstream/health/advice.ts'
import {listDeadLetterStreams} from '#core/jetstream/health/dead-letter-streams.ts'
import {
  describeUnrecorded,
  type LimitedConsumer,
  listLimitedConsumers,
} from '#core/jetstream/health/unrecorded.ts'
import {inTime} from '#core/jetstream/hints/failure.ts'
import {counted} from '#core/output/human.ts'
import {
  type Finding,
  type ObjectProblem,
  renderFindings,
  type Severity,
  worstFirst,
} from '#core/output/layout/findings.ts'
import type {Text} from '#core/output/sanitize.ts'
import {collectAnswers, describeFaults, type Servers} from '#core/system-api/servers.ts'
import {describeOpenMonitoring, readVariables} from '../server-facts.ts'
import {AccountLimitCheck} from './account-limits.ts'
import {completeAdvice} from './advice/complete.ts'
import {
  ACCOUNT_CHECKS,
  findProblems,
  LINT_CHECKS,
  type LintCheckName,
  type LintFinding,
  SERVER_CHECKS,
  type StreamCheckName,
  type StreamOrAccountCheckName,
  withoutExplained,
} from './catalog.ts'
import type {LintProblem} from './checks/check.ts'
import {inspectStreams} from './inspect-streams.ts'
import {mergeReplicaProblems} from './merge-replicas.ts'
import type {StreamFacts} from './setup.ts'

const STREAM_AND_ACCOUNT_CHECKS = {...LINT_CHECKS, ...ACCOUNT_CHECKS}
const ALL_CHECKS = {...STREAM_AND_ACCOUNT_CHECKS, ...SERVER_CHECKS}
export const CHECK_NAMES = Object.keys(ALL_CHECKS) as LintCheckName[]

/** The result of `lint --json`. */
export type LintReport = {
  status: 'ok' | Severity
  /** Critical ones first. */
  findings: (Finding & {check: LintCheckName; title: string; why: string})[]
  checks: LintCheckName[]
  /** How many of these were checked. */
  streams: number
  consumers: number
  servers: number
}

type Result = {
  report: LintReport
  /** Which streams, consumers or backlogs could not be read. They make the result partial. */
  missing?: string[]
  /** Other reasons for incomplete checks. They are only warnings. */
  unchecked: string[]
}

type Options = {
  stream?: string
  checks: LintCheckName[]
  /** Milliseconds without clients after which a durable consumer is unused. */
  idle: number
  /** Connection flags for the suggested commands. */
  flags: string[]
}

const ACCOUNT_LIMITS_ADVICE =
  'ask the operator for higher limits; lower limits of streams delete messages'

/**
 * The texts for a stream or consumer that is offline although its servers are running. Its finding
 * belongs to the check `leader`, and is recognized by the identity of these `ways`.
 */
const UNSUPPORTED = {
  title: 'Streams and consumers that need a newer server',
  why: 'The server does not load them, because it lacks some of their settings.',
  ways: [{text: 'update nats-server to the version that created them, or a newer one'}],
}

/** Checks the streams of the account or, in a system account, which has none, the servers. */
export async function lint(
  api: JetStreamApi,
  servers: () => Promise<Servers>,
  options: Options,
): Promise<Result> {
  const checks = options.checks.filter(
    (check): check is StreamOrAccountCheckName => check in STREAM_AND_ACCOUNT_CHECKS,
  )
  if (checks.length === 0) return lintServers(await servers(), options)
  try {
    return await lintStreams(api, {...options, checks})
  } catch (error) {
    const isWithoutStreams =
      error instanceof ApiError && error.errCode === ErrorCode.NotEnabledForAccount
    const wantsServerChecks = options.stream === undefined && checks.length < options.checks.length
    if (!isWithoutStreams || !wantsServerChecks) throw error
    // If the servers cannot be checked either, report that the account has no JetStream.
    return lintServers(await servers(), options).catch(() => Promise.reject(error))
  }
}

async function lintStreams(
  api: JetStreamApi,
  options: Options & {checks: StreamOrAccountCheckName[]},
): Promise<Result> {
  const {stream, checks} = options
  const streamChecks = checks.filter((check): check is StreamCheckName => check in LINT_CHECKS)
  const found: {problem: LintFinding; facts: StreamFacts}[] = []
  const limitedConsumers: LimitedConsumer[] = []
  const accountLimits = new AccountLimitCheck()

  const {unreachable, failures, unchecked, ...counts} = await inspectStreams(
    api,
    stream,
    checks,
    (facts, {cluster}) => {
      limitedConsumers.push(...listLimitedConsumers(facts.stream.config.name, facts.consumers))
      accountLimits.addStream(facts.stream)
      const all = findProblems(facts, streamChecks, options)
      const problems = mergeReplicaProblems(withoutExplained(all), cluster)
      for (const problem of problems) found.push({problem, facts})
    },
  )

  const needsVersion = found.some(({problem}) => LINT_CHECKS[problem.check].advice)
  const version = needsVersion ? await readVersion(api) : ''
  let account = checks.includes('account') ? await api.optional(accountInfo) : undefined
  // Advice uses the limits too, but can do without them: it waits briefly, and ignores errors.
  if (found.length > 0) account ??= await inTime(accountInfo(api.asOptional))
  const findings: LintReport['findings'] = found.map(({problem, facts}) => {
    const {check, consumer, causes: _, ...rest} = problem
    const {name} = facts.stream.config
    const object = consumer ? `${name} > ${consumer}` : name
    return {
      ...toFinding(check, {object, ...rest}, options),
      ...completeAdvice(problem, facts, version, options.flags, account),
    }
  })

  if (checks.includes('leader')) {
    for (const {isUnsupported, ...problem} of unreachable) {
      findings.push(
        isUnsupported
          ? {...toFinding('leader', problem, options), ...UNSUPPORTED}
          : toFinding('leader', {...problem, commands: [['server', 'doctor']]}, options),
      )
    }
  }

  if (checks.includes('account')) {
    if (!account) unchecked.push('cannot check the limits of the account without its information')
    for (const {severity, evidence} of accountLimits.findProblems(account ?? {})) {
      const problem = {object: 'the account', evidence, commands: [['account', 'info']]}
      findings.push({
        ...toFinding('account', problem, options),
        severity,
        ways: [{text: ACCOUNT_LIMITS_ADVICE}],
      })
    }
  }

  if (checks.includes('no-dead-letters') && limitedConsumers.length > 0) {
    const evidence = await describeUnrecordedDeadLetters(api, limitedConsumers, unchecked)
    const problem = {object: 'the account', commands: [['dead-letters', 'setup']]}
    if (evidence) findings.push(toFinding('no-dead-letters', {...problem, evidence}, options))
  }

  // With the check `leader`, unreachable streams and consumers are findings already.
  const unreported = checks.includes('leader') ? [] : unreachable
  const texts = unreported.map(({object, evidence}) => `${object} ${evidence}`)
  return {
    report: buildReport(findings, checks, {...counts, servers: 0}),
    missing: [...texts, ...failures],
    unchecked,
  }
}

/** A report is useful during an outage, when JetStream may not say which version it has. */
async function readVersion(api: JetStreamApi): Promise<string> {
  try {
    return await jetstreamVersion(api)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return getServerInfo(api.connection).version
  }
}

/**
 * Describes the consumers with a delivery limit whose dead letters no stream stores. If the streams
 * cannot be listed, for example for lack of permission, it appends the reason to `unchecked`.
 */
async function describeUnrecordedDeadLetters(
  api: JetStreamApi,
  limitedConsumers: LimitedConsumer[],
  unchecked: string[],
) {
  try {
    const {stores, unreachable} = await listDeadLetterStreams(api.asOptional)
    const configs = stores.map(({config}) => config)
    // A stream that cannot be reached is reported anyway, and may keep the dead letters.
    return unreachable.length > 0 ? undefined : describeUnrecorded(limitedConsumers, configs)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    unchecked.push(`cannot check whether a stream keeps dead letters: ${error.message}`)
    return undefined
  }
}

async function lintServers(servers: Servers, options: Options): Promise<Result> {
  const {answers, faults} = await collectAnswers(servers, {kind: 'VARZ'})
  const problems = answers.map(readVariables).flatMap((server) => {
    const evidence = describeOpenMonitoring(server)
    return evidence ? [{object: server.name, evidence}] : []
  })
  const findings = problems.map((problem) =>
    toFinding('monitoring', {...problem, commands: [['server', 'info', problem.object]]}, options),
  )
  const checks = options.checks.filter((check) => check in SERVER_CHECKS)
  const counts = {streams: 0, consumers: 0, servers: answers.length}
  return {
    report: buildReport(findings, checks, counts),
    unchecked: faults.map((fault) => describeFaults([fault])),
  }
}

function toFinding(
  check: LintCheckName,
  {commands, ...problem}: ObjectProblem & Pick<LintProblem, 'commands'>,
  {flags}: Options,
) {
  const {title, why, severity} = ALL_CHECKS[check]
  return {
    check,
    severity,
    ...problem,
    title,
    why,
    command: commands && formatCommands(commands, flags),
  }
}

/** Sorts findings by severity, check and name. */
function buildReport(
  found: LintReport['findings'],
  checks: LintCheckName[],
  counts: Pick<LintReport, 'streams' | 'consumers' | 'servers'>,
): LintReport {
  const byName = found.toSorted((a, b) => (a.object < b.object ? -1 : 1))
  const findings = worstFirst(
    checks.flatMap((check) => byName.filter((finding) => finding.check === check)),
  )
  return {status: findings[0]?.severity ?? 'ok', findings, checks, ...counts}
}

/** @param isComplete false if warnings say what could not be checked */
export function renderLintReport(report: LintReport, isComplete: boolean): Promise<Text> {
  const {findings, checks, streams, consumers, servers} = report
  const objects =
    servers > 0
      ? [counted(servers, 'server')]
      : [counted(streams, 'stream'), counted(consumers, 'consumer')]

  // The titles include the names for --skip.
  const named = checks.map((check) => [
    check,
    {...ALL_CHECKS[check], title: `${ALL_CHECKS[check].title} (${check})`},
  ])

  return renderFindings(
    // These findings get a heading of their own: see `UNSUPPORTED`.
    findings.map((one) => (one.ways === UNSUPPORTED.ways ? {...one, check: 'unsupported'} : one)),
    {
      unsupported: {...UNSUPPORTED, title: `${UNSUPPORTED.title} (leader)`},
      ...Object.fromEntries(named),
    },
    [...objects, counted(checks.length, 'check')].join(', '),
    {isComplete},
  )
}
