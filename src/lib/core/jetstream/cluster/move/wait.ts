import {CliError, ExitCode, isDenied, NotFoundError} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {goDuration} from '#core/output/human.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import {isNotFound} from '../../api/api-error.ts'
import type {ClusterInfo} from '../../api/cluster.ts'
import {describeMove} from '../cluster-info.ts'
import type {RaftGroup} from '../step-down.ts'
import {listServers} from './peers.ts'

const POLL_MS = 200
/** Without a leader there is no response, so the next request must not wait long. */
const RESPONSE_MS = 1000
/** A move that has not begun after this time will not begin. */
export const MOVE_START_MS = 10_000

/** Why a move has not ended yet; undefined once there is a leader and no target. */
export function describeUnfinished(cluster: ClusterInfo | null | undefined): string | undefined {
  return describeMove(cluster) ?? (cluster?.leader ? undefined : 'waiting for a leader')
}

export type WaitOptions = {timeout: number; signal: AbortSignal}

/**
 * Makes the error of an interrupt say that it ends only the wait. That error is the reason of the
 * signal, which the interrupted wait throws.
 */
export function addHintToInterrupt(signal: AbortSignal): void {
  signal.addEventListener('abort', () => {
    const reason: CliError = signal.reason
    reason.hint =
      'the servers continue to move the replicas; `nats stream report` shows the progress'
  })
}

/**
 * Waits for the end of a move, and shows its steps on a terminal.
 *
 * @param options.from a server that the group should leave. It can be in the result if the move
 *   does not begin
 * @param options.result the JSON output after a timeout
 * @returns the servers of the group
 * @throws CliError (6) after the timeout; NotFoundError if the group is deleted
 */
export async function waitForMove(
  group: RaftGroup,
  {timeout, signal, from, result}: WaitOptions & {from?: string; result: object},
): Promise<string[]> {
  addHintToInterrupt(signal)
  let lastUnfinishedAt = performance.now()
  /** `step` says what is still awaited, and is undefined when the wait is over. */
  const readState = async () => {
    const cluster = await readCluster(group)
    const servers = listServers(cluster)
    const unfinished = describeUnfinished(cluster)
    if (unfinished) lastUnfinishedAt = performance.now()

    // Before a move begins, the group looks as if it had ended. So a group that is still on `from`
    // gets MOVE_START_MS without any activity, counted anew after each election or other move.
    const hasStayed = from !== undefined && servers.includes(from)
    const mayStillBegin = hasStayed && performance.now() - lastUnfinishedAt < MOVE_START_MS
    return {
      servers,
      step: unfinished ?? (mayStillBegin ? 'waiting for the move to begin' : undefined),
    }
  }

  const {servers, step} = await withStatusLine((show) =>
    poll(readState, {
      timeout,
      interval: POLL_MS,
      signal,
      until: (state) => {
        if (state.step) show(state.step)
        return state.step === undefined
      },
    }),
  )
  if (step === undefined) return servers

  throw new CliError(
    `the move of ${group.title} did not finish within ${goDuration(timeout)}: ${step}`,
    {
      exitCode: ExitCode.Timeout,
      hint: 'the move continues; start the servers that are down, or raise --wait to wait longer',
      result,
    },
  )
}

/** Undefined if there is no usable response, which is normal while the leader changes. */
async function readCluster(group: RaftGroup): Promise<ClusterInfo | null | undefined> {
  try {
    return await group.cluster(RESPONSE_MS)
  } catch (error) {
    if (isDenied(error)) throw error
    if (!isNotFound(error)) return undefined
  }

  // A server that has just given up its replica can report the group as missing, so ask again.
  return group.cluster(RESPONSE_MS).catch((error) => {
    if (isNotFound(error)) throw new NotFoundError(`${group.title} was deleted`)
    return undefined
  })
}
