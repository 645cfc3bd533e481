import {
  ConnectionError,
  describeError,
  type ErrorDescription,
  ExitCode,
  InvalidLiteralSubject,
  UsageError,
} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import type {Connections} from '#core/connection/connections.ts'
import {connects} from '#core/connection/same-connection.ts'
import type {Syntax} from '#core/flags/syntax.ts'
import type {Token} from '#core/flags/tokens.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'

type FailedRun = {
  command: Syntax
  tokens: Token[]
  /** Advice on a subject whose `>` the shell may have taken. */
  lostWildcardAdvice?: string
  /** Undefined if the flags could not be read. */
  connections?: Connections
  reporter: Reporter
}

/**
 * Describes the error of a command, with a hint that fits its command line and its connection.
 * Only one hint is printed, so each later step may replace that of an earlier one.
 */
export async function explainFailure(error: unknown, run: FailedRun): Promise<ErrorDescription> {
  const {connections, lostWildcardAdvice} = run
  // This adds a hint to the error itself. Finding the hint can take requests, which are wasted if
  // nobody reads stderr.
  if (connections?.isUsed && !isStderrDiscarded()) {
    const {explainApiError} = await import('#core/jetstream/hints/explain.ts')
    await explainApiError(error, run.command, connections.hasMinimalRequests)
  }

  const described =
    error instanceof UsageError ? await describeUsageError(error, run) : describeError(error)
  // A command in the hint gets the connection flags of this one, such as --server. If the
  // connection has failed, these flags may be the mistake. Then only `context explain` gets them,
  // because it examines them.
  const shouldAddFlags =
    !(error instanceof ConnectionError) || described.hint?.includes('nats context explain')
  if (connections && described.hint && shouldAddFlags) {
    // The command may have failed before it connected.
    if (connects(run.command.id)) await connections.loadConnectionFlags()
    described.hint = connections.addConnectionFlags(described.hint, 'nats: hint: '.length)
  }
  if (lostWildcardAdvice && !(error instanceof InvalidLiteralSubject)) {
    // Whatever else has failed, the command cannot work with this subject.
    described.hint = lostWildcardAdvice
  }

  const {unusedSystemContext: system, overruledWarning, hasFailedToConnect} = connections ?? {}
  if (system && described.exitCode === ExitCode.Auth) {
    described.hint = `the context ${system} has the system account: add --context ${quoteForShell(system)}`
  }
  // A variable such as NATS_URL has overruled the selected context, which may explain the failure.
  if (overruledWarning && (hasFailedToConnect || described.exitCode === ExitCode.Unreachable)) {
    run.reporter.warn(overruledWarning)
  }
  return described
}

async function describeUsageError(error: UsageError, run: FailedRun): Promise<ErrorDescription> {
  const {addUsage, withTypedNames} = await import('#core/flags/parse-error.ts')
  const {explainRedirection} = await import('#core/flags/altered-words.ts')
  addUsage(error, run.command)
  const described = describeError(error)
  described.message = withTypedNames(described.message, run.tokens)
  // An unquoted `>` may have taken a flag from the line: stdout is then a file with its name.
  described.hint = explainRedirection() ?? described.hint
  return described
}
