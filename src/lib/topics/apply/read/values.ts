// Reads the values of fields from a YAML or JSON document. A mistake is not thrown, but added to
// the document as a fault, so that all mistakes can be shown together. The value is then usually
// read as undefined. Null is a valid value for a field, and resets it to its default.

import {UsageError} from '#core/base/errors.ts'
import {type Integer, isInteger, parseInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {formatNanoseconds, parseBytes, parseCount, toRfc3339} from '#core/base/units.ts'
import type {YamlDocument, YamlEntry, YamlValue} from '#core/documents/yaml.ts'
import {readDurationLimit} from '#core/flags/flags.ts'
import {
  type Field,
  type FieldKind,
  type Fields,
  listValueFaults,
} from '#core/jetstream/config/fields.ts'
import {expandDomain} from '#core/jetstream/config/source-domain.ts'
import {findField} from '#core/jetstream/hints/fields.ts'
import {checkSubject} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'

/**
 * Maps the names that a file format uses to those of the API: `replicas` to `num_replicas`. A path
 * such as `external.api` is a field of a nested object.
 */
export type Dialect = (fields: Fields) => Map<string, string>

/** Creates a dialect that computes the names of each table of fields once. */
export function createDialect(namesOf: (fields: Fields) => {[written: string]: string}): Dialect {
  const cache = new WeakMap<Fields, Map<string, string>>()
  return (fields) =>
    cache.getOrInsertComputed(fields, () => new Map(Object.entries(namesOf(fields))))
}

export type FileSource = {
  document: YamlDocument
  dialect: Dialect
  /** Variables to insert. */
  env: NodeJS.ProcessEnv
  /** Whether the format is that of another program, which inserts no variables. */
  isForeign?: boolean
  /** Receives notices about ignored fields and probable mistakes. */
  reporter: Reporter
}

/** Whether files forbid updating a stream or consumer, and deleting it or its messages. */
export type Protection = {preventUpdate?: boolean; preventDelete?: boolean}

/**
 * Reads the fields that protect a stream or consumer.
 *
 * @param names of both fields in this format
 */
export function readProtection(
  source: FileSource,
  entries: Map<string, YamlEntry>,
  [update, remove]: readonly [string, string],
): Protection {
  const read = (name: string) => {
    const entry = entries.get(name)
    if (!entry || addFaultIfBlank(source, entry)) return undefined
    return (readScalar(source, entry, 'flag', name) as boolean | null | undefined) ?? undefined
  }
  return {preventUpdate: read(update), preventDelete: read(remove)}
}

/** The fields that `readProtection` reads. */
export function writeProtection(
  {preventUpdate, preventDelete}: Protection,
  [update, remove]: readonly [string, string],
): Json {
  return {
    ...(preventUpdate !== undefined && {[update]: preventUpdate}),
    ...(preventDelete !== undefined && {[remove]: preventDelete}),
  }
}

/**
 * Reads a mapping of fields. Values may have units, and variables as in a shell: `${NAME}`,
 * `${NAME:-default}`. Errors are added to the document. Null stays null, and so does an empty value
 * of a field that is not text.
 *
 * @param what the owner of the fields in errors: `a stream`
 * @param callerKeys keys that the caller reads
 */
export function readConfigFields(
  source: FileSource,
  value: YamlValue,
  fields: Fields,
  what: string,
  callerKeys: readonly string[] = [],
): Json {
  const {document, dialect} = source
  const names = dialect(fields)
  const entries = document.entries(value, what)
  document.checkKeys(entries, [...names.keys(), ...callerKeys], what, '', (key) =>
    suggestKey(key, fields, names),
  )

  const config: Json = {}
  for (const entry of entries.values()) {
    const [name, nestedName] = names.get(entry.key)?.split('.') ?? []
    if (name === undefined) continue

    if (!nestedName && name in config) {
      document.addFault(entry.keyAt, `${entry.key} is already set in ${what} under another name`)
    }

    const field = fields[name]!
    const read = readField(
      source,
      entry,
      nestedName ?? name,
      nestedName ? getNestedFields(field)[nestedName]! : field,
    )
    if (read === undefined) continue
    config[name] = nestedName ? {...(config[name] as Json | undefined), [nestedName]: read} : read
  }

  return config
}

/** The name that a format has for the setting that an unknown key stands for. */
function suggestKey(key: string, fields: Fields, names: Map<string, string>): string | undefined {
  const [field, nestedName] = findField(key, fields)?.split('.') ?? []
  const [written] = [...names].findLast(([, name]) => name === field) ?? []
  return written && nestedName ? `${nestedName} below ${written}` : written
}

const getNestedFields = ({kind}: Field): Fields =>
  typeof kind === 'object' && 'fields' in kind ? kind.fields : {}

const FILTERS = ['filter_subject', 'filter_subjects']
const SUBJECTS = ['subjects', ...FILTERS]

/**
 * Fields that must not be empty. An empty value, such as that of an unset variable, could delete
 * messages, or change which messages are stored and delivered.
 */
const NEVER_EMPTY = [...SUBJECTS, 'discard', 'max_msgs_per_subject']

/**
 * Adds an error if the value is missing, or is an empty text, also after its variables are
 * inserted. Returns whether it added one.
 */
function addFaultIfBlank(source: FileSource, entry: YamlEntry): boolean {
  const {document} = source
  const {key, at} = entry
  if (document.isList(entry) || document.isMapping(entry)) return false

  const isBlank = document.isNull(entry)
    ? document.isBlank(entry)
    : readTextValue(source, entry, key)?.trim() === ''

  if (isBlank) {
    document.addFault(
      at,
      `${key} is empty; remove the line to keep the value, or write null for the default`,
    )
  }

  return isBlank
}

/**
 * Returns undefined and adds an error if the value is invalid.
 *
 * @param name of the field in the API
 */
function readField(source: FileSource, entry: YamlEntry, name: string, {kind}: Field): unknown {
  const {document} = source
  const {key} = entry

  // A filter that is empty in the file itself, and not because of a variable, is how other tools
  // write no filter.
  const isNoFilter = FILTERS.includes(name) && document.isBlank(entry)
  if (NEVER_EMPTY.includes(name) && !isNoFilter && addFaultIfBlank(source, entry)) return undefined
  if (document.isNull(entry)) return null

  const read = readValue(source, entry, kind, key)
  if (SUBJECTS.includes(name)) {
    for (const subject of [read].flat()) checkWrittenSubject(source, entry, subject)
  }

  return read
}

/**
 * Adds an error for a subject that a server refuses, or that was probably meant as several
 * subjects.
 */
function checkWrittenSubject(
  {document, reporter}: FileSource,
  entry: YamlEntry,
  subject: unknown,
): void {
  const {key, at} = entry
  // Other values were reported already.
  if (typeof subject !== 'string' || subject === '') return

  try {
    checkSubject(subject, `${key}:`, {wildcards: true})
    if (subject.includes('{{')) {
      document.addFault(at, `${key}: ${quote(subject)} is a template, not a subject`)
    }

    if (!subject.includes(',') || document.isJson) return
    if (document.isList(entry)) {
      reporter.notice(`${key}: ${quote(subject)} is one subject with a comma`)
    } else {
      document.addFault(
        at,
        `${key}: ${quote(subject)} has a comma; write several subjects as a list in ${key}s`,
      )
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    document.addFault(at, error.detail)
  }
}

function readValue(source: FileSource, value: YamlValue, kind: FieldKind, name: string): unknown {
  const {document} = source
  if (kind === 'notes') {
    const notes = [...document.entries(value, name).values()]
    return Object.fromEntries(
      notes.map((note) => [note.key, readTextValue(source, note, `${name}.${note.key}`) ?? '']),
    )
  }

  if (kind === 'texts' || kind === 'durations') return readList(source, value, kind, name)
  if (typeof kind === 'object' && 'each' in kind) {
    return document.items(value, name).map((item) => readObject(source, item, kind.each, name))
  }
  if (typeof kind === 'object' && 'fields' in kind) {
    return readObject(source, value, kind.fields, name)
  }

  return readScalar(source, value, kind, name)
}

/** Reads a list, which can be written as one text: `a, b`. */
function readList(
  source: FileSource,
  value: YamlValue,
  kind: 'texts' | 'durations',
  name: string,
): unknown[] {
  const {document} = source
  const item = kind === 'texts' ? 'text' : 'duration'
  if (!document.isList(value)) {
    const words = readTextValue(source, value, name)?.split(/[\s,]+/) ?? []
    return words.filter(Boolean).map((word) => parseAndCheck(source, value, word, item, name))
  }

  return document.items(value, name).map((one) => {
    const read = document.isNull(one) ? null : readScalar(source, one, item, name)
    if (read === null || read === '') document.addFault(one.at, `${name} has an empty item`)
    return read
  })
}

/** Reads an object. For a mirror or source, which has `external`, a stream's name is enough. */
function readObject(source: FileSource, value: YamlValue, fields: Fields, name: string): Json {
  const {document} = source
  const isName = fields.name && !document.isMapping(value) && !document.isList(value)
  const readMapping = fields.external ? readSource : readConfigFields
  const read = isName
    ? {name: readScalar(source, value, 'name', name)}
    : readMapping(source, value, fields, name)
  if (!fields.name?.required || read.name) return read

  document.addFault(value.at, `${name}: the name is missing`)
  return {...read, name: ''}
}

/** Reads a mirror or source, which may have a domain. */
function readSource(source: FileSource, value: YamlValue, fields: Fields, name: string): Json {
  const {document} = source
  const read = readConfigFields(source, value, fields, name, ['domain'])
  const entry = document.isMapping(value) ? document.entries(value, name).get('domain') : undefined
  if (!entry || addFaultIfBlank(source, entry)) return read

  try {
    return expandDomain({...read, domain: readScalar(source, entry, 'text', 'domain')})
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    document.addFault(entry.at, error.detail)
    return read
  }
}

/** Reads a single value. Empty means null, except for a text. */
function readScalar(source: FileSource, value: YamlValue, kind: FieldKind, name: string): unknown {
  if (source.document.isNull(value)) return null
  const text = readTextValue(source, value, name)
  if (text === undefined) return undefined
  if (kind === 'text' || kind === 'name') {
    return text === '' ? '' : validOrAddFaults(source, value, text, kind, name)
  }
  return text.trim() === '' ? null : parseAndCheck(source, value, text.trim(), kind, name)
}

function parseAndCheck(
  source: FileSource,
  value: YamlValue,
  text: string,
  kind: FieldKind,
  name: string,
): unknown {
  const problem = describeAmbiguity(source, text, kind)
  if (kind === 'time' && toRfc3339(text) && !hasZone(text)) {
    source.reporter.notice(
      `${name}: ${text} has no time zone and is read as local time; write it like 2026-01-02T03:04:05Z`,
    )
  }

  if (problem) {
    source.document.addFault(value.at, `${name}: ${problem}`)
    return undefined
  }

  // A text that cannot be parsed is checked as it is, which reports what the field expects.
  return validOrAddFaults(source, value, parseText(text, kind) ?? text, kind, name)
}

function validOrAddFaults(
  {document}: FileSource,
  {at}: YamlValue,
  read: unknown,
  kind: FieldKind,
  name: string,
): unknown {
  const faults = listValueFaults(read, kind, name)
  for (const fault of faults) document.addFault(at, fault)
  return faults.length === 0 ? read : undefined
}

/**
 * Shorter durations without a unit are mistakes: the API has nanoseconds, but other tools have
 * seconds or milliseconds. 30 days are 2,592,000 seconds, which would be 2.6 ms.
 */
const MIN_NANOSECONDS = 100_000_000

const isIntegerKind = (kind: FieldKind) => typeof kind === 'object' && 'least' in kind

const hasZone = (time: string) =>
  time.startsWith('@') || /(Z|[+-]\d\d:?\d\d)$/i.test(time.slice('2026-01-02'.length))

/** Describes why a value is probably meant differently than it would be read. */
function describeAmbiguity(
  {document}: FileSource,
  text: string,
  kind: FieldKind,
): string | undefined {
  if (kind === 'duration') {
    const number = parseInteger(text)
    if (number === undefined || number <= 0 || number >= MIN_NANOSECONDS || document.isJson) {
      return undefined
    }
    return `${text} has no unit and would be nanoseconds; write ${text}s${number < 1e6 ? '' : ` or ${text}ms`}`
  }

  // In some countries, 1.000 is a thousand. So digits after a dot are refused, except for `.0`.
  if (isIntegerKind(kind) && /^\d[\d.]*\.(?!0$)\d+$/.test(text)) {
    return `${text} is not a whole number; write it without a dot, or with a unit such as 1.5k`
  }

  return undefined
}

/** Returns undefined if the text cannot be parsed. The range of a number is not checked. */
function parseText(written: string, kind: FieldKind): unknown {
  const text = /^unlimited$/i.test(written) ? '-1' : written
  if (kind === 'flag') return /^(true|false)$/i.test(text) ? /^t/i.test(text) : undefined
  if (kind === 'duration') {
    // In the API, an unlimited duration is 0.
    return text === '-1' ? 0 : (parseInteger(text) ?? readDurationLimit(text))
  }
  if (kind === 'time') return toRfc3339(text)
  if (typeof kind === 'string') return text

  if (isIntegerKind(kind)) {
    // 1_000_000 and 1e+06 are numbers in other YAML readers and writers.
    const number = text.replace(/(?<=\d)_(?=\d{3})/g, '').replace(/e\+0*(?=\d)/i, 'e')
    return (
      parseInteger(number) ??
      (kind.unit === 'bytes' ? parseBytes(number) : undefined) ??
      parseCount(number)
    )
  }

  if (!('oneOf' in kind)) return text
  if (kind.oneOf.includes('s2') && /^(true|false)$/i.test(text)) {
    return /^t/i.test(text) ? 's2' : 'none'
  }

  // `stream info` prints `WorkQueue`, manifests for Kubernetes have `lastPerSubject`.
  const plain = (word: string) => word.replace(/[\s_-]/g, '').toLowerCase()
  return kind.oneOf.find((one) => plain(one) === plain(text))
}

/** Matches `${NAME}`, `${NAME:-default}`, and `$${`, which stands for a plain `${`. */
const VARIABLE = /\$(\$\{)|\$\{([a-z_]\w*)(?::-([^}]*))?\}/gi

/** Texts for people and other programs, which contain `${` for other reasons. */
const PROSE = /^(description$|metadata\.|keys\.)/

/**
 * Reads a text and inserts variables. In JSON and in the formats of other programs, none are
 * inserted if `name`, the path of the field, matches `PROSE`.
 */
export function readTextValue(
  {document, env, isForeign}: Pick<FileSource, 'document' | 'env' | 'isForeign'>,
  value: YamlValue,
  name: string,
): string | undefined {
  const text = document.text(value, name, {mayBeEmpty: true})
  if (!text?.includes('${') || (PROSE.test(name) && (isForeign || document.isJson))) return text
  return text.replace(VARIABLE, (_, escaped, variable, fallback) => {
    if (escaped) return escaped

    const inserted = env[variable] || fallback
    if (inserted === undefined) {
      document.addFault(
        value.at,
        `${name}: the variable ${variable} is not set; to give it a default, write \${${variable}:-DEFAULT}`,
      )
    }

    return inserted ?? ''
  })
}

/** Replaces `${` with `$${`, so that `readTextValue` inserts no variable there. */
export const escapeVariables = (text: string): string => text.replace(/\$\{/g, '$$$&')

const UNITS = ['', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** Formats a size without loss: `10GiB`, or a number if no unit fits. */
function formatBytes(size: Integer): string | Integer {
  let left = BigInt(size)
  let unit = 0
  while (left > 0n && left % 1024n === 0n && unit < UNITS.length - 1) {
    left /= 1024n
    unit++
  }
  return unit === 0 ? size : `${left}${UNITS[unit]}`
}

/** Formats a duration or size as in files, and returns other values unchanged. */
export function withUnit(value: unknown, kind: FieldKind | undefined): unknown {
  const duration = (time: unknown) => (isInteger(time) ? formatNanoseconds(time) : time)
  if (kind === 'duration') return duration(value)
  if (kind === 'durations' && Array.isArray(value)) return value.map(duration)
  return typeof kind === 'object' && 'unit' in kind && isInteger(value) && value > 0
    ? formatBytes(value)
    : value
}
