import type {NatsConnection} from '@nats-io/nats-core'
import {describeError, ExitCode} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'

/** A subscriber to `>` in another account receives the request, and does not answer. */
const MAX_WAIT_MS = 1000

/**
 * Whether servers answer the user of a connection as they answer the system account.
 *
 * @param timeout in milliseconds
 * @returns undefined if the request is refused or times out
 * @throws CliError if no server can be reached, which another login would not change
 */
export async function isSystemUser(
  connecting: Promise<NatsConnection>,
  timeout: number,
  subject = '$SYS.REQ.SERVER.PING',
): Promise<boolean | undefined> {
  const connection = await connecting.catch((error) => {
    const {exitCode} = describeError(error)
    if (exitCode === ExitCode.Unreachable || exitCode === ExitCode.Timeout) throw error
  })
  if (!connection) return false

  try {
    const options = {timeout: Math.min(timeout, MAX_WAIT_MS)}
    const answer = await connection.request(subject, '', options)
    return 'statsz' in (parsePlainJson(answer.string()) as object)
  } catch (error) {
    return describeError(error).exitCode === ExitCode.NoResponders ? false : undefined
  }
}
