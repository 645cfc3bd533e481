// NATS_COMPAT=go: what changes for scripts that were written for the Go client.
// docs/guides/migrating.md describes it.
import {CliError, type EndingKind, ExitCode, UsageError} from './errors.ts'
import {quote} from './text.ts'

/** Read each time, because `nats shell` and the tests run many commands in one process. */
export const followsGoClient = (): boolean => process.env.NATS_COMPAT === 'go'

/** @throws UsageError for an unknown value, which would otherwise be ignored silently */
export function checkCompatVariable(): void {
  const value = process.env.NATS_COMPAT
  if (!value || followsGoClient()) return
  throw new UsageError(
    `NATS_COMPAT: ${quote(value)} is not a valid value`,
    'set it to go, or unset it',
  )
}

/** How a command differs from the same command of the Go client. It declares this as `goClient`. */
export type GoCompatibility = {
  /**
   * The exit codes and kinds of failures for which the Go client exits with 0. Only for commands
   * that store and delete nothing.
   */
  successes?: readonly (number | EndingKind)[]
  /** Monitoring systems read its exit codes as OK, warning, critical and unknown. */
  isCheck?: boolean
  /** After a signal, the Go client exits with 0 in this command, instead of being killed. */
  exitsZeroAfterSignal?: boolean
  /**
   * A warning for when all these flags are given: the result then differs from that of the Go
   * client without an error.
   */
  difference?: {flags: readonly string[]; text: string}
  /** The flags and arguments in which the Go client reads a time without a zone as UTC. */
  utcTimeInputs?: readonly string[]
}

/** How a command line ended. */
export type Ending = {
  exitCode: number
  /** What the command declares about the Go client. */
  goClient?: GoCompatibility
  kind?: EndingKind
  /** 128 + the number of the signal, if the command stopped its work for one and then succeeded. */
  signalCode?: number
  /** Whether SIGINT has arrived, also if the command left it to a program. */
  gotSigint?: boolean
  /** What a successful command has returned. */
  result?: unknown
}

const {Done, Failed} = ExitCode
const CHECK_CRITICAL = 2
const LAST_CODE_WITHOUT_SIGNAL = 128

/**
 * The exit code of the process, or of a line in `nats shell`. With NATS_COMPAT=go, it is the code
 * of the Go client, which has 1 for nearly every failure.
 */
export function chooseExitCode(ending: Ending): number {
  const {exitCode, goClient = {}, kind, signalCode} = ending
  if (!followsGoClient() || kind === 'passed on') return exitCode

  if (exitCode === Done) return goClient.exitsZeroAfterSignal ? Done : (signalCode ?? Done)
  if (exitCode > LAST_CODE_WITHOUT_SIGNAL) return exitCode
  // A check keeps its status, except after these two mistakes in its command line.
  if (kind === 'thresholds') return CHECK_CRITICAL
  if (kind === 'usage') return Failed
  if (goClient.isCheck) return exitCode

  const isSuccess = goClient.successes?.some((result) => result === exitCode || result === kind)
  return isSuccess ? Done : Failed
}

/**
 * Call this if a report of client connections has found none.
 *
 * @throws CliError (1) only with NATS_COMPAT=go, because the Go client fails in that case
 */
export function failEmptyReportLikeGoClient(): void {
  if (followsGoClient()) throw new CliError('did not get results from any servers')
}
