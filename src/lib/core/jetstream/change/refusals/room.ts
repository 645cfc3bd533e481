import {bytes, counted} from '#core/output/human.ts'
import {
  type ConfigForLimits,
  findStorageKind,
  findStorageLimit,
  findTierOrAccount,
  findUnusedBytes,
  lacksTier,
  SEE_LIMITS,
} from '../../api/account-limits.ts'
import type {JetStreamApi} from '../../api/api.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {type AccountInfo, accountInfo, listTiers, type Usage} from '../../api/requirements.ts'
import {findReservable} from '../../api/reservation.ts'
import {listReachableStreams, type StreamConfig} from '../../api/streams.ts'
import {exceeds, toRefusal} from '../refusal.ts'

/** The bytes that a restore needs. */
export type RestoredSize = {
  /** What must be free of reservations, like a `max_bytes`. */
  reserved: number
  /** What is stored. */
  stored: number
}

export const NOTHING_RESTORED: RestoredSize = {reserved: 0, stored: 0}

/** A stream, and the bytes that it will store if it is restored. */
type CountedStream = {config: StreamConfig; restoredBytes: number}

/** Streams with the same storage and replicas. They reserve as much as one with their total size. */
type Total = ConfigForLimits & {max_bytes: number; count: number; restoredBytes: number}

/** Whether the streams of an account must be known to tell whether another one fits. */
const isLimited = (account: AccountInfo): boolean =>
  [account, ...listTiers(account).map(([, tier]) => tier)].some(
    ({limits}) =>
      Number(limits?.max_storage) >= 0 ||
      Number(limits?.max_memory) >= 0 ||
      Number(limits?.max_streams) > 0,
  )

/**
 * What the limits of an account leave for streams (`checkAllLimits` of the server). Storage is
 * checked twice: the size limits of all streams must fit, and so must the bytes that are stored.
 */
export class AccountRoom {
  private readonly account: AccountInfo
  private readonly version: string
  private readonly streams = new Map<string, CountedStream>()
  /** By storage and replicas. Adding up all streams for each one would take quadratic time. */
  private readonly totals = new Map<string, Total>()

  /** @param streams those of the account, if it `isLimited` */
  constructor(account: AccountInfo, version: string, streams: {config: StreamConfig}[]) {
    this.account = account
    this.version = version
    for (const {config} of streams) this.hold({config, restoredBytes: 0})
  }

  static async read(api: JetStreamApi, version: string): Promise<AccountRoom> {
    const account = await accountInfo(api)
    const streams = isLimited(account) ? (await listReachableStreams(api)).items : []
    return new AccountRoom(account, version, streams)
  }

  findLimits(config: StreamConfig): NonNullable<Usage['limits']> {
    return findTierOrAccount(this.account, config).limits ?? {}
  }

  release(name: string): void {
    const stream = this.streams.get(name)
    if (stream) this.addToTotal(stream, -1)
    this.streams.delete(name)
  }

  /**
   * Counts a new or changed stream for the following ones.
   *
   * @throws ApiError if it does not fit
   */
  take(config: StreamConfig, isNew: boolean, size = NOTHING_RESTORED): void {
    // The prompts of `stream add` pass the same new stream after each answer. Its earlier version
    // must not look like an existing stream to `findReservable`.
    const before = isNew ? undefined : this.streams.get(config.name)
    this.release(config.name)
    let held = before
    try {
      this.checkCount(config, isNew)
      this.checkSettings(config)
      // Servers count one byte for a new stream without a size limit, so a full account refuses it.
      const reserved = Math.max(size.reserved, isNew ? 1 : 0)
      this.checkBytes(config, before?.config, {...size, reserved})
      held = {config, restoredBytes: size.stored}
    } finally {
      if (held) this.hold(held)
    }
  }

  private hold(stream: CountedStream): void {
    this.streams.set(stream.config.name, stream)
    this.addToTotal(stream, 1)
  }

  private addToTotal({config, restoredBytes}: CountedStream, sign: 1 | -1): void {
    const {storage, num_replicas} = config
    const empty = {name: '', storage, num_replicas, max_bytes: 0, count: 0, restoredBytes: 0}
    const total = this.totals.getOrInsert(`${storage} ${num_replicas}`, empty)
    total.count += sign
    total.max_bytes += sign * Math.max(0, Number(config.max_bytes ?? 0))
    total.restoredBytes += sign * restoredBytes
  }

  private listTotalsOfTier(config: StreamConfig): Total[] {
    const tier = findTierOrAccount(this.account, config)
    return [...this.totals.values()].filter(
      (total) => findTierOrAccount(this.account, total) === tier,
    )
  }

  private checkCount(config: StreamConfig, isNew: boolean): void {
    if (lacksTier(this.account, config)) {
      throw toRefusal(ErrorCode.NoLimits, 'no JetStream default or applicable tiered limit present')
    }

    const otherCount = this.listTotalsOfTier(config).reduce((sum, {count}) => sum + count, 0)
    const {max_streams: maxStreams = 0} = this.findLimits(config)
    if (isNew && exceeds(otherCount + 1, maxStreams)) {
      const hint = `the account allows ${counted(maxStreams, 'stream')}: delete a stream or bucket`
      throw toRefusal(ErrorCode.MaximumStreamsLimit, 'maximum number of streams reached', hint)
    }
  }

  private checkSettings(config: StreamConfig): void {
    const limits = this.findLimits(config)
    if (limits.max_bytes_required && Number(config.max_bytes ?? 0) <= 0) {
      throw toRefusal(
        ErrorCode.StreamMaxBytesRequired,
        'account requires a stream config to have max bytes set',
      )
    }
    if (exceeds(config.max_bytes, limits[`${findStorageKind(config)}_max_stream_bytes`])) {
      throw toRefusal(
        ErrorCode.StreamMaxStreamBytesExceeded,
        'stream max bytes exceeds account limit max stream bytes',
      )
    }
    if (exceeds(config.max_consumers, limits.max_consumers)) {
      throw toRefusal(ErrorCode.MaximumConsumersLimit, 'maximum consumers limit reached')
    }
  }

  private checkBytes(config: StreamConfig, before: StreamConfig | undefined, size: RestoredSize) {
    const kind = findStorageKind(config)
    const others = this.listTotalsOfTier(config).filter((total) => findStorageKind(total) === kind)
    const limit = findStorageLimit(this.account, config)
    const each = exceeds(config.num_replicas, 1) ? ' for each replica' : ''
    const refuse = (needed: number, free: number, scope = '') =>
      toRefusal(
        kind === 'memory' ? ErrorCode.MemoryResourcesExceeded : ErrorCode.StorageResourcesExceeded,
        `insufficient ${kind} resources available`,
        limit === 0
          ? `the account allows no ${config.storage ?? 'file'} storage: choose another one`
          : `it needs ${bytes(needed)}, and ${bytes(Math.max(free, 0))} of ${bytes(limit)} are free${scope}; ${SEE_LIMITS}`,
      )

    // The size limit must fit beside those of the other streams.
    const needed = Math.max(Number(config.max_bytes ?? 0), size.reserved)
    const streams = before ? [...others, before] : others
    const reservable = findReservable(this.account, this.version, config, streams)
    if (needed > reservable) throw refuse(needed, reservable, each)
    if (size.stored === 0) return

    // The restored messages must fit beside the stored ones, and those of earlier restores.
    const restored = others.reduce((sum, {restoredBytes}) => sum + restoredBytes, 0)
    const unused = findUnusedBytes(this.account, config) - restored
    if (size.stored > unused) throw refuse(size.stored, unused)
  }
}
