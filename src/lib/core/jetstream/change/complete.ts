// Chooses the size and the replicas that the user left open, where the account needs other ones.

import {maxInteger, maxOfList, minInteger, minOfList} from '#core/base/integers.ts'
import {bytes, counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  DEFAULT_MAX_BYTES,
  findStorageKind,
  findStorageLimit,
  findTier,
  lacksTier,
  type Placed,
} from '../api/account-limits.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type AccountInfo, accountInfo, jetstreamVersion, listTiers} from '../api/requirements.ts'
import {listReachableStreams, type StreamConfig} from '../api/streams.ts'
import {formatTitle, type WantedStream} from './wanted.ts'

const MAX_REPLICAS = 5
const MIB = 1024 * 1024

export type Chosen = Pick<StreamConfig, 'max_bytes' | 'num_replicas'>

/**
 * Reads the account once. The storage that it gives to one stream is no longer free for later ones.
 */
export class AccountDefaults {
  private readonly api: JetStreamApi
  private reading: Promise<AccountInfo | undefined> | undefined
  private readonly planned: Placed[] = []
  /** The streams that will be passed later. One without a size limit needs room for `stored` bytes. */
  readonly upcoming = new Map<string, {config: Placed; stored?: number}>()

  constructor(api: JetStreamApi) {
    this.api = api
  }

  /** Undefined if the user may not see it. */
  readAccount(): Promise<AccountInfo | undefined> {
    this.reading ??= this.api.ifPermitted(accountInfo)
    return this.reading
  }

  /** The configuration with the values of `choose`, which a note names. */
  async complete(wanted: WantedStream, stored?: number): Promise<StreamConfig> {
    const chosen = await this.choose(wanted, stored)
    reportChosen(wanted, chosen, this.api.reporter)
    return {...wanted.config, ...chosen}
  }

  /**
   * The open fields that need another value.
   *
   * @param stored the bytes that the size must hold
   */
  async choose({config, open = []}: WantedStream, stored = 0): Promise<Chosen> {
    this.upcoming.delete(config.name)
    const isOpen = open.includes('max_bytes') || open.includes('num_replicas')
    const account = isOpen ? await this.readAccount() : undefined
    const chosen: Chosen = {}
    if (account && open.includes('num_replicas') && lacksTier(account, config)) {
      // Of the account's tiers, take the largest that does not exceed the wanted replicas, or else
      // the smallest.
      const counts = listTiers(account).map(([name]) => Number(name.slice(1)))
      const fewer = counts.filter((count) => count < Number(config.num_replicas))
      chosen.num_replicas = fewer.length > 0 ? maxOfList(fewer) : minOfList(counts)
    }
    if (account && open.includes('max_bytes')) {
      const size = await this.chooseSize(account, {...config, ...chosen}, stored)
      if (size !== undefined && size !== config.max_bytes) chosen.max_bytes = size
    }

    this.planned.push({...config, ...chosen})
    return chosen
  }

  /** The usual size, but at most half of the free storage. Upcoming streams get equal shares. */
  private async chooseSize(account: AccountInfo, config: Placed, stored: number) {
    const {limits} = findTier(account, config)
    const preferred = config.max_bytes ?? 0
    if (preferred <= 0 && !limits?.max_bytes_required) return undefined

    const wanted = preferred > 0 ? preferred : Math.max(DEFAULT_MAX_BYTES, 2 * stored)
    const perStream = limits?.[`${findStorageKind(config)}_max_stream_bytes`] ?? 0
    const allowed = perStream > 0 ? minInteger(wanted, perStream) : wanted
    const competes = ({config: other}: {config: Placed}) =>
      !(Number(other.max_bytes) > 0) &&
      findTier(account, other) === findTier(account, config) &&
      findStorageKind(other) === findStorageKind(config)
    const shares = [...this.upcoming.values()].filter(competes).length + 2
    const free = await this.readFree(account, config, stored + shares * Number(allowed))
    const share = (free - stored) / shares
    const size = stored + (share > MIB ? Math.floor(share / MIB) * MIB : Math.ceil(share))
    // Servers read 0 as no limit.
    return maxInteger(size > 0 && size < allowed ? size : allowed, stored)
  }

  /**
   * @param enough the caller needs no more bytes than this. If they are certainly free, the streams
   *   are not listed, and the result is only a lower bound.
   */
  private async readFree(account: AccountInfo, config: Placed, enough: number): Promise<number> {
    const {api, planned} = this
    if (lacksTier(account, config) || findStorageLimit(account, config) === Infinity) {
      return Infinity
    }

    const {findReservable} = await import('../api/reservation.ts')
    const version = await jetstreamVersion(api)
    const upcoming = [...this.upcoming.values()].map(({config, stored = 0}) => ({
      ...config,
      max_bytes: maxInteger(config.max_bytes ?? 0, stored),
    }))
    const findBeside = (streams: Placed[]) =>
      findReservable(account, version, config, [...streams, ...planned, ...upcoming], 'strict')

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
    const isSingle =
      !api.isForeign && api.connection.info?.jetstream && !api.connection.info.cluster
    const [lowest, highest] = [estimate(isSingle ? 1 : MAX_REPLICAS), estimate(1)]
    if (reserved !== undefined && (lowest === highest || lowest >= enough)) return lowest

    const listing = await api.optional((api) => listReachableStreams(api))
    return listing ? findBeside(listing.items.map((info) => info.config)) : highest
  }
}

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
  const open = wanted.open?.filter((field) => {
    const usual = config[field] ?? (field === 'num_replicas' ? 1 : -1)
    return existing[field] !== usual
  })
  const chosen = await new AccountDefaults(api).choose({config, open})
  if (chosen.max_bytes && Number(existing.max_bytes) > 0) config.max_bytes = existing.max_bytes
  if (chosen.num_replicas) config.num_replicas = existing.num_replicas
  return config
}
