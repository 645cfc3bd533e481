// The server reports a missing permission with an -ERR that names only the subject: a refusal. If
// nats.js finds a request or subscription with that subject, that one fails. Otherwise the next
// `Connection.flush` throws the refusal, unless its subject is expected to be refused.
import type {Msg, PermissionViolationError, ProtocolHandler} from '@nats-io/nats-core/internal'

/** The servers of a domain remove its prefix from a subject before they check it, and name it so. */
const withoutDomain = (subject: string): string =>
  subject.replace(/^\$JS\.[^.]+\.API\./, '$JS.API.').replace(/^\$JS\.API\.(?=\$KV\.)/, '')

/** Whether a refusal is for a message that was sent to `subject`. */
export const isRefusalOf = (refusal: {subject: string}, subject: string | undefined): boolean =>
  subject !== undefined && [subject, withoutDomain(subject)].includes(refusal.subject)

/** nats.js only finds a request with exactly the subject of the refusal. */
function failRequestInDomain(
  requests: ProtocolHandler['muxSubscriptions'],
  refusal: PermissionViolationError,
): boolean {
  if (refusal.operation !== 'publish') return false
  const request = requests.all().find((one) => isRefusalOf(refusal, one.requestSubject))
  request?.resolver(refusal, {} as Msg)
  return request !== undefined
}

/** Keeps the latest refusal that nothing else has handled, so that the next flush throws it. */
export class Refusals {
  /** The number of calls of `Connection.flush` that have not returned. */
  pendingFlushes = 0
  private readonly expectedSubjects = new Set<string>()
  private keptForFlush: PermissionViolationError | undefined
  /** The last refusal with which nats.js has failed a request or subscription. */
  private lastReported: Error | undefined
  /** The subjects of requests that failed because their inbox was refused. */
  private readonly failedRequestSubjects: string[] = []

  /**
   * Observes which refusals nats.js reports by itself. It calls `handleError(error)` for the
   * subscriptions, and `handleError(isInboxRefused, error)` for the requests. Both return whether
   * they have reported the error.
   */
  constructor({subscriptions, muxSubscriptions: requests}: ProtocolHandler) {
    for (const list of [subscriptions, requests]) {
      const handleInNatsJs = list.handleError.bind(list) as (...args: unknown[]) => boolean
      list.handleError = (...args: unknown[]) => {
        const isInboxRefused = args[0] === true
        if (isInboxRefused) {
          this.failedRequestSubjects.push(...requests.all().map((one) => one.requestSubject))
        }

        const refusal = args.at(-1) as PermissionViolationError
        const isReported =
          handleInNatsJs(...args) || (list === requests && failRequestInDomain(requests, refusal))
        if (isReported) this.lastReported = refusal
        return isReported
      }
    }
  }

  /** The code that publishes to this subject handles its refusal. */
  expect(subject: string): void {
    this.expectedSubjects.add(subject).add(withoutDomain(subject))
  }

  /**
   * To be called for each refusal, after nats.js has looked for its request or subscription.
   * `repeated` means that the server has refused both the inbox and the subject of a request, and
   * that the request has failed with the first of the two.
   */
  add(refusal: PermissionViolationError): 'handled' | 'repeated' | 'keptForFlush' {
    const {subject} = refusal
    if (refusal === this.lastReported || this.expectedSubjects.has(subject)) return 'handled'

    const index = this.failedRequestSubjects.findIndex((failed) => isRefusalOf(refusal, failed))
    if (index >= 0) {
      this.failedRequestSubjects.splice(index, 1)
      return 'repeated'
    }
    this.keptForFlush = refusal
    return 'keptForFlush'
  }

  /** Throws the refusal that is kept for a flush, if any, and forgets it. */
  throwKept(): void {
    const {keptForFlush} = this
    this.keptForFlush = undefined
    if (keptForFlush) throw keptForFlush
  }

  isKeptWithoutFlush(refusal: Error): boolean {
    return refusal === this.keptForFlush && this.pendingFlushes === 0
  }
}
