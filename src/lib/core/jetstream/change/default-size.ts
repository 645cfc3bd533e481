// The size limit of a stream for which the user gives none.
import {type Integer, least} from '../../base/integers.ts'
import {bytes} from '../../output/human.ts'
import {
  findStorageKind,
  findStorageLimit,
  findTier,
  lacksTier,
  type Placed,
} from '../api/account-limits.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type AccountInfo, jetstreamVersion} from '../api/requirements.ts'
import {listReachableStreams} from '../api/streams.ts'

/** The size limit if the account requires one. */
export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024
const MAX_REPLICAS = 5

type Options = {
  wanted?: Integer
  /** With which the user chooses a size. */
  setting?: string
}

/**
 * A default for `max_bytes`, lowered to what the account allows. It comes with a warning if it
 * reserves more than half of what the account has left.
 */
export async function chooseMaxBytes(
  api: JetStreamApi,
  account: AccountInfo,
  config: Placed,
  {wanted = DEFAULT_MAX_BYTES, setting = sizeFlag(config)}: Options = {},
): Promise<{size: Integer; warning?: string}> {
  const {limits} = findTier(account, config)
  const perStream = limits?.[`${findStorageKind(config)}_max_stream_bytes`] ?? 0
  const allowed = perStream > 0 ? least(wanted, perStream) : wanted
  const free = await readReservable(api, account, config, 2 * Number(allowed))
  // Servers read 0 as no limit.
  if (free === 0 || allowed <= free / 2) return {size: allowed}

  const size = least(allowed, free)
  return {
    size,
    warning: `WARNING: Stream ${config.name} reserves ${bytes(size)} of the ${bytes(free)} that the account has left; to leave room for other streams and buckets, set ${setting}`,
  }
}

/** @param enough if that many bytes are certainly free, the result may be too low */
async function readReservable(
  api: JetStreamApi,
  account: AccountInfo,
  config: Placed,
  enough: number,
): Promise<number> {
  if (lacksTier(account, config) || findStorageLimit(account, config) === Infinity) return Infinity

  const {findReservable} = await import('../api/reservation.ts')
  const version = await jetstreamVersion(api)
  const findBeside = (streams: Placed[]) => findReservable(account, version, config, streams)

  // The account reports the sum of all size limits, but not how many replicas each of them has.
  const reserved = findTier(account, config)[`reserved_${findStorageKind(config)}`]
  const estimate = (replicas?: number) =>
    findBeside([
      {
        name: '*',
        storage: config.storage,
        max_bytes: reserved,
        num_replicas: account.tiers ? config.num_replicas : replicas,
      },
    ])
  const isSingle = !api.isForeign && api.connection.info?.jetstream && !api.connection.info.cluster
  const [lowest, highest] = [estimate(isSingle ? 1 : MAX_REPLICAS), estimate(1)]
  if (reserved !== undefined && (lowest === highest || lowest >= enough)) return lowest

  const listing = await api.optional((api) => listReachableStreams(api))
  return listing ? findBeside(listing.items.map((info) => info.config)) : highest
}

const sizeFlag = ({name = ''}: Placed): string =>
  /^(KV|OBJ)_/.test(name) ? '--max-bucket-size' : '--max-bytes'
