import {ifSuccessful} from '#core/base/if-successful.ts'
import type {JetStreamApi} from '../api/api.ts'
import {toStreamSummary} from '../api/stream-state.ts'
import {infoFromAnyReplica, isFromLeader} from '../api/streams.ts'
import {countMessagesOfFilter} from '../api/subject-list.ts'
import {mayDisconnectLeaf} from './get.ts'
import {askLeaderOrReplica, isDeniedOrAbsent, sendDirect} from './get-source.ts'
import {Getter} from './getter.ts'
import type {MessageQuery} from './stored-message.ts'

/**
 * Requests the information about a stream together with the gets that it may need, which saves a
 * round trip.
 *
 * @returns the information and the state if the user may ask for them, and a function that works
 *   like `Getter.get`
 */
export async function prepareGet(api: JetStreamApi, stream: string, query: MessageQuery) {
  // --minimal-requests waits for the state, because the users of a stream without direct gets may
  // lack the permission for them. Through a leaf node, the state shows whether a response fits.
  const sendsInAdvance = !api.hasMinimalRequests && !mayDisconnectLeaf(api, query)
  const direct = sendsInAdvance ? sendDirect({api, stream}, query) : undefined
  // The errors of both gets are handled by the `Getter`, if it needs their responses at all.
  const directFindsNothing =
    direct &&
    ifSuccessful(
      direct.then((message) => !message),
      false,
    )

  const subject = 'last_by_subj' in query ? query.last_by_subj : undefined
  const infoRequest = api
    .ifPermitted((api) => infoWithSubject(api, stream, subject))
    // `ifPermitted` throws if a prefix such as that of a domain has no responders.
    .catch((error) => {
      if (!isDeniedOrAbsent(api, error)) throw error
      return undefined
    })
  const leader =
    sendsInAdvance && asksLeaderEarly(api) ? askLeaderOrReplica({api, stream}, query) : undefined
  leader?.catch(() => {})

  const info = await infoRequest
  const state = info && toStreamSummary(info)

  const get = async () => {
    const isSubjectEmpty =
      info && subject && isFromLeader(info) && countMessagesOfFilter(info) === 0
    // The leader's count confirms "not found", for which the `Getter` would need another request.
    if (isSubjectEmpty && state?.allowsDirect && (await directFindsNothing)) return undefined
    return new Getter({api, stream, state}).get(query, {direct, leader})
  }
  return {info, state, get}
}

/** Only streams in a cluster need the leader, and many users with a login may not ask it. */
const asksLeaderEarly = ({connection, permissions}: JetStreamApi): boolean =>
  Boolean(connection.info?.cluster) && !connection.info?.auth_required && !permissions.hasLogin

/** The information of any replica, with the number of messages on a subject. */
export const infoWithSubject = (api: JetStreamApi, stream: string, subject?: string) =>
  infoFromAnyReplica(api, stream, api.timeout, {subjects_filter: subject})
