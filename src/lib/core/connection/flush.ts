import type {NatsConnection, PermissionViolationError} from '@nats-io/nats-core'
import {CliError, ExitCode} from '../base/errors.ts'
import {goDuration} from '../output/human.ts'

/**
 * Waits until the server has processed all sent data. Also fails if the server refused a
 * publication.
 */
export async function flushWithin(connection: NatsConnection, timeout: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      const message = `no answer from the server within ${goDuration(timeout)}`
      reject(
        new CliError(message, {exitCode: ExitCode.Timeout, hint: 'raise --timeout to wait longer'}),
      )
    }, timeout)
  })

  try {
    await Promise.race([connection.flush(), late])
  } catch (cause) {
    if (cause instanceof CliError || isRefusal(cause)) throw cause
    throw new CliError('the connection was lost before the server answered', {
      exitCode: ExitCode.Unreachable,
      cause,
    })
  } finally {
    clearTimeout(timer)
  }
}

/** Whether an error is a permissions violation. */
export const isRefusal = (error: unknown): error is PermissionViolationError =>
  (error as Error | undefined)?.name === 'PermissionViolationError'
