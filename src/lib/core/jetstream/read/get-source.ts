// The requests of a `Getter`: those of `get.ts`, except that they are not sent again once the user
// was refused the permission. They then throw the earlier refusal.

import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {StreamSummary} from '../api/stream-state.ts'
import {getAvailableMessage, getFromReplica, getMessage} from './get.ts'
import type {MessageQuery} from './stored-message.ts'

/** `state` is undefined if the user may not ask for it. */
export type GetTarget = {api: JetStreamApi; stream: string; state?: StreamSummary}

/** A direct get, to which any replica or mirror can respond. */
export const sendDirect = ({api, stream, state}: GetTarget, query: MessageQuery) =>
  getFromReplica(api.asIfPermitted, stream, query, state)

export const askOnlyLeader = ({api, stream, state}: GetTarget, query: MessageQuery) =>
  getMessage(api.asIfPermitted, stream, query, state)

/**
 * Asks the leader of the stream, or sends a direct get while the cluster has no meta leader.
 *
 * @param onDirect is called in that case, because the result may be old
 */
export const askLeaderOrReplica = (
  {api, stream, state}: GetTarget,
  query: MessageQuery,
  onDirect?: () => void,
) => getAvailableMessage(api.asIfPermitted, stream, query, state, onDirect)

/**
 * Whether a request is not permitted, or another account or domain has no responders for it. Unlike
 * `api.isDeniedOrNotImported`, this also holds for the prefix of a domain, which an import can have
 * too. If the domain is unreachable instead, the caller's next request fails as well.
 */
export const isDeniedOrAbsent = (api: JetStreamApi, error: unknown): boolean =>
  isDenied(error) || (api.isForeign && (error as CliError).exitCode === ExitCode.NoResponders)

/** A direct get is not permitted, the stream does not allow it, or its subject is too long. */
const UNAVAILABLE: number[] = [ExitCode.Auth, ExitCode.NoResponders, ExitCode.Usage]

export function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof CliError) || !UNAVAILABLE.includes(error.exitCode)) throw error
  return undefined
}
