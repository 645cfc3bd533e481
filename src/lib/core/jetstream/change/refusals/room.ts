import {bytes, counted} from '#core/output/human.ts'
import {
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
  private readonly streams: Map<string, StreamConfig>
  /** The bytes that each stream passed to `take` will store; 0 unless it is restored. */
  private readonly restoredBytes = new Map<StreamConfig, number>()

  /** @param streams those of the account, if it `isLimited` */
  constructor(account: AccountInfo, version: string, streams: {config: StreamConfig}[]) {
    this.account = account
    this.version = version
    this.streams = new Map(streams.map(({config}) => [config.name, config]))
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
    this.streams.delete(name)
  }

  /**
   * Counts a new or changed stream for the following ones.
   *
   * @throws ApiError if it does not fit
   */
  take(config: StreamConfig, isNew: boolean, size = NOTHING_RESTORED): void {
    const tier = findTierOrAccount(this.account, config)
    if (lacksTier(this.account, config)) {
      throw toRefusal(ErrorCode.NoLimits, 'no JetStream default or applicable tiered limit present')
    }

    const others = [...this.streams.values()].filter(
      (other) => other.name !== config.name && findTierOrAccount(this.account, other) === tier,
    )
    const {max_streams: maxStreams = 0} = this.findLimits(config)
    if (isNew && exceeds(others.length + 1, maxStreams)) {
      const hint = `the account allows ${counted(maxStreams, 'stream')}: delete a stream or bucket`
      throw toRefusal(ErrorCode.MaximumStreamsLimit, 'maximum number of streams reached', hint)
    }

    // The prompts of `stream add` pass the same new stream after each answer. Its earlier version
    // must not look like an existing stream to `findReservable`.
    if (isNew) this.release(config.name)
    this.checkSettings(config)
    const kind = findStorageKind(config)
    const alike = others.filter((other) => findStorageKind(other) === kind)
    // Servers count one byte for a new stream without a size limit, so a full account refuses it.
    this.checkBytes(config, alike, {...size, reserved: Math.max(size.reserved, isNew ? 1 : 0)})
    this.streams.set(config.name, config)
    this.restoredBytes.set(config, size.stored)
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

  /** @param others the streams of the same tier and storage */
  private checkBytes(config: StreamConfig, others: StreamConfig[], size: RestoredSize): void {
    const kind = findStorageKind(config)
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
    const reservable = findReservable(this.account, this.version, config, [
      ...this.streams.values(),
    ])
    if (needed > reservable) throw refuse(needed, reservable, each)
    if (size.stored === 0) return

    // The restored messages must fit beside the stored ones, and those of earlier restores.
    const restored = others.reduce((sum, one) => sum + (this.restoredBytes.get(one) ?? 0), 0)
    const unused = findUnusedBytes(this.account, config) - restored
    if (size.stored > unused) throw refuse(size.stored, unused)
  }
}
