import {type Integer, least, minus} from '../base/integers.ts'
import {bytes} from '../output/human.ts'
import type {AccountInfo} from './requirements.ts'
import type {StreamConfig} from './streams.ts'

/** The size limit of a stream if the account requires one, and the user gives none. */
export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024

type Placed = Partial<Pick<StreamConfig, 'name' | 'storage' | 'num_replicas'>>

export const findTier = (account: AccountInfo, {num_replicas: replicas}: Placed) =>
  account.tiers?.[`R${replicas || 1}`] ?? account

/** The largest `max_bytes` that the account allows for a new stream; Infinity without a limit. */
function findLargestSize(account: AccountInfo, config: Placed): Integer {
  const tier = findTier(account, config)
  const kind = config.storage === 'memory' ? 'memory' : 'storage'
  const perStream = tier.limits?.[`${kind}_max_stream_bytes`] ?? 0
  const total = tier.limits?.[`max_${kind}`] ?? 0

  // Without tiers, each replica counts.
  const replicas = tier === account ? config.num_replicas || 1 : 1
  const free = Math.floor(Number(minus(total, tier[`reserved_${kind}`] ?? 0)) / replicas)
  return least(perStream > 0 ? perStream : Infinity, total > 0 && free > 0 ? free : Infinity)
}

/** A default for `max_bytes`, lowered to what the account allows. */
export const fitMaxBytes = (account: AccountInfo, config: Placed, wanted: Integer): Integer =>
  least(wanted, findLargestSize(account, config))

const sizeFlag = ({name = ''}: Placed) =>
  /^(KV|OBJ)_/.test(name) ? '--max-bucket-size' : '--max-bytes'

function suggestSize(account: AccountInfo | undefined, config: Placed): string {
  const largest = account ? findLargestSize(account, config) : Infinity
  const limit = largest === Infinity ? '' : `, at most ${bytes(largest)}`
  return `set ${sizeFlag(config)}${limit}; \`nats account info\` shows the limits of the account`
}

type Hint = (account: AccountInfo | undefined, config: Placed) => string

/** The flag to change if a request exceeds a limit of the account or server, by the error code. */
export const LIMIT_HINTS = new Map<number, Hint>([
  [10028, suggestSize],
  [10047, suggestSize],
  [10113, suggestSize],
  [10122, suggestSize],
  [10027, () => 'delete a stream or bucket; `nats account info` shows the limits of the account'],
  [10120, () => 'the account has no limits for this number of --replicas: see `nats account info`'],
  [10121, () => 'lower --max-pending to that limit'],
  [10125, () => 'lower --max-pull-batch to that limit'],
  [10153, () => 'lower --inactive-threshold to that limit'],
])
