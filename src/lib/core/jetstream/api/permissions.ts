import {CliError, ExitCode} from '#core/base/errors.ts'
import {waitAtMost} from '#core/base/timer.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {hasLogin} from '#core/connection/settings/settings.ts'

/**
 * How much a command needs a request, which decides when it is omitted:
 * - `required`: never
 * - `ifPermitted`: after the same subject was refused
 * - `safetyCheck`: also with --minimal-requests
 * - `optional`: also after a request of the same kind was refused for any stream
 *
 * A subject that has had a response is never omitted.
 */
export type Need = 'required' | 'ifPermitted' | 'safetyCheck' | 'optional'

export type ApiRequest = {
  /** With the prefix of the API. */
  subject: string
  /** The subject without the names of streams and consumers: `$JS.API.STREAM.INFO`. */
  kind: string
  need: Need
  isDeniedOrNotImported(error: unknown): boolean
}

/**
 * Why a check could not look.
 *
 * @param action `list streams`
 */
export const describeRefusal = (
  {hasMinimalRequests}: {hasMinimalRequests: boolean},
  action: string,
): string =>
  hasMinimalRequests ? `--minimal-requests does not ${action}` : `not permitted to ${action}`

/** A refusal takes one round trip, but a stream without a leader never responds. */
const FIRST_RESPONSE_MS = 1000

/**
 * What one command has found out about the permissions of its user. The server logs each refused
 * request as a violation, so those that the command can do without are not tried again.
 */
export class Permissions {
  /** Whether --minimal-requests is set. */
  readonly hasMinimalRequests: boolean
  /**
   * Without a login, restrictions are rare, and no round trip is spent to avoid a refusal. If the
   * settings are not known, a login is assumed.
   */
  readonly hasLogin: boolean
  /** Whether the login is a user JWT, for the hints of errors. */
  readonly hasJwt: boolean
  private readonly answeredSubjects = new Set<string>()
  /** By subject, and by kind. */
  private readonly refusals = new Map<string, Pick<CliError, 'message' | 'hint' | 'exitCode'>>()
  /** By kind: resolves when the first optional request has ended. */
  private readonly firstOptionalRequests = new Map<string, Promise<unknown>>()

  constructor(settings?: Settings) {
    this.hasMinimalRequests = settings?.['minimal-requests']?.value ?? false
    this.hasLogin = !settings || hasLogin(settings)
    this.hasJwt = Boolean(settings?.creds || settings?.nsc || settings?.jwt)
  }

  /** @throws CliError (4), or the error of the earlier refusal, if the request is not sent */
  async sendUnlessOmitted<T>(request: ApiRequest, send: () => Promise<T>): Promise<T> {
    const {subject, kind, need} = request
    if (need === 'required' || this.answeredSubjects.has(subject)) {
      return this.recordOutcome(request, send())
    }

    // Concurrent requests for many streams would all be sent before the first one is refused, so
    // the others wait for it.
    const firstOfKind = this.firstOptionalRequests.get(kind)
    if (need === 'optional' && firstOfKind && this.hasLogin) {
      await waitAtMost(FIRST_RESPONSE_MS, firstOfKind)
    }
    this.throwIfOmitted(request)

    const response = this.recordOutcome(request, send())
    if (need === 'optional' && !firstOfKind) {
      this.firstOptionalRequests.set(kind, Promise.allSettled([response]))
    }
    return response
  }

  /** Whether there was a response on this subject, or on one that begins with it. */
  hasAnswered(prefix: string): boolean {
    return [...this.answeredSubjects].some((subject) => `${subject}.`.startsWith(`${prefix}.`))
  }

  private throwIfOmitted({subject, kind, need}: ApiRequest): void {
    const refusal = this.refusals.get(subject)
    if (refusal) throw new CliError(refusal.message, refusal)

    const similar = need === 'optional' && this.refusals.get(kind)
    if (similar) throw new CliError(`a similar request was refused: ${similar.message}`, similar)

    if (this.hasMinimalRequests && (need === 'optional' || need === 'safetyCheck')) {
      throw new CliError(`--minimal-requests omits the request to "${subject}"`, {
        exitCode: ExitCode.Auth,
        hint: 'add --no-minimal-requests to send it',
      })
    }
  }

  /** Waits for the response, and remembers whether the subject was answered or refused. */
  private async recordOutcome<T>(
    {subject, kind, isDeniedOrNotImported}: ApiRequest,
    sent: Promise<T>,
  ): Promise<T> {
    try {
      const response = await sent
      this.answeredSubjects.add(subject)
      return response
    } catch (error) {
      if (!isDeniedOrNotImported(error)) throw error

      const {message, hint, exitCode} = error as CliError
      // An import that has worked is not missing: JetStream is unavailable for the moment.
      if (exitCode === ExitCode.NoResponders && this.answeredSubjects.has(subject)) throw error

      this.answeredSubjects.delete(subject)
      for (const key of [subject, kind]) this.refusals.set(key, {message, hint, exitCode})
      throw error
    }
  }
}
