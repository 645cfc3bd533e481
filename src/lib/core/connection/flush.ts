import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {isConnected} from '#core/wire/internals.ts'
import {ResponseWait} from '#core/wire/wait.ts'

export const RECONNECT_HINT = 'raise --timeout to wait longer for a reconnect'
const RECONNECT_POLL_MS = 50

/**
 * Waits until the server has processed all sent data. Also fails if the server refused a
 * publication.
 */
export async function flushWithin(connection: NatsConnection, timeout: number): Promise<void> {
  const flushed = connection.flush().then(() => true)
  const wait = new ResponseWait(connection)
  try {
    if (await wait.within(timeout, flushed)) return
  } catch (cause) {
    if (cause instanceof CliError || isDenied(cause)) throw cause
    throw new CliError('the connection was lost before the server answered', {
      exitCode: ExitCode.Unreachable,
      cause,
    })
  }

  throw new CliError(`no answer from the server within ${formatWaitedTime(timeout, wait.start)}`, {
    exitCode: ExitCode.Timeout,
    hint: 'raise --timeout to wait longer',
  })
}

/**
 * Waits for a reconnect, because nats.js drops what is published while it is disconnected.
 *
 * @returns false if there is no connection after `timeout` milliseconds
 * @throws the reason of `signal` when it is aborted
 */
export function waitForConnection(
  connection: NatsConnection,
  timeout: number,
  signal?: AbortSignal,
): Promise<boolean> {
  return poll(async () => isConnected(connection), {
    until: (isBack) => isBack || connection.isClosed(),
    interval: RECONNECT_POLL_MS,
    timeout,
    signal,
  })
}
