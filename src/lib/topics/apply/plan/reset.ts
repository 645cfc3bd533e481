// With --set, each stream and consumer of the set has a record of the fields that the files have
// set. A recorded field that is no longer in the files is reset, as if they had null for it.

import type {Json} from '#core/base/json.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {isZero} from '#core/jetstream/config/fields.ts'
import {APPLY_FIELDS_KEY, APPLY_SET_KEY, getMetadata} from '#core/jetstream/config/set-marks.ts'
import {needsDefaultWindow} from '#core/jetstream/config/stream-fields.ts'
import {configure} from '../config/configure.ts'
import {type Asset, getAssetFields} from '../config/defaults.ts'
import type {Wanted, WantedEntry, WantedStream} from '../read/read.ts'
import {compareAsset, toTopField} from './compare.ts'
import type {Existing} from './existing.ts'
import {isRiskyReset} from './reset-risks.ts'

const NAME_FIELDS = ['name', 'durable_name']

type Options = {set: string; prune?: boolean; version: string}

/** Adds the resets to the fields of the files, and the new record to each entry of the set. */
export function addResets(wanted: Wanted, existing: Existing, options: Options): Wanted {
  const complete = <Entry extends WantedEntry>(asset: Asset, entry: Entry): Entry => ({
    ...entry,
    ...planResets(asset, entry, existing.findConfig(asset), options),
  })

  return new Map(
    [...wanted].map(([stream, entry]): [string, WantedStream] => {
      const consumers = [...entry.consumers].map(
        ([consumer, inner]) => [consumer, complete({stream, consumer}, inner)] as const,
      )
      const {config} = entry
      const own = config ? complete({stream}, {...entry, config}) : entry
      return [stream, {...own, consumers: new Map(consumers)}]
    }),
  )
}

function planResets(
  asset: Asset,
  {config: given, preventUpdate, hasOnlyAdditions, hasPastPause}: WantedEntry,
  before: Json | undefined,
  {set, prune, version}: Options,
): Partial<WantedEntry> {
  const metadata = getMetadata(before)
  if (preventUpdate || (before && metadata[APPLY_SET_KEY] !== set)) return {}

  // A pause in the files that has ended must not end one that an operator has begun since.
  const isInFiles = (field: string) => field in given || (field === 'pause_until' && hasPastPause)
  const recorded = metadata[APPLY_FIELDS_KEY]?.split(',') ?? []
  const removed = recorded.filter((field) => !isInFiles(field))

  const mayReset = before && (prune || !hasOnlyAdditions)
  const {resets, riskyResets} = chooseResets(asset, mayReset ? removed : [], given, before, version)

  const written = Object.keys(given).filter(
    (field) => given[field] !== null && !NAME_FIELDS.includes(field),
  )
  const kept = removed.filter((field) => !(field in resets))
  return {config: {...resets, ...given}, record: [...written, ...kept].sort(), riskyResets}
}

/** The new values of those removed fields that the server can change. */
function chooseResets(
  asset: Asset,
  removed: string[],
  given: Json,
  before: Json | undefined,
  version: string,
) {
  const findEffect = (changes: Json) => {
    const withoutReset = configure(asset, before, given)
    const withReset = configure(asset, before, {...given, ...changes})
    return compareAsset(asset, withoutReset, withReset, version)
  }

  const resets: Json = {}
  const changing: string[] = []
  for (const field of removed) {
    // A newer version of this program may have recorded the field.
    if (!Object.hasOwn(getAssetFields(asset), field)) continue
    // Older servers refuse this for a stream with consumers.
    if (field === 'consumer_limits' && !serverHas(version, 'mayIgnoreUnsetConsumerLimits')) continue

    const value = chooseResetValue(asset, field, given, version)
    const effect = findEffect({[field]: value})
    if (effect?.action === 'recreate') continue

    resets[field] = value
    const isChanged = effect?.differences.some((one) => toTopField(one) === field)
    // Subjects in the other files also remove a mirror, which cannot be undone.
    if (field === 'mirror' || isChanged) changing.push(field)
  }

  // Some fields change only together: `subject_delete_marker_ttl` keeps `allow_msg_ttl` on.
  const fixed = Object.keys(resets).length > 1 ? findEffect(resets)?.fixed : []
  for (const field of fixed ?? []) delete resets[field]

  if (changing.length === 0) return {resets, riskyResets: []}
  const after = configure(asset, before, {...given, ...resets})
  return {resets, riskyResets: changing.filter((field) => isRiskyReset(asset, field, after))}
}

/** Null would give a duplicate window to a stream with sources that gets none if it is new. */
function chooseResetValue(asset: Asset, field: string, given: Json, version: string): 0 | null {
  const hasNoWindow =
    !isZero(given.sources) &&
    !needsDefaultWindow({...given, name: asset.stream}) &&
    serverHas(version, 'sourcesWithoutDuplicateWindow')
  return field === 'duplicate_window' && hasNoWindow ? 0 : null
}

/** @param record undefined if the configuration is to keep the record that it has */
export function withRecord(config: Json, record: string[] | undefined): Json {
  if (!record) return config
  const {[APPLY_FIELDS_KEY]: _, ...metadata} = getMetadata(config)
  if (record.length > 0) metadata[APPLY_FIELDS_KEY] = record.join(',')
  return {...config, metadata}
}
