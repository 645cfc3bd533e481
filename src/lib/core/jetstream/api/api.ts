// `JetStreamApi` sends requests to JetStream, and parses the responses. It can send a request again
// in two ways, both within the timeout. It *repeats* one that gets no response (`repeat.ts`), and
// it *retries* one whose response is a temporary error, as during an election.
//
// Each instance has a `Need`, which says how much the command needs its requests: `required` (the
// default), `ifPermitted`, `safetyCheck` or `optional`. The methods with the last three names run
// work with such a copy of the API. By the need, `Permissions` decides whether to omit a request.

import type {Msg, NatsConnection, ServerInfo} from '@nats-io/nats-core'
import {
  CliError,
  ExitCode,
  isDenied,
  isUnanswered,
  markAsPendingChange,
  toCliError,
  UsageError,
} from '#core/base/errors.ts'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {MAX_SUBJECT_LENGTH} from '#core/message/subject.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import {findReporter} from '#core/wire/connection.ts'
import {
  ApiError,
  hasErrorCode,
  hasNoResponders,
  isNotFound,
  isTemporary,
  NoLeaderError,
  undefinedIf,
} from './api-error.ts'
import {ErrorCode} from './error-codes.ts'
import {collectPages, type Listing} from './pages.ts'
import {type Need, Permissions} from './permissions.ts'
import {sendRepeatedly} from './repeat.ts'
import {
  DELETION,
  READ_ONLY,
  REPEATED_IF_UNANSWERED,
  REQUEST_KIND,
  RETRIED_AFTER_ERROR,
} from './request-kinds.ts'

/** Time between two requests if the server reports a temporary error. */
export const RETRY_PAUSE_MS = 100
/**
 * How long a stream may be without a leader: a cluster elects one within 9 s after it last heard
 * from the old one.
 */
export const ELECTION_MS = 10_000

/** How long a reader that has an end waits for its stream or consumer. */
const READER_OUTAGE_MS = 60_000

export const CHECK_HUB = 'this server seems to be a leaf node: check its connection to the hub'

/** A request that was refused or not answered. The subject has no API prefix. */
export type FailedRequest = {
  api: JetStreamApi
  subject?: string
  /** Replaces `subject` if the error is not from a request: in a dry run, upload or publish. */
  change?: {action: 'create' | 'update' | 'restore' | 'consumer' | 'store'; stream: string}
  payload?: object
  /** Whether it was a message for a stream. */
  isMessage?: boolean
  /** The hint that the error had at first. */
  hint?: string
  /** The hint of a dry run that has refused it; undefined if the server has. */
  dryRunHint?: string
}
const failedRequests = new WeakMap<CliError, FailedRequest>()

/** Remembers the request that caused an error, so that `explainApiError` can look for the cause. */
export function withRequest<T>(error: T, request: FailedRequest): T {
  if (error instanceof CliError) failedRequests.set(error, {...request, hint: error.hint})
  return error
}

export const findFailedRequest = (error: CliError): FailedRequest | undefined =>
  failedRequests.get(error)

/**
 * Whether to repeat an unanswered request. A request that is expensive for the server passes a
 * function, which returns true if the request was lost, and false if it is only slow.
 */
type CanRepeat = boolean | (() => Promise<boolean>)

type ApiOptions = {
  domain?: string
  /** Takes precedence over the domain. */
  prefix?: string
  timeout: number
  /** Once one of them is aborted, requests throw its reason. */
  signals?: AbortSignal[]
  permissions?: Permissions
  need?: Need
  /** Whether reads wait for a leader only until the timeout, as in a dry run. */
  isImpatient?: boolean
  /** Replaces that of the command. */
  reporter?: Reporter
  /** The API only changes temporary consumers, so its errors do not warn of a pending change. */
  hasOnlyInternalChanges?: boolean
  /** Is asked after each error 10008 (no leader). If it returns true, that error is thrown. */
  shouldStopRetrying?: (subject: string) => Promise<boolean>
}

/** The JetStream API. JSON is passed on unchanged, so that fields of newer servers are kept. */
export class JetStreamApi {
  readonly connection: NatsConnection
  /** `$JS.API`, or the prefix of another domain or account. */
  readonly prefix: string
  /** In milliseconds. */
  readonly timeout: number
  private readonly signals: AbortSignal[]
  readonly permissions: Permissions
  private readonly need: Need
  private readonly options: ApiOptions

  constructor(connection: NatsConnection, options: ApiOptions) {
    const {domain, prefix, timeout, signals = []} = options
    this.connection = connection
    this.prefix = prefix || (domain ? `$JS.${domain}.API` : '$JS.API')
    this.timeout = timeout
    this.signals = signals
    this.permissions = options.permissions ?? new Permissions()
    this.need = options.need ?? 'required'
    this.options = options
  }

  /** The reporter of the command that uses the connection. */
  get reporter(): Reporter {
    return this.options.reporter ?? findReporter(this.connection) ?? SILENT
  }

  /** The API of the same command with other options, such as another prefix or timeout. */
  with(changes: Partial<Omit<ApiOptions, 'domain'>>): JetStreamApi {
    const {connection, options, prefix, permissions} = this
    const inherited = {...options, domain: undefined, prefix, permissions}
    return new JetStreamApi(connection, {...inherited, ...changes})
  }

  /**
   * The same API for work that can be abandoned. After the signal, it sends nothing and returns no
   * response: it throws the reason.
   */
  until(signal: AbortSignal): JetStreamApi {
    return this.with({signals: [...this.signals, signal]})
  }

  /** The same API without the signals of `until`, for cleaning up. */
  get unaborted(): JetStreamApi {
    return this.with({signals: []})
  }

  /** Whether this may be the API of another domain or account. */
  get isForeign(): boolean {
    return this.prefix !== '$JS.API'
  }

  /** What the connected server says about itself, if it seems to answer the API. */
  get ownServer(): ServerInfo | undefined {
    const {info} = this.connection
    return !this.isForeign && info?.jetstream ? info : undefined
  }

  /**
   * Whether the connected server seems to be a leaf node. A single one uses its own name as that of
   * its cluster. A cluster of leaf nodes cannot be recognized.
   */
  get seemsOnLeaf(): boolean {
    const {cluster, server_name: name, connect_urls: others} = this.connection.info ?? {}
    return Boolean(cluster) && cluster === name && !others?.length
  }

  /** How long a read that has an end waits for its stream, in milliseconds. */
  get outageLimit(): number {
    return this.options.isImpatient ? this.timeout : READER_OUTAGE_MS
  }

  /** Whether --minimal-requests is set. */
  get hasMinimalRequests(): boolean {
    return this.permissions.hasMinimalRequests
  }

  /**
   * Runs work for a warning, a hint or cleanup, which must use the API that it is given. Its
   * requests are omitted with --minimal-requests, and after one of their kind was refused for any
   * stream. A subject on which this command has had a response is never omitted.
   *
   * @returns undefined if a request was refused or omitted, or a stream has no leader
   */
  optional<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    const ifLeader = undefinedIf((error) => error instanceof NoLeaderError)
    return ifLeader(this.asOptional.ifPermitted(work))
  }

  /** Optional work never waits for the leader of a stream. */
  get isOptional(): boolean {
    return this.need === 'optional'
  }

  /** The API of `optional`, for callers that handle all errors. */
  get asOptional(): JetStreamApi {
    return this.with({need: 'optional'})
  }

  /**
   * Like `optional`, for work that finds out what a change deletes. A refusal for one stream does
   * not keep it from looking at another one.
   *
   * @returns undefined if it could not look, which the caller must say
   */
  safetyCheck<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    return this.with({need: 'safetyCheck'}).ifPermitted(work)
  }

  /**
   * Runs work that affects the result, but has an alternative. Its requests are also sent with
   * --minimal-requests, and are omitted only after the same subject was refused.
   *
   * @returns undefined if a request was refused
   */
  ifPermitted<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    return undefinedIf(this.isDeniedOrNotImported)(work(this.asIfPermitted))
  }

  /** The API of `ifPermitted`, for callers that handle a refusal. Only `required` is lowered. */
  get asIfPermitted(): JetStreamApi {
    return this.need === 'required' ? this.with({need: 'ifPermitted'}) : this
  }

  /** Whether the user lacks permission, or another account or domain does not export a subject. */
  readonly isDeniedOrNotImported = (error: unknown): boolean => {
    if (!this.isForeign || !hasNoResponders(error)) return isDenied(error)
    if (readDomain(this.prefix) === undefined) return true

    // With a prefix such as `$JS.hub.API`, "no responders" can mean a subject that is not imported,
    // or a domain that is unreachable. It is the former if that prefix has answered before.
    const canGoOnWithout = this.need === 'optional' || this.need === 'safetyCheck'
    return canGoOnWithout && this.permissions.hasAnswered(this.prefix)
  }

  /**
   * Sends a request and parses the response. During an election, the request is sent again if that
   * is safe.
   *
   * @param subject without the prefix: `STREAM.INFO.ORDERS`
   * @throws ApiError if the server refuses; CliError if the request is not permitted, if there is
   *   no response, or if the response is not a JSON object
   */
  async request<T extends object = Json>(
    subject: string,
    payload?: object,
    timeout = this.timeout,
    canRepeat: CanRepeat = REPEATED_IF_UNANSWERED.test(subject),
  ): Promise<T> {
    const deadline = performance.now() + timeout
    const mayRetry = () =>
      (canRepeat || RETRIED_AFTER_ERROR.test(subject)) &&
      performance.now() + RETRY_PAUSE_MS < deadline

    let lastTemporaryError: ApiError | undefined
    for (let timeLeft = timeout; ; timeLeft = deadline - performance.now()) {
      try {
        const reply = await this.requestRaw(subject, payload, timeLeft, canRepeat)
        const response = parseResponse(reply, `${this.prefix}.${subject}`)
        return (lastTemporaryError ? withoutPurgedCount(response) : response) as T
      } catch (error) {
        if (!(error instanceof ApiError)) throw this.toFailure(subject, error, lastTemporaryError)

        withRequest(error, {api: this, subject, payload})
        // An earlier attempt may have succeeded: a server without contact to the leader can report
        // an error although the leader deletes the stream or consumer.
        const wasDeleted = lastTemporaryError && isNotFound(error) && DELETION.test(subject)
        if (wasDeleted) return {success: true} as T

        if (!isTemporary(error) || !mayRetry()) throw this.toFailure(subject, error)
        const isLeaderless = hasErrorCode(error, ErrorCode.ClusterNotAvail)
        if (isLeaderless && (await this.options.shouldStopRetrying?.(subject))) {
          throw this.toFailure(subject, error)
        }

        lastTemporaryError = error
        await delay(RETRY_PAUSE_MS)
      }
    }
  }

  /**
   * The error with which a request ends. It warns if the server may still carry out the change.
   *
   * @param lastTemporaryError is preferred, because it says more than the last attempt's timeout
   */
  private toFailure(subject: string, error: unknown, lastTemporaryError?: ApiError): unknown {
    const shown = lastTemporaryError ?? error
    const isChange = !READ_ONLY.test(subject) && !this.options.hasOnlyInternalChanges
    // A server that is cut off reports 10008, but the request can still reach the leader.
    const isOutcomeUnknown = isUnanswered(error) || hasErrorCode(shown, ErrorCode.ClusterNotAvail)
    return isChange && isOutcomeUnknown ? markAsPendingChange(shown) : shown
  }

  /**
   * Sends a request and returns the response unparsed. It may be repeated, but is not retried.
   *
   * @throws as `request` if there is no response
   */
  async requestRaw(
    subject: string,
    payload?: object,
    timeout = this.timeout,
    canRepeat: CanRepeat = REPEATED_IF_UNANSWERED.test(subject),
  ): Promise<Msg> {
    const fullSubject = `${this.prefix}.${subject}`
    if (Buffer.byteLength(fullSubject) > MAX_SUBJECT_LENGTH) {
      throw new UsageError(
        `a name or subject is too long: ${quote(subject)} is longer than ${MAX_SUBJECT_LENGTH} bytes`,
      )
    }

    const body = payload === undefined ? '' : toJson(payload)
    const send = async (remaining: number) => {
      this.throwIfAborted()
      // nats.js refuses a timeout below 1 ms.
      const options = {timeout: Math.max(1, remaining)}
      return this.connection
        .request(fullSubject, body, options)
        .finally(() => this.throwIfAborted())
    }
    const sendAndRepeat = async () => {
      const started = performance.now()
      try {
        if (!canRepeat) return await send(timeout)
        const isRequestLost = canRepeat === true ? undefined : canRepeat
        return await sendRepeatedly(this.connection, send, timeout, isRequestLost)
      } catch (error) {
        throw this.explainNoResponse(error as Error, subject, formatWaitedTime(timeout, started))
      }
    }

    const {need, isDeniedOrNotImported} = this
    const kind = `${this.prefix}.${REQUEST_KIND.exec(subject)?.[0]}`
    const request = {subject: fullSubject, kind, need, isDeniedOrNotImported}
    return this.permissions.sendUnlessOmitted(request, sendAndRepeat)
  }

  /**
   * Reads all pages of a listing.
   *
   * @param key the field with the entries: `streams`
   */
  list<T>(subject: string, key: string, payload: object = {}): Promise<Listing<T>> {
    return collectPages<T>((offset) => this.request(subject, {...payload, offset}), key)
  }

  private throwIfAborted(): void {
    for (const signal of this.signals) signal.throwIfAborted()
  }

  /** Converts an error of nats.js into one with a message and a hint about JetStream. */
  private explainNoResponse(error: Error, subject: string, waited: string): Error {
    const cause = (error.cause as Error | undefined) ?? error
    const names = [error.name, cause.name]
    if (isDenied(error)) return toCliError(error)

    const createError = (message: string, exitCode: number, hint: string) =>
      withRequest(new CliError(message, {exitCode, hint, cause: error}), {api: this, subject})
    if (names.includes('NoResponders')) {
      // A cluster of leaf nodes looks like any other.
      const leafHint = this.connection.info?.cluster
        ? '; on a leaf node, check its connection to the hub instead'
        : ''
      return createError(
        `JetStream is not available: nothing answers on ${this.prefix}`,
        ExitCode.NoResponders,
        // Its own JetStream would hide the streams of the hub.
        this.seemsOnLeaf
          ? `${CHECK_HUB}, or name the domain of JetStream with --js-domain`
          : `enable JetStream on the server, or name its domain with --js-domain${leafHint}`,
      )
    }
    if (names.includes('TimeoutError')) {
      return createError(
        `no answer to ${this.prefix}.${subject} within ${waited}`,
        ExitCode.Timeout,
        'raise --timeout to wait longer',
      )
    }

    return error
  }
}

/** The domain in the prefix of an API; undefined without one. */
export const readDomain = (prefix: string): string | undefined =>
  /^\$JS\.([^.]+)\.API$/.exec(prefix)?.[1]

/** The count of a repeated purge lacks what an earlier attempt has deleted despite its error. */
const withoutPurgedCount = ({purged: _, ...response}: Json): Json => response

/** Each command has its own settings, also where `nats shell` gives it a used connection. */
const permissionsBySettings = new WeakMap<Settings, Permissions>()

export function createApi(connection: NatsConnection, settings: Settings): JetStreamApi {
  const {'js-domain': domain, 'js-api-prefix': prefix, timeout} = settings
  const permissions = permissionsBySettings.getOrInsertComputed(
    settings,
    () => new Permissions(settings),
  )
  return new JetStreamApi(connection, {
    domain: domain?.value,
    prefix: prefix?.value,
    timeout: timeout.value,
    permissions,
  })
}

/**
 * @throws ApiError if the response is an error; CliError if it is not a JSON object, which can come
 *   from a wrong import or a proxy
 */
function parseResponse(reply: Msg, subject: string): Json {
  const status = reply.headers?.code
  const answer = tryJson(reply.string())
  if (answer === undefined) {
    const said = status
      ? `status ${status} ${reply.headers?.description ?? ''}`.trim()
      : 'something that is not JSON'
    throw new CliError(`cannot read the answer to ${subject}: it is ${said}`)
  }

  if (!isObject(answer)) {
    throw new CliError(`cannot read the answer to ${subject}: it is not a JSON object`)
  }
  if (isObject(answer.error)) throw new ApiError(answer.error)
  if (answer.error) throw new ApiError({description: String(answer.error)})
  return answer
}
