// The server reports a missing permission with an -ERR that names only the subject: a refusal. If
// nats.js finds a request or subscription with that subject, that one fails. Otherwise the next
// `Connection.flush` throws the refusal, unless its subject is expected to be refused.
import type {PermissionViolationError, ProtocolHandler} from '@nats-io/nats-core/internal'

/** Keeps the latest refusal that nothing else has handled, so that the next flush throws it. */
export class Refusals {
  /** Subjects whose refusal is handled by the code that publishes to them. */
  readonly expectedSubjects = new Set<string>()
  /** The number of calls of `Connection.flush` that have not returned. */
  pendingFlushes = 0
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

        const isReported = handleInNatsJs(...args)
        if (isReported) this.lastReported = args.at(-1) as Error
        return isReported
      }
    }
  }

  /**
   * To be called for each refusal, after nats.js has looked for its request or subscription.
   * `repeated` means that the server has refused both the inbox and the subject of a request, and
   * that the request has failed with the first of the two.
   */
  add(refusal: PermissionViolationError): 'handled' | 'repeated' | 'keptForFlush' {
    const {subject} = refusal
    if (refusal === this.lastReported || this.expectedSubjects.has(subject)) return 'handled'

    const index = this.failedRequestSubjects.indexOf(subject)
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
