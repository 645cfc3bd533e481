import {findSimilarWord} from '#core/base/flag-words.ts'
import type {Json} from '#core/base/json.ts'
import {joinWithAnd, quote, quoteForShell} from '#core/base/text.ts'
import type {YamlDocument, YamlEntry, YamlValue} from '#core/documents/yaml.ts'
import {KV, OBJECT} from '#core/jetstream/bucket/kind.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {bucketFields} from '../config/configure.ts'
import type {Declaration, DeclarationKind} from './declaration.ts'
import {type KeySource, readKeys} from './keys.ts'
import {isResource, readResource} from './kubernetes.ts'
import {
  createDialect,
  type FileSource,
  readConfigFields,
  readProtection,
  readTextValue,
} from './values.ts'

/** Our format has the names of `stream info --json`, and shorter names for common fields. */
const dialect = createDialect((fields) => {
  const names = Object.fromEntries(Object.keys(fields).map((name) => [name, name]))
  return fields.num_replicas ? {...names, replicas: 'num_replicas'} : names
})
/** Names of the fields of buckets, as the flags of `kv add`. */
export const BUCKET_NAMES: {[field: string]: string} = {
  max_msgs_per_subject: 'history',
  max_age: 'ttl',
  max_msg_size: 'max_value_size',
  subject_delete_marker_ttl: 'marker_ttl',
}
const bucketDialect = createDialect((fields) => {
  const names = Object.fromEntries(dialect(fields))
  if (fields !== STREAM_FIELDS) return names
  return {
    ...names,
    ...Object.fromEntries(Object.entries(BUCKET_NAMES).map(([field, name]) => [name, field])),
  }
})

/** The sections of a file, with the prefix of their streams. */
export const SECTIONS = {
  streams: {what: 'a stream', prefix: '', dialect},
  buckets: {what: 'a bucket', prefix: KV.prefix, dialect: bucketDialect},
  objects: {what: 'an object store', prefix: OBJECT.prefix, dialect: bucketDialect},
}

/** `context` is the name of the context in use. */
export type FileReading = KeySource & {context?: string}

export const PROTECTION = ['prevent_update', 'prevent_delete'] as const

/** Reads a document in any of the formats. Errors are added to it. */
export function readRoot(source: FileReading, root: YamlValue): Declaration[] {
  const {document} = source
  if (document.isNull(root)) return []
  // `kv ls --json` prints a list.
  if (document.isList(root)) {
    return document.items(root, 'the file').flatMap((item) => readRoot(source, item))
  }

  const entries = document.entries(root, 'the file')
  if (isResource(entries)) return readResource(source, entries)

  const config = entries.get('config')
  if (config) return readInfo(source, config, entries.get('stream_name'))

  const keys = Object.keys(SECTIONS)
  if (!keys.some((key) => entries.has(key))) {
    if (['durable_name', 'ack_policy', 'deliver_policy'].some((key) => entries.has(key))) {
      return readConsumerFile(source, root, entries)
    }
    if (entries.has('name')) return readStream(source, root, SECTIONS.streams)
  }

  checkTopLevel(source, root, entries)
  checkContext(source, entries.get('context'))
  return Object.entries(SECTIONS).flatMap(([key, section]) => {
    const items = entries.get(key)
    return items
      ? readItems(source, items).flatMap((item) => readStream(source, item, section))
      : []
  })
}

/** Whether a document says `streams: []`. An empty document or value can be a mistake. */
export function listsNoStreams(document: YamlDocument, root: YamlValue): boolean {
  const streams = document.isMapping(root) && document.entries(root, 'the file').get('streams')
  return Boolean(streams && document.isList(streams))
}

/** Adds errors for keys at the top of a file that have no meaning there. */
function checkTopLevel(
  {document}: FileReading,
  root: YamlValue,
  entries: Map<string, YamlEntry>,
): void {
  const sections = Object.keys(SECTIONS)
  const known = [...sections, 'context']
  const streamKeys = [...dialect(STREAM_FIELDS).keys(), 'consumers']

  // Keys with x- are for anchors, as in Docker Compose.
  const topLevel = new Map([...entries].filter(([key]) => !key.startsWith('x-')))
  if (
    topLevel.size > 0 &&
    !topLevel.keys().some((key) => streamKeys.includes(key) || findSimilarWord(key, known))
  ) {
    document.addFault(
      root.at,
      `this file seems to be for another program, because it has none of ${joinWithAnd(sections)}; leave it out`,
    )
    return
  }

  for (const [key, {keyAt}] of topLevel) {
    if (!streamKeys.includes(key)) continue
    document.addFault(keyAt, `${key} belongs to a stream: indent it below "- name"`)
    topLevel.delete(key)
  }

  document.checkKeys(topLevel, known, 'the file')
}

/** The items of a list of streams or consumers. Adds an error for those that are not mappings. */
function readItems({document}: FileReading, list: YamlEntry): YamlValue[] {
  if (document.isNull(list)) return []
  const example = `begin each item of ${list.key} with "- name: NAME"`
  if (!document.isList(list)) document.addFault(list.at, example)
  const items = document.isList(list) ? document.items(list, list.key) : []
  for (const item of items) if (!document.isMapping(item)) document.addFault(item.at, example)
  return items.filter((item) => document.isMapping(item))
}

/** Adds an error if a file is for another context. */
function checkContext(source: FileReading, entry: YamlEntry | undefined): void {
  if (!entry) return
  const wanted = readTextValue(source, entry, 'context')
  if (wanted === undefined || wanted === source.context) return

  const used =
    source.context === undefined
      ? 'no context selects the server'
      : `${quote(source.context)} is in use`
  const fix = `pass --context ${quoteForShell(wanted || 'NAME')}, without --server or NATS_URL`
  source.document.addFault(
    entry.at,
    `this file is for the context ${quote(wanted)}, but ${used}; ${fix}`,
  )
}

/** Reads the output of `stream info --json` or `consumer info --json`. */
function readInfo(source: FileReading, config: YamlEntry, stream?: YamlEntry): Declaration[] {
  if (stream) {
    return [readConsumer(source, config, source.document.text(stream, 'stream_name') ?? '')]
  }

  const read = readConfigFields(
    {...source, dialect},
    config,
    STREAM_FIELDS,
    'the configuration of the stream',
  )
  return [{kind: 'stream', stream: String(read.name ?? ''), config: read, at: config.at}]
}

/** Reads a file of `consumer add --output`, to which people add the name of the stream. */
function readConsumerFile(
  source: FileReading,
  root: YamlValue,
  entries: Map<string, YamlEntry>,
): Declaration[] {
  const stream = entries.get('stream_name')
  if (stream) return [readConsumer(source, root, source.document.text(stream, 'stream_name') ?? '')]
  source.document.addFault(
    root.at,
    'the name of the stream is missing; add it to this consumer as stream_name',
  )
  return []
}

function readConsumer(source: FileReading, value: YamlValue, stream: string): Declaration {
  const read = readConfigFields(
    {...source, dialect},
    value,
    CONSUMER_FIELDS,
    'the configuration of the consumer',
    ['stream_name'],
  )

  const consumer = String(read.name ?? read.durable_name ?? '')
  return {kind: 'consumer', stream, consumer, config: {durable_name: null, ...read}, at: value.at}
}

/** Reads a stream, bucket or object store, followed by its consumers. */
function readStream(
  source: FileReading,
  item: YamlValue,
  {what, prefix, dialect}: (typeof SECTIONS)['streams'],
): Declaration[] {
  const {document} = source
  const sectionSource = {...source, dialect}
  const isBucket = prefix === KV.prefix
  const additionKeys = [...PROTECTION, 'consumers', ...(isBucket ? ['keys'] : [])]
  const fields = readConfigFields(sectionSource, item, STREAM_FIELDS, what, additionKeys)
  const entries = document.entries(item, what)

  // An invalid name was reported already.
  if (entries.has('name') && fields.name === undefined) return []
  const stream = `${prefix}${fields.name ?? ''}`
  const fault = (problem: string) => document.addFault(item.at, problem)
  const config = prefix ? bucketFields(stream, fields, fault) : fields
  const keys = isBucket ? entries.get('keys') : undefined
  const hasAdditions = additionKeys.some((key) => entries.has(key))

  const ofStream: Declaration = {
    kind: classifyStream(fields, hasAdditions),
    stream,
    config,
    keys: keys && readKeys(source, keys),
    at: item.at,
    ...readProtection(sectionSource, entries, PROTECTION),
  }

  const consumers = entries.get('consumers')
  const items = consumers ? readItems(source, consumers) : []
  return [ofStream, ...items.map((one) => readNestedConsumer(sectionSource, one, stream))]
}

function classifyStream(fields: Json, hasAdditions: boolean): DeclarationKind {
  const hasSettings = Object.keys(fields).some((field) => field !== 'name')
  if (hasSettings) return 'stream'
  return hasAdditions ? 'addition' : 'bareStream'
}

/** Reads an item of the `consumers` of a stream. */
function readNestedConsumer(source: FileSource, item: YamlValue, stream: string): Declaration {
  const config = readConfigFields(source, item, CONSUMER_FIELDS, 'a consumer', PROTECTION)
  const entries = source.document.entries(item, 'a consumer')
  const protection = readProtection(source, entries, PROTECTION)
  const consumer = String(config.name ?? config.durable_name ?? '')
  const hasSettings = Object.keys(config).some((key) => key !== 'name' && key !== 'durable_name')
  const isAddition = !hasSettings && PROTECTION.some((key) => entries.has(key))
  const kind = isAddition ? 'addition' : 'consumer'
  return {kind, stream, consumer, config, at: item.at, ...protection}
}
