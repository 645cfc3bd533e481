// The requests of a `Getter`. Once one is refused, it is not sent again.

import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {StreamSummary} from '../api/stream-state.ts'
import {getAvailableMessage, getFromReplica, getMessage} from './get.ts'
import type {MessageQuery} from './stored-message.ts'

/** `state` is undefined if the user may not ask for it. */
export type GetTarget = {api: JetStreamApi; stream: string; state?: StreamSummary}

export const sendDirect = ({api, stream, state}: GetTarget, query: MessageQuery) =>
  unlessRefused(api, (api) => getFromReplica(api, stream, query, state))

export const askOnlyLeader = ({api, stream, state}: GetTarget, query: MessageQuery) =>
  unlessRefused(api, (api) => getMessage(api, stream, query, state))

/** Asks the leader, or sends a direct get while the cluster has no meta leader. */
export const askAvailable = (
  {api, stream, state}: GetTarget,
  query: MessageQuery,
  onDirect?: () => void,
) => unlessRefused(api, (api) => getAvailableMessage(api, stream, query, state, onDirect))

/** Like `api.ifPermitted`, but throws the refusal. */
async function unlessRefused<T>(api: JetStreamApi, work: (api: JetStreamApi) => Promise<T>) {
  const [result] = (await api.ifPermitted((api) => Promise.allSettled([work(api)])))!
  if (result.status === 'rejected') throw result.reason
  return result.value
}

/** An import can have the prefix of a domain. If a domain is unreachable, the next request fails too. */
export const isDeniedOrAbsent = (api: JetStreamApi, error: unknown): boolean =>
  isDenied(error) || (api.isForeign && (error as CliError).exitCode === ExitCode.NoResponders)

/** A direct get is not permitted, the stream does not allow it, or its subject is too long. */
const UNAVAILABLE: number[] = [ExitCode.Auth, ExitCode.NoResponders, ExitCode.Usage]

export function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof CliError) || !UNAVAILABLE.includes(error.exitCode)) throw error
  return undefined
}
