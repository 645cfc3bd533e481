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
import type {Syntax} from '#core/flags/syntax.ts'
import type {Token} from '#core/flags/tokens.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'

type FailedRun = {
  command: Syntax
  tokens: Token[]
  /** Advice on a subject whose `>` the shell may have taken. */
  lostWildcard?: string
  /** Undefined if the flags could not be read. */
  connections?: Connections
  reporter: Reporter
}

/** Describes the error of a command, with a hint that fits its command line and its connection. */
export async function explainFailure(error: unknown, run: FailedRun): Promise<ErrorDescription> {
  const {connections, lostWildcard} = run
  if (connections?.isUsed && !isStderrDiscarded()) {
    const {explainApiError} = await import('#core/jetstream/hints/explain.ts')
    await explainApiError(error, run.command, connections.isMinimal)
  }

  const described =
    error instanceof UsageError ? await describeUsageError(error, run) : describeError(error)
  // If the connection has failed, its flags may be the mistake, which `context explain` examines.
  const needsFlags =
    !(error instanceof ConnectionError) || described.hint?.includes('nats context explain')
  if (connections && described.hint && needsFlags) {
    described.hint = connections.addFlags(described.hint, 'nats: hint: '.length)
  }
  if (lostWildcard && !(error instanceof InvalidLiteralSubject)) {
    // Whatever else has failed, the command cannot work with this subject.
    described.hint = lostWildcard
  }

  const {unusedSystemContext: system, overruled, hasFailed} = connections ?? {}
  if (system && described.exitCode === ExitCode.Auth) {
    described.hint = `the context ${system} has the system account: add --context ${quoteForShell(system)}`
  }
  if (overruled && (hasFailed || described.exitCode === ExitCode.Unreachable)) {
    run.reporter.warn(overruled)
  }
  return described
}

async function describeUsageError(error: UsageError, run: FailedRun): Promise<ErrorDescription> {
  const {addUsage, withTypedNames} = await import('#core/flags/parse-error.ts')
  const {explainRedirection} = await import('#core/flags/altered-words.ts')
  addUsage(error, run.command)
  const described = describeError(error)
  described.message = withTypedNames(described.message, run.tokens)
  described.hint = explainRedirection() ?? described.hint
  return described
}
