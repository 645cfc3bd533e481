import {CliError, ExitCode} from '#core/base/errors.ts'
import {ErrorCode} from './error-codes.ts'

/** Server errors (errors.json) for existing objects and wrong last sequences. */
const CONFLICTS = new Set<number>([
  ErrorCode.ConsumerNameExist,
  ErrorCode.StreamNameExist,
  ErrorCode.StreamSubjectOverlap,
  ErrorCode.StreamWrongLastMsgID,
  ErrorCode.StreamWrongLastSequence,
  ErrorCode.ConsumerExistingActive,
  ErrorCode.StreamNameExistRestoreFailed,
  ErrorCode.ConsumerAlreadyExists,
  ErrorCode.StreamWrongLastSequenceConstant,
])

/** Errors for a missing message or peer, which do not have the code 404. */
const MISSING = new Set<number>([ErrorCode.ClusterPeerNotMember, ErrorCode.SequenceNotFound])

/** Hints that are right for every cause and command. `explain.ts` has the others. */
const HINTS: Record<number, string> = {
  [ErrorCode.ConsumerMaxDeliverBackoff]: 'raise --max-deliver, or lower --backoff-steps',
  [ErrorCode.ClusterNotAvail]:
    'the cluster, stream or consumer has no leader; an election needs most of its servers',
  [ErrorCode.NotEnabledForAccount]:
    'if this is the system account, which cannot have JetStream, log in to another one; otherwise enable JetStream for the account, in the configuration of the server or in its JWT',
  [ErrorCode.NotEnabled]:
    'start the server with --jetstream; if it was, its log says why JetStream has stopped',
}

/** An error of the JetStream API, with the description of the server. */
export class ApiError extends CliError {
  /** As in HTTP: 400, 404, 503. */
  readonly code: number
  /** The specific error, such as 10059; 0 if unknown. */
  readonly errCode: number
  /**
   * The error code of the cause of a failed restore, which is only in the description; otherwise
   * `errCode`.
   */
  readonly causeCode: number
  readonly description: string
  /** The stream that has refused a message. */
  stream?: string

  constructor(error: {code?: unknown; err_code?: unknown; description?: unknown}) {
    const code = Number(error.code) || 0
    const errCode = Number(error.err_code) || 0
    const description =
      typeof error.description === 'string' && error.description
        ? error.description
        : 'unknown JetStream error'
    const causeCode =
      errCode === ErrorCode.StreamRestore
        ? Number(/\((\d{5})\)$/.exec(description)?.[1] ?? errCode)
        : errCode
    super(`${description} (${errCode || code})`, {
      exitCode: chooseExitCode(code, causeCode),
      hint: HINTS[causeCode],
    })
    this.code = code
    this.errCode = errCode
    this.causeCode = causeCode
    this.description = description
  }
}

/** Only replicas without a leader have answered, whose state may be old. */
export class NoLeaderError extends CliError {
  constructor(title = 'the stream') {
    super(`${title} has no leader`, {
      exitCode: ExitCode.Timeout,
      hint: 'most of its servers must be running, and reachable from the one that you are connected to',
    })
  }
}

function chooseExitCode(code: number, errCode: number): number {
  if (CONFLICTS.has(errCode)) return ExitCode.Conflict
  if (errCode === ErrorCode.NotEnabledForAccount || errCode === ErrorCode.NotEnabled) {
    return ExitCode.NoResponders
  }
  if (code === 404 || MISSING.has(errCode)) return ExitCode.NotFound
  if (code === 401 || code === 403) return ExitCode.Auth
  if (code === 408) return ExitCode.Timeout
  return ExitCode.Failed
}

const TEMPORARY = new Set<number>([
  ErrorCode.ClusterNotAvail,
  ErrorCode.ClusterNotLeader,
  ErrorCode.StreamTooManyRequests,
  ErrorCode.AtomicPublishTooManyInflight,
  ErrorCode.BatchPublishTooManyInflight,
])

/**
 * Whether the same request can succeed soon. A leader that loses its role sends a description
 * without an error code.
 */
export const isTemporary = (error: unknown): boolean =>
  error instanceof ApiError &&
  (TEMPORARY.has(error.errCode) || (error.code === 503 && error.errCode === 0))

/** Whether all servers of a stream or consumer are down. */
export const isOffline = (error: unknown): boolean =>
  hasErrorCode(error, ErrorCode.StreamOffline, ErrorCode.ConsumerOffline)

/** Until the cluster has noticed that a server has failed, requests for its streams time out. */
export const isUnreachable = (error: unknown): boolean =>
  isOffline(error) || (error instanceof CliError && error.exitCode === ExitCode.Timeout)

export const hasErrorCode = (error: unknown, ...codes: number[]): boolean =>
  error instanceof ApiError && codes.includes(error.errCode)

/** Whether the server has answered that a stream, consumer or message does not exist. */
export const isNotFound = (error: unknown): boolean =>
  error instanceof ApiError && error.code === 404

/** An ApiError has the same exit code if JetStream is disabled, but that is a response. */
export const hasNoResponders = (error: unknown): boolean =>
  error instanceof CliError &&
  !(error instanceof ApiError) &&
  error.exitCode === ExitCode.NoResponders

export const undefinedIf =
  (isExpected: (error: unknown) => boolean) =>
  <T>(work: Promise<T>): Promise<T | undefined> =>
    work.catch((error) => {
      if (!isExpected(error)) throw error
      return undefined
    })

/** Resolves to undefined if the stream, consumer or message does not exist. */
export const ifFound = undefinedIf(isNotFound)
/** Resolves to undefined if all servers of the stream or consumer are down. */
export const ifOnline = undefinedIf(isOffline)

/**
 * Whether a message had a wrong expected sequence. 10164 means that another write to the subject is
 * being replicated.
 */
export const isWrongSequence = (error: unknown) =>
  hasErrorCode(error, ErrorCode.StreamWrongLastSequence, ErrorCode.StreamWrongLastSequenceConstant)

/** Adds a prefix to error messages: `could not create Stream: …`. */
export function withErrorPrefix<T>(what: string, work: Promise<T>): Promise<T> {
  return work.catch((error) => {
    if (error instanceof CliError) error.message = `${what}: ${error.message}`
    throw error
  })
}
