// NATS_COMPAT=go: what changes for scripts that were written for the Go client. docs/guides/migrating.md
// describes it.
import {CliError, type EndingKind, ExitCode, UsageError} from './errors.ts'
import {quote} from './text.ts'

/** Read each time, because `nats shell` and the tests run many commands in one process. */
export const followsGoClient = (): boolean => process.env.NATS_COMPAT === 'go'

/** @throws UsageError for an unknown value, which would otherwise be ignored silently */
export function checkCompatVariable(): void {
  const value = process.env.NATS_COMPAT
  if (!value || followsGoClient()) return
  throw new UsageError(`NATS_COMPAT: ${quote(value)} is not known`, 'set it to go, or unset it')
}

/** How a command line ended. */
export type Ending = {
  exitCode: number
  /** `server:ping` */
  command?: string
  kind?: EndingKind
  /** 128 + the number of the signal after which the command drained. */
  signalCode?: number
}

const {Done, Failed, NotFound, NoResponders, Partial, Different} = ExitCode
const CRITICAL = 2
const LAST_CODE_WITHOUT_SIGNAL = 128

/**
 * Results for which the Go client exits with 0. Only commands that store and delete nothing belong
 * here.
 */
const SUCCESSES: [command: RegExp, results: (number | EndingKind)[]][] = [
  [/^request$/, ['no reply']],
  [/^(schema:validate|server:mappings)$/, ['finding']],
  [/^server:(stream-check|consumer-check|report:downgrade)$|^audit:analyze$/, [Different, Partial]],
  [/^server:(list|ping|report:.+|request:(?!profile|kick).+)$|^account:report:/, [Partial]],
  [/^server:request:(?!profile|kick)|^service:ping$/, [NotFound]],
  [/^trace$/, [NoResponders]],
]

/** Monitoring systems read these codes as OK, warning, critical and unknown. */
const CHECKS = /^server:(check:|doctor$)/

/** In the Go client a signal kills every command but these. */
const DRAINING = /^(reply|server:run)$/

/** The exit code of the process, or of a line in `nats shell`. */
export function chooseExitCode(ending: Ending): number {
  const {exitCode, command = '', kind, signalCode} = ending
  if (!followsGoClient() || kind === 'passed on') return exitCode

  if (exitCode === Done) return DRAINING.test(command) ? Done : (signalCode ?? Done)
  if (exitCode > LAST_CODE_WITHOUT_SIGNAL) return exitCode
  if (kind === 'thresholds') return CRITICAL
  if (kind === 'usage') return Failed
  if (CHECKS.test(command)) return exitCode

  const isSuccess = SUCCESSES.some(
    ([commands, results]) =>
      commands.test(command) && results.some((result) => result === exitCode || result === kind),
  )
  return isSuccess ? Done : Failed
}

/** @throws CliError (1) with NATS_COMPAT=go: the Go client fails if no connection matches */
export function refuseNoConnections(): void {
  if (followsGoClient()) throw new CliError('did not get results from any servers')
}

type Flags = {[name: string]: unknown}

/** A flag that has no effect. The Go client ignores such flags. */
type Redundancy = {
  flag: string
  /** When it has no effect: `with --raw`. */
  when: string
  /** The error without NATS_COMPAT=go. */
  refusal: string
  why: string
}

/**
 * With NATS_COMPAT=go, removes a flag that has no effect, with a warning.
 *
 * @throws UsageError without that variable
 */
export function dropOrRefuse(
  flags: Flags,
  {flag, when, refusal, why}: Redundancy,
  warn: (text: string) => void,
): void {
  if (!followsGoClient()) {
    throw new UsageError(refusal, `${why}; NATS_COMPAT=go would ignore --${flag}`)
  }
  delete flags[flag]
  warn(`--${flag} is ignored ${when}, as in the Go client`)
}

/** Flags that have no effect beside any of some flags, or unless they have one that they need. */
type Rule = {
  flags: readonly string[]
  beside?: readonly string[]
  needs?: {what: string; anyOf: string[]}
  why: string
}

const needFlag = (name: string) => ({what: `--${name}`, anyOf: [name]})

/** The first of these that is given counts. */
const STARTS = ['start-sequence', 'last', 'all', 'new', 'since', 'last-per-subject']
const STREAM = [...STARTS, 'stream', 'durable', 'direct']
const REPORTS = ['report-subjects', 'report-subscriptions']
const TIMES = ['timestamp', 'delta-time']
const WITHOUT_BODY = ['headers-only', 'subjects-only']

/** The rules for consumers depend on their configuration: see consumer/config/redundant.ts. */
const REDUNDANT: {[command: string]: Rule[]} = {
  subscribe: [
    ...STARTS.map((name, i) => ({
      flags: [name],
      beside: STARTS.slice(0, i),
      why: 'a stream is read from one starting point, so give one of them',
    })),
    {
      flags: ['raw', 'translate', ...WITHOUT_BODY, ...TIMES],
      beside: [...REPORTS, 'graph'],
      why: 'a report or graph shows no messages',
    },
    {flags: [...WITHOUT_BODY, ...TIMES], beside: ['raw'], why: '--raw prints only bodies'},
    {flags: TIMES, beside: ['dump'], why: '--dump saves messages without a time'},
    {flags: ['headers-only'], beside: ['subjects-only'], why: '--subjects-only prints no headers'},
    {flags: ['translate'], beside: WITHOUT_BODY, why: 'no bodies are printed'},
    {
      flags: ['report-top'],
      needs: {what: 'a report', anyOf: REPORTS},
      why: 'add --report-subjects or --report-subscriptions',
    },
    {
      flags: ['terminate-at-end'],
      needs: {what: 'a stream', anyOf: STREAM},
      why: 'add --all, --stream or another starting point',
    },
    {
      flags: ['ack'],
      beside: STREAM,
      needs: {what: 'a consumer', anyOf: ['durable']},
      why: 'add --stream and --durable',
    },
  ],
  events: [{flags: ['short'], beside: ['json', 'cloudevent'], why: '--short only shortens text'}],
  'kv:add': [
    {flags: ['source'], beside: ['mirror'], why: 'a mirror copies only one bucket'},
    {
      flags: ['mirror-domain'],
      needs: needFlag('mirror'),
      why: 'it says where the mirrored bucket is',
    },
    {
      flags: ['republish-source', 'republish-headers'],
      needs: needFlag('republish-destination'),
      why: 'nothing is republished without a destination',
    },
  ],
}

function findRedundancy(
  flag: string,
  {beside, needs, why}: Rule,
  flags: Flags,
): Redundancy | undefined {
  const isGiven = (name: string) => flags[name] !== undefined && flags[name] !== false
  const other = beside?.find(isGiven)
  if (!isGiven(flag) || (beside && !other) || needs?.anyOf.some(isGiven)) return undefined

  if (needs) {
    return {flag, why, when: `without ${needs.what}`, refusal: `--${flag} needs ${needs.what}`}
  }
  return {
    flag,
    why,
    when: `with --${other}`,
    refusal: `--${other} and --${flag} contradict each other`,
  }
}

/** Calls `dropOrRefuse` for each flag of a command line that has no effect. */
export function dropRedundantFlags(
  command: string,
  flags: Flags,
  warn: (text: string) => void,
): void {
  for (const rule of REDUNDANT[command] ?? []) {
    for (const flag of rule.flags) {
      const redundancy = findRedundancy(flag, rule, flags)
      if (redundancy) dropOrRefuse(flags, redundancy, warn)
    }
  }
}
