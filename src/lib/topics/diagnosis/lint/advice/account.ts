import {formatBytes, parseBytes} from '#core/base/units.ts'
import {
  findStorageKind,
  findStorageLimit,
  findTierOrAccount,
  lacksTier,
} from '#core/jetstream/api/account-limits.ts'
import type {Situation} from '../checks/check.ts'

/**
 * Lowers a new size limit, in whole KiB, if the account does not allow it. The limit grows by at
 * most half of what is free, so that other streams still find room.
 *
 * @returns undefined if the lowered limit is not above the current limit and size of the stream
 */
function fitSize(wanted: number, {account, stream: {config, state}}: Situation) {
  const tier = findTierOrAccount(account, config)
  const kind = findStorageKind(config)
  const free = findStorageLimit(account, config) - Number(tier[`reserved_${kind}`] ?? 0)
  // The limit of a tier is for one replica. Without tiers, all replicas count against the limit.
  const copies = tier === account ? config.num_replicas || 1 : 1
  const perStream = Number(tier.limits?.[`${kind}_max_stream_bytes`])
  const current = Math.max(0, Number(config.max_bytes))
  const allowed = Math.min(current + free / copies / 2, perStream > 0 ? perStream : Infinity)
  if (wanted <= allowed) return wanted

  const size = Math.floor(allowed / 1024) * 1024
  return size > Math.max(current, Number(state.bytes)) ? size : undefined
}

/** Adapts the value of a flag to the account. Returns undefined if it allows none that helps. */
function fitValue(flag: string | undefined, value: string, situation: Situation) {
  if (flag === '--replicas') {
    // If the account has no tier for 3 replicas, 5 help as well. They are no substitute for 1.
    const counts = value === '1' ? [1] : [Number(value), 5]
    return counts.find((count) => !lacksTier(situation.account, {num_replicas: count}))?.toString()
  }
  if (flag !== '--max-bytes') return value

  const size = fitSize(Number(parseBytes(value)), situation)
  return size === undefined ? undefined : formatBytes(size)
}

/** Adapts the replicas and sizes in commands to the account; undefined if that is impossible. */
export function fitToAccount(commands: string[][], situation: Situation): string[][] | undefined {
  const fitted = commands.map((words) =>
    words[0] === 'stream' ? words.map((word, i) => fitValue(words[i - 1], word, situation)) : words,
  )
  return fitted.flat().includes(undefined) ? undefined : (fitted as string[][])
}
