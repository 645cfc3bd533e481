import {greatest, least} from '../../../core/base/integers.ts'
import {DEFAULT_MAX_BYTES} from '../../../core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import type {StreamInfo} from '../../../core/jetstream/api/streams.ts'
import {AccountDefaults, describeChosen} from '../../../core/jetstream/change/complete.ts'
import type {Wanted} from '../read/read.ts'

/**
 * Adds the size and the replicas that the account needs: to new streams without them, and where
 * they are null.
 *
 * @param existing the streams on the server
 */
export async function completeStreams(
  api: JetStreamApi,
  wanted: Wanted,
  existing: Map<string, StreamInfo>,
  warn: (text: string) => void,
): Promise<Wanted> {
  const defaults = new AccountDefaults(api)
  const completed = new Map(wanted)
  for (const [name, stream] of wanted) {
    const {config: given} = stream
    const before = existing.get(name)?.config
    const open = (['max_bytes', 'num_replicas'] as const).filter(
      (field) => given?.[field] === null || (given?.[field] === undefined && !before),
    )
    if (!given || (before && open.length === 0)) continue

    const config = {...before, ...given, name}
    const chosen = await defaults.choose({config, open})
    if (!before) describeChosen({config}, chosen).forEach(warn)
    // What the stream has reserved must not lower its own limit at the next run.
    chosen.max_bytes &&= greatest(
      chosen.max_bytes,
      least(before?.max_bytes ?? 0, DEFAULT_MAX_BYTES),
    )
    completed.set(name, {...stream, config: {...given, ...chosen}})
  }
  return completed
}
