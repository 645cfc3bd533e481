import {CliError, ExitCode} from '#core/base/errors.ts'
import {ApiError} from '../../api/api-error.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import type {RaftGroup} from '../step-down.ts'
import {type WaitOptions, waitForMove} from './wait.ts'

export type Evacuated = {
  /** The server to leave. */
  peer: string
  /** The servers afterwards. Missing if the end of the move was not seen. */
  peers?: string[]
  /** Whether the move has ended, and the server has no replica any more. */
  evacuated: boolean
  dry_run?: boolean
}

/** Adds a hint to the error that no server can take over a replica. */
export async function explainNoReplacement(request: Promise<void>, hint: string): Promise<void> {
  try {
    await request
  } catch (error) {
    if (error instanceof ApiError && error.errCode === ErrorCode.PeerRemap) error.hint = hint
    throw error
  }
}

/**
 * Waits until a stream or consumer has left a server.
 *
 * @param options.replicas the configured number; 0 for a consumer that follows its stream
 * @throws CliError (9) if it stayed, or has too few replicas now; as waitForMove
 */
export async function finishEvacuation<T extends Evacuated>(
  group: RaftGroup,
  begun: T,
  {replicas = 0, ...options}: WaitOptions & {replicas?: number},
): Promise<T & {peers: string[]}> {
  const peers = await waitForMove(group, {...options, from: begun.peer, result: begun})
  const result = {...begun, peers, evacuated: !peers.includes(begun.peer)}
  if (!result.evacuated) {
    throw new CliError(`${group.title} stayed on ${begun.peer}: the servers did not move it`, {
      exitCode: ExitCode.Partial,
      hint: 'another change may have replaced the evacuation; run the command again',
      result,
    })
  }

  if (peers.length < replicas) {
    const problem = `has only ${peers.length} of ${replicas} replicas: ${peers.join(', ')}`
    throw new CliError(`${group.title} has left ${begun.peer}, but ${problem}`, {
      exitCode: ExitCode.Partial,
      hint: 'too few servers can host a replica; add a server, or lower --replicas',
      result,
    })
  }

  return result
}
