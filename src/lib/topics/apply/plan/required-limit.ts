import {greatest, least} from '../../../core/base/integers.ts'
import {findTier} from '../../../core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {accountInfo} from '../../../core/jetstream/api/requirements.ts'
import type {StreamInfo} from '../../../core/jetstream/api/streams.ts'
import {chooseMaxBytes, DEFAULT_MAX_BYTES} from '../../../core/jetstream/change/default-size.ts'
import type {Wanted} from '../read/read.ts'

/**
 * Adds the size limit of `stream add --defaults` if the account requires one: to new streams
 * without `max_bytes`, and where it is null.
 *
 * @param existing the streams on the server
 */
export async function withRequiredLimits(
  api: JetStreamApi,
  wanted: Wanted,
  existing: Map<string, StreamInfo>,
  warn: (text: string) => void,
): Promise<Wanted> {
  const open = [...wanted].filter(
    ([name, {config}]) =>
      config &&
      (config.max_bytes === null || (config.max_bytes === undefined && !existing.has(name))),
  )

  const account = open.length > 0 ? await api.ifPermitted(accountInfo) : undefined
  if (!account) return wanted

  const limited = new Map(wanted)
  for (const [name, stream] of open) {
    const replicas = stream.config?.num_replicas || existing.get(name)?.config.num_replicas || 1
    const placed = {
      storage: stream.config?.storage as string | undefined,
      num_replicas: Number(replicas),
    }
    if (!findTier(account, placed).limits?.max_bytes_required) continue

    // What the stream has reserved must not lower its own limit at the next run.
    const own = existing.get(name)?.config.max_bytes ?? 0
    const {size, warning} = await chooseMaxBytes(
      api,
      account,
      {...placed, name},
      {setting: 'max_bytes'},
    )
    const fitting = greatest(size, least(own, DEFAULT_MAX_BYTES))
    if (warning && own <= 0) warn(warning)
    limited.set(name, {...stream, config: {...stream.config, max_bytes: fitting}})
  }

  return limited
}
