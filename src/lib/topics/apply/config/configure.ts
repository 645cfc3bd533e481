import type {UsageError} from '#core/base/errors.ts'
import {type Integer, isInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {checkBucket, KV} from '#core/jetstream/bucket/kind.ts'
import {changeConsumer} from '#core/jetstream/config/consumer-fields.ts'
import {changeFields} from '#core/jetstream/config/exclusions.ts'
import {type Fields, isZero, listDifferences} from '#core/jetstream/config/fields.ts'
import {serverMetadata} from '#core/jetstream/config/metadata.ts'
import {withoutUnknownFields} from '#core/jetstream/config/newer.ts'
import {APPLY_FIELDS_KEY, APPLY_SET_KEY, getMetadata} from '#core/jetstream/config/set-marks.ts'
import {
  changeStream,
  defaultDuplicateWindow,
  deriveStream,
  needsDefaultWindow,
} from '#core/jetstream/config/stream-fields.ts'
import {MAX_HISTORY} from '#topics/kv/config.ts'
import {type Asset, getAssetFields, newConfig} from './defaults.ts'

/**
 * Applies the fields of a file to the configuration on the server, as `stream edit`, `kv edit` and
 * `consumer edit` do. Null resets a field to its default.
 *
 * @param before undefined for a new asset, which gets the defaults of `stream add`, `kv add` or
 *   `consumer add`
 * @param stream the configuration of the stream of a consumer
 */
export function configure(
  asset: Asset,
  before: Json | undefined,
  given: Json,
  stream?: Json,
): Json {
  const {metadata, ...fields} = given
  const defaults = newConfig(asset, given)
  const changes = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, value ?? defaults[name]]),
  )

  const config = {
    ...(asset.consumer === undefined
      ? changedStream(before as StreamConfig | undefined, changes, defaults as StreamConfig)
      : changeConsumer(before, defaults, changes, stream)),
    name: asset.consumer ?? asset.stream,
  }

  if (metadata !== undefined) {
    const {[APPLY_SET_KEY]: owner, [APPLY_FIELDS_KEY]: record} = getMetadata(before)
    config.metadata = {
      ...serverMetadata(before ?? {}),
      ...(owner !== undefined && {[APPLY_SET_KEY]: owner}),
      ...(record !== undefined && {[APPLY_FIELDS_KEY]: record}),
      ...(metadata as object),
    }
  }

  return before ? keepEquivalentValues(before, config, getAssetFields(asset)) : config
}

function changedStream(
  before: StreamConfig | undefined,
  changes: Json,
  defaults: StreamConfig,
): StreamConfig {
  const config = changeStream(before ?? defaults, changes)
  const isDetached = before?.mirror && !config.mirror
  if (isDetached) config.subjects ??= defaults.subjects

  // With sources, servers since 2.14 detect no duplicates by default. A window that is in `changes`
  // but undefined was reset with null in the file.
  const hasSourcesButNoWindow = changes.duplicate_window === undefined && !isZero(config.sources)
  if (
    hasSourcesButNoWindow &&
    ('duplicate_window' in changes || needsDefaultWindow(config, before))
  ) {
    config.duplicate_window = defaultDuplicateWindow(config)
  }

  return deriveStream(config, before)
}

/**
 * Keeps the values on the server where the new ones mean the same, because servers compare some
 * values as text. That also keeps the fields of newer servers, which a file cannot have.
 */
function keepEquivalentValues(before: Json, config: Json, fields: Fields): Json {
  const withoutUnknown = (one: Json) => withoutUnknownFields(one, fields)
  const differingNames = listDifferences(
    withoutUnknown(before),
    withoutUnknown(config),
    fields,
  ).map(({field}) => field.split('.', 1)[0])
  const equivalent = Object.entries(before).filter(([name]) => !differingNames.includes(name))
  return {...config, ...Object.fromEntries(equivalent)}
}

/** Applies the fields of a later file to those of an earlier file. */
export const overrideFields = (before: Json = {}, changes: Json): Json =>
  changeFields(before, changes)

type Origin = Json & {name: string; subject_transforms?: unknown[]}

/**
 * Converts the fields that a file has for a bucket or object store to those of its stream. Mirrors
 * and sources have the names of buckets in the file. As with `kv add`, keys from a source are
 * stored under the name of this bucket (ADR-8).
 *
 * @param fault receives errors
 */
export function bucketFields(
  stream: string,
  config: Json,
  fault: (problem: string) => void,
  {isManifest = false} = {},
): Json {
  try {
    if (config.name) checkBucket(String(config.name))
    else fault('the name is missing')
  } catch (error) {
    fault((error as UsageError).detail)
  }

  if (!stream.startsWith(KV.prefix)) return config
  const {
    mirror,
    sources,
    max_msgs_per_subject: history,
  } = config as {
    mirror?: Origin | null
    sources?: Origin[] | null
    max_msgs_per_subject?: Integer | null
  }

  if (isInteger(history) && (history < 1 || history > MAX_HISTORY)) {
    fault(`history: must be from 1 to ${MAX_HISTORY} but is ${history}`)
  }

  // A name with the prefix is already that of a stream.
  const hasBucketName = ({name}: Origin) => !name.startsWith(KV.prefix)
  const toKeysSubject = (bucket: string) => `$KV.${bucket}.>`
  const withStreamName = (origin: Origin) =>
    hasBucketName(origin) ? {...origin, name: KV.prefix + origin.name} : origin

  const keyTransform = (source: Origin) =>
    hasBucketName(source) && {
      subject_transforms: [
        {src: toKeysSubject(source.name), dest: toKeysSubject(stream.slice(KV.prefix.length))},
      ],
    }

  // In a manifest for Kubernetes, a source with its own transforms names a stream.
  const toStreamSource = (source: Origin) =>
    isManifest && source.subject_transforms?.length
      ? source
      : {...keyTransform(source), ...withStreamName(source)}

  return {
    ...config,
    ...(mirror && {mirror: withStreamName(mirror)}),
    ...(sources && {sources: sources.map(toStreamSource)}),
  }
}
