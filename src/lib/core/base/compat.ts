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

/** Says why a flag has no effect; undefined if it has one. */
type Reason = (flags: Flags) => string | undefined

const isGiven = (value: unknown) => value !== undefined && value !== false

const beside =
  (...others: string[]): Reason =>
  (flags) => {
    const other = others.find((name) => isGiven(flags[name]))
    return other && `with --${other}`
  }

const without =
  (other: string): Reason =>
  (flags) =>
    isGiven(flags[other]) ? undefined : `without --${other}`

/** The first of these that is given counts. */
const STARTS = ['start-sequence', 'last', 'all', 'new', 'since', 'last-per-subject']

const NEW_CONSUMER: {[flag: string]: Reason} = {
  // The server replaces it with the first wait of the backoff.
  wait: ({backoff}) => (backoff === 'linear' ? 'with --backoff' : undefined),
  'flow-control': beside('pull'),
  'backoff-steps': without('backoff'),
  'backoff-min': without('backoff'),
  'backoff-max': without('backoff'),
}

/** Flags that the Go client ignores, and that are refused without NATS_COMPAT=go. */
const REDUNDANT: {[command: string]: {[flag: string]: Reason}} = {
  subscribe: {
    ...Object.fromEntries(STARTS.map((name, i) => [name, beside(...STARTS.slice(0, i))])),
    'headers-only': beside('raw'),
    'subjects-only': beside('raw'),
    timestamp: beside('raw'),
    'delta-time': beside('raw'),
  },
  'consumer:add': NEW_CONSUMER,
  'consumer:copy': NEW_CONSUMER,
  'kv:add': {source: beside('mirror'), 'republish-source': without('republish-destination')},
}

/** Removes the flags that the Go client would ignore, with a warning for each. */
export function dropRedundantFlags(
  command: string,
  flags: Flags,
  warn: (text: string) => void,
): void {
  if (!followsGoClient() || !Object.hasOwn(REDUNDANT, command)) return

  for (const [name, findReason] of Object.entries(REDUNDANT[command] ?? {})) {
    const reason = isGiven(flags[name]) && findReason(flags)
    if (!reason) continue
    delete flags[name]
    warn(`--${name} is ignored ${reason}, as in the Go client`)
  }
}
