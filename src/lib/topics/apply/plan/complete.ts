import {type Integer, minInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {DEFAULT_MAX_BYTES} from '#core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamConfig, StreamInfo} from '#core/jetstream/api/streams.ts'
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
    if (!given) continue
    const before = existing.get(name)?.config
    const open = listOpenFields(given, before)
    if (before && open.length === 0) continue

    const config = {...before, ...given, name}
    const chosen = await defaults.choose({config, open})
    if (!before) reportChosen({config}, chosen, reporter)
    if (before && chosen.max_bytes) chosen.max_bytes = toStableSize(chosen.max_bytes, given, before)
    completed.set(name, {...stream, config: {...given, ...chosen}})
  }
  return completed
}

/**
 * The fields whose values may be chosen: those that are reset with null, those of a new stream that
 * are missing or 0, and a size of -1 that the stream does not have already.
 */
function listOpenFields(given: Json, before: StreamConfig | undefined): OpenField[] {
  return (['max_bytes', 'num_replicas'] as const).filter((field) => {
    if (given[field] === null || (!before && !given[field])) return true
    // A size of -1 counts as not given, because `--output` and `info --json` write it for every
    // stream without a limit.
    return field === 'max_bytes' && given.max_bytes === -1 && before?.max_bytes !== -1
  })
}

/**
 * The size for an existing stream. A chosen size below the default can be a share of the free
 * storage, which would differ in each run, so that `apply` would always find a change. A stream
 * with a size then keeps it, up to the default. If the file has -1, the stream keeps its size,
 * whatever was chosen.
 */
function toStableSize(chosenSize: Integer, given: Json, before: StreamConfig): Integer {
  const presentSize = before.max_bytes ?? 0
  if (presentSize <= 0) return chosenSize
  if (given.max_bytes === -1) return presentSize
  return chosenSize < DEFAULT_MAX_BYTES ? minInteger(presentSize, DEFAULT_MAX_BYTES) : chosenSize
}
