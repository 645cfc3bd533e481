// An account can require a size limit, or allow only some numbers of replicas: those of its tiers,
// which are named `R1`, `R3` and so on. This file chooses values that the account accepts, but only
// for the open fields, which are those that the user did not give. "Size" always means the limit
// `max_bytes`, which reserves storage in the account. An open size can already have a value that
// the program has proposed.

import {maxInteger, maxOfList, minInteger, minOfList} from '#core/base/integers.ts'
import {bytes, counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  type ConfigForLimits,
  DEFAULT_MAX_BYTES,
  findStorageKind,
  findStorageLimit,
  findTierOrAccount,
  lacksTier,
} from '../api/account-limits.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type AccountInfo, accountInfo, jetstreamVersion, listTiers} from '../api/requirements.ts'
import {listReachableStreams, type StreamConfig} from '../api/streams.ts'
import {formatTitle, type WantedStream} from './wanted.ts'

const MAX_REPLICAS = 5
const MIB = 1024 * 1024

export type Chosen = Pick<StreamConfig, 'max_bytes' | 'num_replicas'>

/**
 * Chooses values for one or several new streams, and reads the account only once. None of them is
 * on the server yet, so each choice leaves room for the `handled` and the `upcoming` streams.
 */
export class AccountDefaults {
  private readonly api: JetStreamApi
  private accountRequest: Promise<AccountInfo | undefined> | undefined
  /** The streams that `choose` has handled, with their chosen values. */
  private readonly handled: ConfigForLimits[] = []
  /**
   * The caller adds the streams that it will pass to `choose` later, by name, so that room is left
   * for them. One without a size limit needs room for `stored` bytes.
   */
  readonly upcoming = new Map<string, {config: ConfigForLimits; stored?: number}>()

  constructor(api: JetStreamApi) {
    this.api = api
  }

  /** Undefined if the user may not see it. */
  readAccount(): Promise<AccountInfo | undefined> {
    this.accountRequest ??= this.api.ifPermitted(accountInfo)
    return this.accountRequest
  }

  /** Calls `choose`, prints a note about the chosen values, and returns the whole configuration. */
  async complete(wanted: WantedStream, storedBytes?: number): Promise<StreamConfig> {
    const chosen = await this.choose(wanted, storedBytes)
    reportChosen(wanted, chosen, this.api.reporter)
    return {...wanted.config, ...chosen}
  }

  /**
   * Returns the open fields that need another value. From now on the stream counts as `handled`
   * instead of `upcoming`.
   *
   * @param storedBytes what the stream has from the start, as after a restore
   */
  async choose({config, open = []}: WantedStream, storedBytes = 0): Promise<Chosen> {
    this.upcoming.delete(config.name)
    const needsAccount = open.includes('max_bytes') || open.includes('num_replicas')
    const account = needsAccount ? await this.readAccount() : undefined
    const chosen: Chosen = {}
    if (account && open.includes('num_replicas') && lacksTier(account, config)) {
      // Of the account's tiers, take the largest that does not exceed the wanted replicas, or else
      // the smallest.
      const tierReplicas = listTiers(account).map(([name]) => Number(name.slice(1)))
      const fewer = tierReplicas.filter((count) => count < Number(config.num_replicas))
      chosen.num_replicas = fewer.length > 0 ? maxOfList(fewer) : minOfList(tierReplicas)
    }
    if (account && open.includes('max_bytes')) {
      const size = await this.chooseSize(account, {...config, ...chosen}, storedBytes)
      if (size !== undefined && size !== config.max_bytes) chosen.max_bytes = size
    }

    this.handled.push({...config, ...chosen})
    return chosen
  }

  /**
   * The proposed or default size, reduced if storage is short. The stream then gets `storedBytes`,
   * and one share of the remaining storage. An equal share is left for each upcoming stream without
   * a size, and one stays free. Returns undefined if the stream needs no size.
   */
  private async chooseSize(account: AccountInfo, config: ConfigForLimits, storedBytes: number) {
    const {limits} = findTierOrAccount(account, config)
    const proposedSize = config.max_bytes ?? 0
    if (proposedSize <= 0 && !limits?.max_bytes_required) return undefined

    const fullSize = proposedSize > 0 ? proposedSize : Math.max(DEFAULT_MAX_BYTES, 2 * storedBytes)
    const limitPerStream = limits?.[`${findStorageKind(config)}_max_stream_bytes`] ?? 0
    const allowedSize = limitPerStream > 0 ? minInteger(fullSize, limitPerStream) : fullSize
    // `readFreeBytes` already subtracts the upcoming streams that have a size limit.
    const needsShare = ({config: other}: {config: ConfigForLimits}) =>
      !(Number(other.max_bytes) > 0) &&
      findTierOrAccount(account, other) === findTierOrAccount(account, config) &&
      findStorageKind(other) === findStorageKind(config)
    // One more share is for this stream, and one stays free.
    const shareCount = [...this.upcoming.values()].filter(needsShare).length + 2
    const neededBytes = storedBytes + shareCount * Number(allowedSize)
    const freeBytes = await this.readFreeBytes(account, config, neededBytes)
    const fairSize = storedBytes + roundSize((freeBytes - storedBytes) / shareCount)
    // If nothing is free, the size is not reduced to 0, which servers would read as no limit.
    const isReduced = fairSize > 0 && fairSize < allowedSize
    return maxInteger(isReduced ? fairSize : allowedSize, storedBytes)
  }

  /**
   * The largest size limit with which all replicas of the stream fit into the account.
   *
   * @param neededBytes if these are certainly free, the streams of the account are not listed, and
   *   the result is only a lower bound
   */
  private async readFreeBytes(
    account: AccountInfo,
    config: ConfigForLimits,
    neededBytes: number,
  ): Promise<number> {
    const {api, handled} = this
    if (lacksTier(account, config) || findStorageLimit(account, config) === Infinity) {
      return Infinity
    }

    const {findReservable} = await import('../api/reservation.ts')
    const version = await jetstreamVersion(api)
    const upcoming = [...this.upcoming.values()].map(({config, stored = 0}) => ({
      ...config,
      max_bytes: maxInteger(config.max_bytes ?? 0, stored),
    }))
    const findFreeBeside = (streams: ConfigForLimits[]) =>
      findReservable(account, version, config, [...streams, ...handled, ...upcoming], 'strict')

    // The account reports the sum of all size limits, but not how many replicas each of them has.
    // So one imaginary stream `*` stands for all existing ones. In a tier, it has the replicas of
    // that tier. Without tiers, the most and the fewest replicas give two bounds.
    const reserved = findTierOrAccount(account, config)[`reserved_${findStorageKind(config)}`]
    const estimateFree = (replicas?: number) =>
      findFreeBeside([
        {
          name: '*',
          storage: config.storage,
          max_bytes: reserved,
          num_replicas: account.tiers ? config.num_replicas : replicas,
        },
      ])
    const isSingleServer =
      !api.isForeign && api.connection.info?.jetstream && !api.connection.info.cluster
    const [leastFree, mostFree] = [estimateFree(isSingleServer ? 1 : MAX_REPLICAS), estimateFree(1)]
    const isEstimateEnough = leastFree === mostFree || leastFree >= neededBytes
    if (reserved !== undefined && isEstimateEnough) return leastFree

    const listing = await api.optional((api) => listReachableStreams(api))
    return listing ? findFreeBeside(listing.items.map((info) => info.config)) : mostFree
  }
}

/** Rounds down to whole MiB, or a smaller size up to whole bytes. */
const roundSize = (size: number) => (size > MIB ? Math.floor(size / MIB) * MIB : Math.ceil(size))

/** Prints a note about each chosen value. */
export function reportChosen(wanted: WantedStream, chosen: Chosen, reporter: Reporter): void {
  const {max_bytes: size, num_replicas: replicas} = chosen
  const start = `Because of the limits of the account, ${formatTitle(wanted)} gets`
  const setting = wanted.bucket ? '--max-bucket-size' : 'max_bytes'
  if (replicas) reporter.inform(`${start} ${counted(replicas, 'replica')}`)
  if (size) reporter.inform(`${start} a size limit of ${bytes(size)} (${setting})`)
}

/** Where the account would make us choose a value, an existing stream keeps the one that it has. */
export async function keepSizeAndReplicas(
  api: JetStreamApi,
  wanted: WantedStream,
  existing: StreamConfig,
): Promise<StreamConfig> {
  const config = {...wanted.config}
  // A field that has the wanted value already needs no request for the account.
  const openAndDifferent = wanted.open?.filter((field) => {
    const serverDefault = field === 'num_replicas' ? 1 : -1
    return existing[field] !== (config[field] ?? serverDefault)
  })
  // Only whether a value is chosen matters here, not which one.
  const chosen = await new AccountDefaults(api).choose({config, open: openAndDifferent})
  if (chosen.max_bytes && Number(existing.max_bytes) > 0) config.max_bytes = existing.max_bytes
  if (chosen.num_replicas) config.num_replicas = existing.num_replicas
  return config
}
