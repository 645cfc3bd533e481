import {isObject, type Json} from '#core/base/json.ts'
import type {StreamConfig, StreamSource} from '#core/jetstream/api/streams.ts'
import {KV, OBJECT, toBucketName} from '#core/jetstream/bucket/kind.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {convertFields, type Fields, sameValue} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {MAX_HISTORY} from '#topics/kv/config.ts'
import type {Asset} from '../config/defaults.ts'
import {BUCKET_NAMES, PROTECTION, SECTIONS} from '../read/format.ts'
import {escapeVariables, withUnit, writeProtection} from '../read/values.ts'
import {findEssentialFields} from './essential.ts'
import {createProtectionFinder} from './export-replaced.ts'
import {readRendered, renderYaml} from './render-yaml.ts'
import type {StoredAsset} from './stored.ts'

/** The contents of a file: the sections with their streams. */
export type Exported = {streams?: Json[]; buckets?: Json[]; objects?: Json[]}

/** Describes streams with their consumers by the fields that differ from the defaults. */
export function toSections(
  found: StoredAsset[],
  findProtection = createProtectionFinder([]),
): Exported {
  const protection = (asset: Asset, config: Json) =>
    writeProtection(findProtection(asset, config), PROTECTION)
  const sections = {streams: [] as Json[], buckets: [] as Json[], objects: [] as Json[]}

  for (const {config, consumers} of found) {
    const {name: stream} = config
    const {section, name} = findFileSection(config)
    const bucket = section === 'streams' ? undefined : name
    const fields = {
      ...toFileFields(findEssentialFields({stream}, config), STREAM_FIELDS, bucket),
      ...protection({stream}, config),
    }

    const entries = consumers.map(({name, config: own}) => ({
      name,
      ...toFileFields(
        findEssentialFields({stream, consumer: name}, own, {stream: config}),
        CONSUMER_FIELDS,
      ),
      ...protection({stream, consumer: name}, own),
    }))
    sections[section].push({name, ...fields, ...(entries.length > 0 && {consumers: entries})})
  }

  return Object.fromEntries(Object.entries(sections).filter(([, items]) => items.length > 0))
}

const BUCKETS = [KV, OBJECT]

/**
 * The section of a file for a stream, and its name there. Streams that `kv add` could not create,
 * such as one that sources from an ordinary stream, are in the section for streams.
 */
export function findFileSection({
  name,
  mirror,
  sources,
  max_msgs_per_subject: history = 0,
}: StreamConfig): {
  section: keyof typeof SECTIONS
  name: string
} {
  // A stream counts as a bucket only if the name of that bucket has no special characters.
  const kind = BUCKETS.find((kind) => /^[\w-]+$/.test(toBucketName(kind, name) ?? ''))
  const origins = [...(mirror ? [mirror] : []), ...(sources ?? [])]
  const fitsKvAdd =
    history >= 1 &&
    history <= MAX_HISTORY &&
    origins.every((origin) => toBucketName(KV, origin.name))
  if (!kind || (kind === KV && !fitsKvAdd)) return {section: 'streams', name}
  return {section: kind === KV ? 'buckets' : 'objects', name: toBucketName(kind, name)!}
}

/**
 * Uses units and the shorter names of our format.
 *
 * @param bucket the name of the bucket, if `config` is that of its stream
 */
function toFileFields(config: Json, fields: Fields, bucket?: string): Json {
  const {allow_msg_ttl, subject_delete_marker_ttl: markerTtl, mirror, sources} = config
  const all = Object.entries({
    ...convertFields(config, fields, withUnit),
    ...(isObject(mirror) && {mirror: shortOrigin(mirror as StreamSource, bucket)}),
    ...(Array.isArray(sources) && {
      sources: sources.map((source) => shortOrigin(source, bucket, true)),
    }),
  })

  const names: {[field: string]: string} = {
    num_replicas: 'replicas',
    ...(bucket !== undefined && BUCKET_NAMES),
  }

  // Markers imply that values of a bucket can have a TTL.
  const isImplied = bucket !== undefined && allow_msg_ttl && markerTtl
  const kept = all.filter(([name]) => name !== 'allow_msg_ttl' || !isImplied)
  return Object.fromEntries(kept.map(([name, value]) => [names[name] ?? name, value]))
}

/**
 * Only the name of a mirror or source if nothing else is configured. For a bucket, that is the name
 * of the other bucket, and the subject transform between their keys is implied for a source.
 */
export function shortOrigin(
  origin: StreamSource,
  bucket: string | undefined,
  isSource = false,
): string | StreamSource {
  if (bucket === undefined) return sameValue(origin, {name: origin.name}) ? origin.name : origin
  const other = toBucketName(KV, origin.name)
  const transforms = isSource
    ? {subject_transforms: [{src: `$KV.${other}.>`, dest: `$KV.${bucket}.>`}]}
    : {}
  return other && sameValue(origin, {name: origin.name, ...transforms}) ? other : origin
}

/** Renders a file. */
export const toYaml = (content: Exported): string => renderYaml(content, {change: escapeVariables})

/**
 * Whether a file is as `toYaml` writes it, without comments, variables, anchors or another format.
 * Its values can differ.
 */
export function isExported(text: string): boolean {
  // An export never has the field `keys`, with which a file sets values in a bucket.
  if (/^ {2}[ -] keys:/m.test(text)) return false

  // This undoes `escapeVariables`.
  const content = readRendered(text, (value) => value.replaceAll('$${', () => '${'))
  return (
    isObject(content) &&
    Object.keys(content).every((key) => Object.hasOwn(SECTIONS, key)) &&
    toYaml(content) === text
  )
}
