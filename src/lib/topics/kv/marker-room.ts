// A marker needs room in its bucket. If that is full, it refuses the marker, or with the policy
// "discard old" it deletes its oldest entries, which can be those of other keys.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {type LeaderInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {discardsOld} from '#core/jetstream/loss/limits.ts'
import {HEADER_LENGTH_BYTES, storedSize} from '#core/jetstream/loss/publication.ts'

/** The bytes of the headers of a marker, which has no body. */
export const MARKER_BYTES = {DELETE: 31, PURGE: 51}

/** What the listed entries of a key occupy in the stream, at least. */
export type Usage = {bytes: number; messages: number}

/** The keys that match a pattern, and the marker that each of them gets. */
export type Removal = {
  bucket: Bucket
  pattern: string
  operation: keyof typeof MARKER_BYTES
  keys: Map<string, Usage>
}

/**
 * The most that the bucket holds while it gets the markers, and the size of the largest one. The
 * server applies its limits after each marker. Without a history, the replaced value is gone by
 * then. With one, a delete marker frees nothing, and a purge marker frees its key only afterwards.
 */
function findPeak({bucket, operation, keys}: Removal, {config, state}: LeaderInfo) {
  const size = MARKER_BYTES[operation] + (config.storage === 'memory' ? 0 : HEADER_LENGTH_BYTES)
  const hasHistory = config.max_msgs_per_subject !== 1
  const held = {bytes: Number(state.bytes), messages: Number(state.messages)}
  const peak = {bytes: 0, messages: 0, markerBytes: 0}
  const free = ({bytes, messages}: Usage) => {
    held.bytes -= bytes
    held.messages -= messages
  }

  for (const [key, usage] of keys) {
    const markerBytes = storedSize(config, bucket.subject(key), size)
    held.bytes += markerBytes
    held.messages++
    if (!hasHistory) free(usage)
    peak.bytes = Math.max(peak.bytes, held.bytes)
    peak.messages = Math.max(peak.messages, held.messages)
    peak.markerBytes = Math.max(peak.markerBytes, markerBytes)
    if (hasHistory && operation === 'PURGE') free(usage)
  }
  return peak
}

/** The hint for a full bucket. Undefined if the markers fit. */
export function suggestRoom(removal: Removal, info: LeaderInfo): string | undefined {
  const {name, stream} = removal.bucket
  const peak = findPeak(removal, info)
  const exceeds = (needed: number, limit: unknown) => Number(limit) > 0 && needed > Number(limit)
  // With "discard new", the server wants room for a marker before it removes the replaced value.
  const bytes = peak.bytes + (info.config.discard === 'new' ? peak.markerBytes : 0)
  const edits = [
    exceeds(bytes, info.config.max_bytes) &&
      shellLine`nats kv edit ${name} --max-bucket-size ${bytes}`,
    exceeds(peak.messages, info.config.max_msgs) &&
      shellLine`nats stream edit ${stream} --max-msgs ${peak.messages}`,
  ].filter(Boolean)
  if (edits.length === 0) return undefined

  return `raise its limit first with \`${edits.join(' && ')}\`. Or ${suggestNoMarkers(removal)}`
}

export function suggestNoMarkers({bucket, pattern}: Pick<Removal, 'bucket' | 'pattern'>): string {
  const purge = shellLine`nats stream purge ${bucket.stream} --subject ${bucket.subject(pattern)}`
  return `remove the keys and their history without markers, so that watchers and mirrors are not notified: ${purge}`
}

/** @throws CliError (8) if the bucket could discard other keys to make room for the markers */
export async function refuseIfMarkersEvict(removal: Removal): Promise<void> {
  const {api, name, stream, info: settings} = removal.bucket
  if (!settings || removal.pattern === '>' || removal.keys.size === 0) return
  const {max_bytes: maxBytes = 0, max_msgs: maxMessages = 0} = settings.config
  if ((maxBytes <= 0 && maxMessages <= 0) || !(await discardsOld(api, settings.config))) return

  // The bucket may have grown while its keys were listed.
  const info = await streamInfo(api, stream)
  const hasOtherKeys = (info.state.num_subjects ?? Infinity) > removal.keys.size
  // Server 2.9 discards old entries whatever the policy says.
  const discarding = {...info, config: {...info.config, discard: 'old' as const}}
  const hint = hasOtherKeys && suggestRoom(removal, discarding)
  if (!hint) return
  throw new CliError(
    `bucket ${name} is nearly full, and could discard other keys to make room for the markers`,
    {exitCode: ExitCode.Conflict, hint},
  )
}
