import type {
  NatsConnection,
  PermissionViolationError,
  QueuedIterator,
  Status,
} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {setCheckInterval} from '#core/base/timer.ts'
import {getLink} from '#core/wire/link.ts'

export type LifeEvents = {
  /**
   * Disconnected; nats.js reconnects.
   *
   * @param silence for how long (ms) the server has hung before
   */
  lost?(silence: number): void
  /** Reconnected; pending responses are lost. */
  renewed?(): void
  /** Closed for good. */
  closed?(): void
  /** An earlier publication or subscription was refused. */
  refused?(error: PermissionViolationError): void
  /** A subscription was refused because of a limit. The server does not say which one. */
  overLimit?(): void
}

/** Reports connection events until the returned function is called. */
export function watchConnection(connection: NatsConnection, events: LifeEvents): () => void {
  const statuses = connection.status() as QueuedIterator<Status>
  let stopped = false
  let silence = 0
  const follow = async () => {
    for await (const status of statuses) {
      if (stopped) return
      const {type} = status
      if (type === 'staleConnection') silence = getLink(connection).timeSinceData
      if (type === 'disconnect') events.lost?.(silence)
      if (type === 'reconnect') {
        silence = 0
        events.renewed?.()
      }
      if (type === 'error') reportError(status.error, events)
    }
    if (!stopped) events.closed?.()
  }

  ifSuccessful(follow())
  return () => {
    stopped = true
    statuses.stop()
  }
}

function reportError(error: Error, events: LifeEvents): void {
  if (error.name === 'PermissionViolationError') events.refused?.(error as PermissionViolationError)
  if (/maximum subscriptions/i.test(error.message)) events.overLimit?.()
}

/**
 * Waits until the server has the new subscriptions. A later refusal is no error, because it may be
 * that of an optional request.
 *
 * @throws CliError if one exceeds the limit of the connection
 */
export async function confirmSubscriptions(connection: NatsConnection): Promise<void> {
  const {failed, fail} = deferredRejection()
  const hint = 'raise `max_subscriptions` of the server, or the limit of the account or user'
  const overLimit = () => fail(new CliError('the server refused a subscription', {hint}))
  const stopWatching = watchConnection(connection, {overLimit})
  // The status event of a refusal can come just after the flush.
  const flushed = connection.flush().then(() => new Promise(setImmediate))
  await Promise.race([flushed, failed]).finally(stopWatching)
}

type WatchedWork = Omit<LifeEvents, 'closed'> & {
  interrupt?: AbortSignal
  /** Called four times a second, to notice missing responses. An error ends the work. */
  check?(): unknown
}

/**
 * Resolves when `work` does, or when it is interrupted.
 *
 * @throws what `work` throws; CliError (5) when the connection is closed for good
 */
export async function whileConnected(
  connection: NatsConnection,
  work: Promise<void>,
  options: WatchedWork,
) {
  const {interrupt, check, ...events} = options
  const {failed, fail} = deferredRejection()
  const closed = () =>
    fail(new CliError('the connection was closed', {exitCode: ExitCode.Unreachable}))
  const stopWatching = watchConnection(connection, {...events, closed})
  const timer = check && setCheckInterval(() => Promise.try(check).catch(fail), 250)
  const {promise: interrupted, resolve} = Promise.withResolvers<void>()
  const end = () => resolve()
  if (interrupt?.aborted) end()
  interrupt?.addEventListener('abort', end)

  try {
    await Promise.race([work, failed, interrupted])
  } finally {
    clearInterval(timer)
    stopWatching()
    // Many reads in a row may use the same signal.
    interrupt?.removeEventListener('abort', end)
  }
}
