import {ifPermitted, type JetStreamApi} from '../../jetstream/api.ts'
import {DEFAULT_MAX_BYTES} from '../../jetstream/make-stream.ts'
import {accountInfo} from '../../jetstream/requirements.ts'
import type {StreamInfo} from '../../jetstream/streams.ts'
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
): Promise<Wanted> {
  const open = [...wanted].filter(
    ([name, {config}]) =>
      config &&
      (config.max_bytes === null || (config.max_bytes === undefined && !existing.has(name))),
  )

  const account = open.length > 0 ? await ifPermitted(accountInfo(api)) : undefined
  if (!account) return wanted

  const limited = new Map(wanted)
  for (const [name, stream] of open) {
    const replicas = stream.config?.num_replicas || existing.get(name)?.config.num_replicas || 1
    const {limits} = account.tiers?.[`R${replicas}`] ?? account
    if (limits?.max_bytes_required) {
      limited.set(name, {...stream, config: {...stream.config, max_bytes: DEFAULT_MAX_BYTES}})
    }
  }

  return limited
}
