import {minInteger} from '#core/base/integers.ts'
import {DEFAULT_MAX_BYTES} from '#core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {AccountDefaults, reportChosen} from '#core/jetstream/change/complete.ts'
import type {OpenField} from '#core/jetstream/change/wanted.ts'
import type {Reporter} from '#core/output/reporter.ts'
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
  reporter: Reporter,
): Promise<Wanted> {
  const defaults = new AccountDefaults(api)
  for (const [name, {config}] of wanted) {
    if (config && !existing.has(name)) defaults.upcoming.set(name, {config: {...config, name}})
  }

  const completed = new Map(wanted)
  for (const [name, stream] of wanted) {
    const {config: given} = stream
    const before = existing.get(name)?.config
    const isOpen = (field: OpenField) => given?.[field] === null || (!given?.[field] && !before)
    // A size of -1 counts as not given, because `--output` and `info --json` write it for every
    // stream without a limit.
    const isUnlimited = given?.max_bytes === -1 && before?.max_bytes !== -1
    const open = (['max_bytes', 'num_replicas'] as const).filter(
      (field) => isOpen(field) || (field === 'max_bytes' && isUnlimited),
    )
    if (!given || (before && open.length === 0)) continue

    const config = {...before, ...given, name}
    const chosen = await defaults.choose({config, open})
    if (!before) reportChosen({config}, chosen, reporter)
    // Keep the present size. A share of the free storage would differ in each run, so that `apply`
    // would always find a change.
    const own = before?.max_bytes ?? 0
    if (own > 0 && chosen.max_bytes && (isUnlimited || chosen.max_bytes < DEFAULT_MAX_BYTES)) {
      chosen.max_bytes = isUnlimited ? own : minInteger(own, DEFAULT_MAX_BYTES)
    }
    completed.set(name, {...stream, config: {...given, ...chosen}})
  }
  return completed
}
