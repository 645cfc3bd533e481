import {type Integer, least} from '../../../core/base/integers.ts'
import {findTier} from '../../../core/jetstream/api/account-limits.ts'
import {ifOnline, type JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {accountInfo} from '../../../core/jetstream/api/requirements.ts'
import {streamInfo} from '../../../core/jetstream/api/streams.ts'
import {DEFAULT_MAX_PENDING} from '../../../core/jetstream/config/consumer-fields.ts'

/** Where a consumer will be. A draft has no place. */
export type Place = {api: JetStreamApi; stream: string}

/**
 * The max ack pending that a consumer gets without a flag: the limit of its stream, or else the
 * default, as far as the account allows. A lower limit of the server is not visible to its users.
 */
export async function proposeMaxPending(place: Place | undefined): Promise<Integer> {
  if (!place) return DEFAULT_MAX_PENDING

  const info = await place.api.ifPermitted((api) => ifOnline(streamInfo(api, place.stream)))
  const ofStream = info?.config.consumer_limits?.max_ack_pending
  if (ofStream) return ofStream

  const account = await place.api.optional(accountInfo)
  const ofAccount = (account && findTier(account, info?.config ?? {}).limits?.max_ack_pending) ?? 0
  return ofAccount > 0 ? least(ofAccount, DEFAULT_MAX_PENDING) : DEFAULT_MAX_PENDING
}
