import {maskSecrets} from './secrets.ts'
import {quote, truncate} from './text.ts'

/** Exit codes, as listed in docs/reference/output.md. */
export const ExitCode = {
  Done: 0,
  Failed: 1,
  Usage: 2,
  NotFound: 3,
  Auth: 4,
  Unreachable: 5,
  Timeout: 6,
  NoResponders: 7,
  Conflict: 8,
  Partial: 9,
  Different: 10,
} as const

/** Why a command has failed, where the exit code for NATS_COMPAT=go depends on the reason. */
export type EndingKind =
  /** The command line is invalid. */
  | 'usage'
  /** The code is that of another program or command. */
  | 'passed on'
  /** A request had no responders, or too few replies. */
  | 'no reply'
  /** The command did its work, and reports that its input is not as it should be. */
  | 'finding'
  /** Some streams or consumers of a list cannot be reached. */
  | 'incomplete list'
  /** The thresholds of a check are in the wrong order. */
  | 'thresholds'

/**
 * An expected failure, with a message for the user and a hint what to do next. It has no stack
 * trace.
 */
export class CliError extends Error {
  readonly exitCode: number
  hint?: string
  /** A partial result, printed with --json despite the failure. */
  readonly result?: unknown
  readonly kind?: EndingKind

  constructor(
    message: string,
    options: {
      exitCode?: number
      hint?: string
      cause?: unknown
      result?: unknown
      kind?: EndingKind
    } = {},
  ) {
    super(message, {cause: options.cause})
    this.name = 'CliError'
    this.exitCode = options.exitCode ?? ExitCode.Failed
    this.hint = options.hint
    this.result = options.result
    this.kind = options.kind
  }
}

/** No server could be reached, or none has accepted the login. */
export class ConnectionError extends CliError {}

/** An invalid command line: exit code 2. */
export class UsageError extends CliError {
  /** The original message: oclif's parser changes `message`. */
  readonly detail: string

  constructor(message: string, hint?: string, kind: EndingKind = 'usage') {
    super(message, {exitCode: ExitCode.Usage, hint, kind})
    this.name = 'UsageError'
    this.detail = message
  }
}

/** When it is printed, the usage line of the command is added to its hint. */
export class MissingArgument extends UsageError {}

/** Like `MissingArgument`, and `argumentAdvice.invalid` of the command is added too. */
export class InvalidArgument extends UsageError {}

/**
 * An invalid subject in a place where wildcards are not allowed either. It keeps its own hint: the
 * advice that the shell may have taken a `>` would be wrong here.
 */
export class InvalidLiteralSubject extends UsageError {}

/** A missing context, stream, key, …: exit code 3. */
export class NotFoundError extends CliError {
  /** Asks the server for a better hint. It is only called if the error ends the command. */
  readonly findHint?: () => Promise<string | undefined>

  constructor(message: string, hint?: string, findHint?: () => Promise<string | undefined>) {
    super(message, {exitCode: ExitCode.NotFound, hint})
    this.findHint = findHint
    this.name = 'NotFoundError'
  }
}

/** Whether the server did not permit something, as a CliError or as nats.js reports it. */
export function isDenied(error: unknown): boolean {
  if (error instanceof CliError) return error.exitCode === ExitCode.Auth
  if (!(error instanceof Error)) return false
  if (error.name === 'RequestError') return isDenied(error.cause)
  return error.name === 'PermissionViolationError'
}

/**
 * Ends the command with an exit code that is its result. No error is printed.
 */
export class Exit extends Error {
  readonly exitCode: number
  /** Printed with --json. */
  readonly result?: unknown

  constructor(exitCode: number, result?: unknown) {
    super(`exit code ${exitCode}`)
    this.exitCode = exitCode
    this.result = result
  }
}

/** Ends the command with the exit code of another program or command. */
export class PassedOnExit extends Exit {
  readonly kind = 'passed on'
}

/** The end of a hint. It names all payload limits, because a server reports only the lowest. */
export const PAYLOAD_LIMITS_TEXT =
  'the payload limit of the user or the account (`nats auth explain FILE.creds`), or max_payload of the server'

/** The hint for messages that are too large. */
export const PAYLOAD_HINT = `maximum payload exceeded: store large data with \`nats object put\`, or raise ${PAYLOAD_LIMITS_TEXT}`

/**
 * Part of each hint that asks for another login. `addConnectionFlags` searches for this text, and
 * then does not advise the flags of the login that was refused.
 */
export const LOGIN_FLAGS = '(--context, --creds, --user)'

export const PERMISSION_HINT = `request the permission (\`nats help permissions\`), or use other credentials ${LOGIN_FLAGS}`

/** A reply subject: `_INBOX` or another prefix, a nuid, and possibly a token for each request. */
const INBOX = /^_INBOX\.|\.[\dA-Z]{22}(\.|$)/i
const MAX_LINE_LENGTH = 500
const SIGINT_EXIT_CODE = 130

/** Whether this process, or the machine, has too many open files or sockets. */
export function isOutOfFiles({code}: NodeJS.ErrnoException): boolean {
  return code === 'EMFILE' || code === 'ENFILE'
}

/** An error as printed. Only unexpected errors have a `stack`. */
export type ErrorDescription = {message: string; hint?: string; exitCode: number; stack?: string}

/** Node adds the first three fields to system errors, and nats.js the others to a denial. */
type ErrorWithDetails = Error & {
  code?: string
  path?: string
  syscall?: string
  subject?: string
  operation?: string
}

/** What is wrong with a path. A key is `SYSCALL CODE`, or only the code for all system calls. */
const FILE_PROBLEMS: Record<string, string> = {
  'mkdir EEXIST': 'is not a folder',
  'mkdir ENOENT': 'cannot be created',
  EISDIR: 'is a folder',
  ENOTDIR: 'is not in a folder',
  ENOENT: 'does not exist',
  EEXIST: 'already exists',
  EACCES: 'cannot be opened: permission denied',
  EPERM: 'cannot be changed: operation not permitted',
  EROFS: 'cannot be written: the file system is read-only',
}

function describeExpected(error: ErrorWithDetails): ErrorDescription | undefined {
  // Not `instanceof`: the build bundles main.ts separately, with its own copy of the class.
  if (error.name === 'UsageError') {
    const {detail, hint, exitCode} = error as UsageError
    return {message: detail, hint, exitCode}
  }

  if (error instanceof CliError) {
    return {message: error.message, hint: error.hint, exitCode: error.exitCode}
  }
  return describeLibraryError(error) ?? describeSystemError(error)
}

/** The errors of nats.js and inquirer are identified by name, so that these need not be loaded. */
function describeLibraryError(error: ErrorWithDetails): ErrorDescription | undefined {
  const {name, message, cause} = error
  const {Auth, Failed, NoResponders, Timeout, Unreachable, Usage} = ExitCode

  if (name === 'RequestError') {
    if (cause instanceof Error) return describeError(cause)
    const isLost = message === 'connection disconnected'
    return {
      message: isLost ? 'the connection was lost before the server answered' : message,
      exitCode: Unreachable,
    }
  }

  if (name === 'InvalidArgumentError' && message.includes('max_payload')) {
    return {
      message: 'the message is larger than the server allows',
      hint: PAYLOAD_HINT,
      exitCode: Failed,
    }
  }
  // The server does not validate headers of other clients.
  if (name === 'InvalidArgumentError' && message.startsWith("'header'")) {
    return {message: `a message has invalid headers: ${message}`, exitCode: Failed}
  }

  switch (name) {
    case 'ExitPromptError':
    case 'AbortPromptError':
      return {message: 'interrupted', exitCode: SIGINT_EXIT_CODE}
    case 'PermissionViolationError':
      return describeDenial(error)
    case 'AuthorizationError':
    case 'UserAuthenticationExpiredError': {
      const hint =
        'check the credentials; `nats context explain` shows which are used and where they come from'
      return {message, hint, exitCode: Auth}
    }
    case 'NoResponders':
      return {message, hint: 'nothing listens on that subject', exitCode: NoResponders}
    case 'TimeoutError':
      return {message: 'timed out', hint: 'raise --timeout to wait longer', exitCode: Timeout}
    case 'InvalidSubjectError':
      return {message, exitCode: Usage}
    case 'ConnectionError':
    case 'ClosedConnectionError':
    case 'DrainingConnectionError':
      return {message, exitCode: Unreachable}
    default:
      return undefined
  }
}

function describeDenial({message, operation, subject = ''}: ErrorWithDetails): ErrorDescription {
  const isSubscription = operation === 'subscription'
  const hint =
    isSubscription && INBOX.test(subject)
      ? 'replies arrive on this inbox; use --inbox-prefix or the context to set a prefix that you may subscribe to'
      : PERMISSION_HINT
  const action = isSubscription ? 'subscribe to' : 'publish to'
  // Scripts search for the sentence of the server, so it stays.
  const serverSentence = message.replace(/^'|'$/g, '')
  // If the server has refused a reply subject, nats.js reports no subject.
  const prefix = subject ? `not permitted to ${action} "${subject}": ` : ''
  return {message: prefix + serverSentence, hint, exitCode: ExitCode.Auth}
}

function describeSystemError(error: ErrorWithDetails): ErrorDescription | undefined {
  const {message, code, path, syscall} = error
  const {Failed} = ExitCode

  if (isOutOfFiles(error)) {
    const hint = 'raise the limit (ulimit -n), or use fewer connections or files at once'
    return {message: 'too many files and connections are open', hint, exitCode: Failed}
  }

  if (code === 'ENOSPC') return {message: `no space left on the disk: ${message}`, exitCode: Failed}
  if (typeof code === 'string' && /^E[A-Z]+$/.test(code)) {
    const problem = FILE_PROBLEMS[`${syscall} ${code}`] ?? FILE_PROBLEMS[code]
    return {message: path && problem ? `${quote(path)} ${problem}` : message, exitCode: Failed}
  }

  return undefined
}

/**
 * Converts anything thrown into an error to print. An unexpected error is a bug: exit code 1 with a
 * stack trace. Secrets are masked.
 */
export function describeError(thrown: unknown): ErrorDescription {
  // The work has failed, and then the cleanup of a `using`. The first error is the cause.
  if (thrown instanceof SuppressedError) return describeError(thrown.suppressed)

  const error = (thrown instanceof Error ? thrown : new Error(String(thrown))) as ErrorWithDetails
  const unexpected = {message: error.message, exitCode: ExitCode.Failed, stack: error.stack}
  const {message, hint, exitCode, stack}: ErrorDescription = describeExpected(error) ?? unexpected
  return {
    message: forDisplay(message),
    hint: hint && forDisplay(hint),
    exitCode,
    stack: stack && forDisplay(stack),
  }
}

/** An error of nats.js with the message, hint and exit code that it is printed with. */
export function toCliError(cause: unknown): CliError {
  const {message, hint, exitCode} = describeError(cause)
  return new CliError(message, {hint, exitCode, cause})
}

/** Whether a request timed out, or lost its connection. */
export function isUnanswered(error: unknown): boolean {
  const {exitCode} = describeError(error)
  return exitCode === ExitCode.Timeout || exitCode === ExitCode.Unreachable
}

/**
 * Adds a warning to the error of an unanswered change: the request may still arrive, for example
 * when an interrupted route is back. A CliError is changed in place. The warning goes into the
 * message, because other code may replace the hint.
 */
export function markAsPendingChange(cause: unknown): CliError {
  const error = cause instanceof CliError ? cause : toCliError(cause)
  error.message += '; the request may still be carried out, so check before you repeat it'
  return error
}

/** Masks secrets and shortens long lines. */
function forDisplay(text: string): string {
  const lines = maskSecrets(text).split('\n')
  return lines.map((line) => truncate(line, MAX_LINE_LENGTH)).join('\n')
}

/** Returns a promise that only `fail` rejects. An early rejection is not reported as unhandled. */
export function deferredRejection(): {failed: Promise<never>; fail: (thrown: unknown) => void} {
  const {promise: failed, reject: fail} = Promise.withResolvers<never>()
  failed.catch(() => {})
  return {failed, fail}
}
