// A table of `Fields` describes the configuration of a stream, bucket or consumer. The functions
// here walk a configuration along its table: to apply flags, validate it, read what people write,
// compare it with another one, and find the server version that it needs.
import {UsageError} from '#core/base/errors.ts'
import {type Integer, isInteger, MAX_INT64, MAX_UINT64} from '#core/base/integers.ts'
import {isObject, type Json, toJson} from '#core/base/json.ts'
import {toObject} from '#core/base/objects.ts'
import {toRfc3339} from '#core/base/units.ts'
import {metadataMap, readDurationLimit} from '#core/flags/flags.ts'
import {MAX_SUBJECT_LENGTH} from '#core/message/subject.ts'
import {goDuration} from '#core/output/human.ts'
import {join, type Span, styles, type Text} from '#core/output/sanitize.ts'
import {isName} from '../api/name.ts'
import type {Requirement} from '../api/requirements.ts'
import {keptMetadata, ownMetadata} from './metadata.ts'
import {expandDomains} from './source-domain.ts'

/** The type of a field. Durations are in nanoseconds, and times in RFC 3339. */
export type FieldKind =
  | 'name'
  | 'text'
  // A boolean. Not to be confused with `Field.flag`, which names a command-line flag.
  | 'flag'
  | 'duration'
  | 'time'
  | 'texts'
  | 'durations'
  // A map of strings, such as `metadata`.
  | 'notes'
  // An integer in a range.
  | {least: Integer; most?: Integer; unit?: 'bytes'}
  // One of some strings. `since` has the first server version of those that were added later.
  | {oneOf: readonly string[]; since?: {[value: string]: string}}
  // An object with these fields.
  | {fields: Fields}
  // A list of objects, each with these fields.
  | {each: Fields}

/**
 * Describes a field of a configuration for checks, flags, editors, comparisons and JSON Schemas.
 */
export type Field = {
  kind: FieldKind
  required?: boolean
  /** The flag that sets it, without dashes. */
  flag?: string
  /** Description, if the summary of the flag is missing or unsuitable. */
  about?: string
  /** The first server version with this field; older ones ignore it silently. */
  since?: string
  /** The value that the server uses if the field is absent or zero. */
  unset?: unknown | ((config: Json) => unknown)
}

/** The fields of a stream, a consumer, or an object in one. */
export type Fields = {readonly [name: string]: Field}

/** The objects in a value that have fields of their own. `index` is `[2]` in a list, else empty. */
function listNestedObjects(
  value: unknown,
  kind: FieldKind,
): {fields: Fields; object: Json; index: string}[] {
  if (typeof kind !== 'object') return []
  if ('fields' in kind) {
    return isObject(value) ? [{fields: kind.fields, object: value, index: ''}] : []
  }
  if (!('each' in kind) || !Array.isArray(value)) return []
  return value.flatMap((item, i) =>
    isObject(item) ? [{fields: kind.each, object: item, index: `[${i}]`}] : [],
  )
}

type Convert = (value: unknown, kind: FieldKind | undefined) => unknown

/**
 * Converts all values of a configuration, except objects with fields of their own, whose values are
 * converted instead. A field that is converted to undefined is removed.
 */
export function convertFields(config: Json, fields: Fields, convert: Convert): Json {
  const convertValue: Convert = (value, kind) => {
    if (typeof kind !== 'object') return convert(value, kind)
    if ('fields' in kind && isObject(value)) return convertFields(value, kind.fields, convert)
    if ('each' in kind && Array.isArray(value)) {
      return value.map((item) => convertValue(item, {fields: kind.each}))
    }
    return convert(value, kind)
  }
  return toObject(
    Object.entries(config)
      .map(([name, value]) => [name, convertValue(value, fields[name]?.kind)] as const)
      .filter(([, value]) => value !== undefined),
  )
}

/**
 * Converters by field name, for flags whose values have another form than the field. Each gets the
 * value of the flag and the configuration before the change; `never` lets it declare their types.
 * If a converter returns undefined, the value is converted like that of any other flag.
 */
export type Conversions = {[field: string]: (value: never, config: never) => unknown}

/** Changes the fields whose flags are given, and no others. */
export const applyFlags = <T extends Json>(
  config: T,
  flagValues: FlagValues,
  fields: Fields,
): T => ({
  ...config,
  ...changesByFlags(config, flagValues, fields),
})

type FlagValues = {readonly [flag: string]: unknown}

/** The fields whose flags are given, with their new values. */
export function changesByFlags(
  config: Json,
  flagValues: FlagValues,
  fields: Fields,
  conversions: Conversions = {},
): Json {
  const changed: Json = {}
  for (const [name, {flag, kind}] of Object.entries(fields)) {
    const value = flag === undefined ? undefined : flagValues[flag]
    if (value !== undefined) {
      changed[name] =
        conversions[name]?.(value as never, config as never) ??
        convertFlagValue(value, kind, config)
    } else if (typeof kind === 'object' && 'fields' in kind) {
      const before = isObject(config[name]) ? config[name] : {}
      const after = applyFlags(before, flagValues, kind.fields)
      if (!sameValue(before, after)) changed[name] = after
    }
  }
  return changed
}

function convertFlagValue(value: unknown, kind: FieldKind, config: Json): unknown {
  if (kind === 'notes') return {...keptMetadata(config), ...metadataMap(value as string[])}
  // Flags accept abbreviations: m for memory, work for workqueue.
  if (typeof kind === 'object' && 'oneOf' in kind) {
    return kind.oneOf.find((one) => one.startsWith(String(value)))
  }
  return value
}

/** Lists the invalid fields of a configuration: `/max_age: must be …`. Null counts as absent. */
export function listInvalidFields(config: Json, fields: Fields, path = ''): string[] {
  return Object.entries(fields).flatMap(([name, {kind, required}]) => {
    const value = config[name]
    if (value === undefined || value === null || value === '') {
      return required ? [`${path}/${name}: is missing`] : []
    }
    return listValueFaults(value, kind, `${path}/${name}`)
  })
}

/**
 * @param before the configuration on the server. Its values count as valid, because the server
 *   can be newer than the table.
 * @throws UsageError that lists all invalid fields
 */
export function checkConfig(config: Json, fields: Fields, before?: Json): void {
  const faultsBefore = before ? listInvalidFields(before, fields) : []
  const faults = listInvalidFields(config, fields).filter((fault) => !faultsBefore.includes(fault))
  if (faults.length > 0) {
    throw new UsageError(`the configuration is not valid: ${faults.join('; ')}`)
  }
}

const isText = (value: unknown) =>
  typeof value === 'string' && Buffer.byteLength(value) <= MAX_SUBJECT_LENGTH
const isDuration = (value: unknown) => isInteger(value) && value >= 0 && value <= MAX_INT64
const isListOf = (test: (value: unknown) => boolean) => (value: unknown) =>
  Array.isArray(value) && value.every(test)

/** The check for each simple kind, and the description of valid values for errors. */
const CHECKS: {
  [kind in Extract<FieldKind, string>]: [isValid: (value: unknown) => boolean, expected: string]
} = {
  name: [
    (value) => typeof value === 'string' && isName(value),
    'a name without spaces, dots, slashes, * and >',
  ],
  text: [isText, `a string of at most ${MAX_SUBJECT_LENGTH} bytes`],
  flag: [(value) => typeof value === 'boolean', 'true or false'],
  duration: [isDuration, 'a duration: 1h30m, or a whole number of nanoseconds from 0 up'],
  time: [
    (value) => typeof value === 'string' && toRfc3339(value) === value,
    'a time: 2026-01-02T03:04:05Z',
  ],
  texts: [isListOf(isText), `a list of strings of at most ${MAX_SUBJECT_LENGTH} bytes`],
  durations: [isListOf(isDuration), 'a list of durations'],
  notes: [
    (value) => isObject(value) && Object.values(value).every((v) => typeof v === 'string'),
    'a map of strings',
  ],
}

/** Like `listInvalidFields`, for one value. Each text begins with `path`. */
export function listValueFaults(value: unknown, kind: FieldKind, path: string): string[] {
  const expected = (what: string) => [`${path}: must be ${what} but is ${shorten(toJson(value))}`]
  if (typeof kind === 'string') {
    const [isValid, description] = CHECKS[kind]
    return isValid(value) ? [] : expected(description)
  }
  if ('fields' in kind) {
    return isObject(value) ? listInvalidFields(value, kind.fields, path) : expected('an object')
  }
  if ('oneOf' in kind) {
    return kind.oneOf.includes(value as string) ? [] : expected(`one of ${kind.oneOf.join(', ')}`)
  }

  if ('each' in kind) {
    if (!Array.isArray(value)) return expected('a list of objects')
    return value.flatMap((item, i) => listValueFaults(item, {fields: kind.each}, `${path}/${i}`))
  }

  const {least, most = MAX_UINT64} = kind
  if (!isInteger(value)) return expected('a whole number')
  if (value < least) return [`${path}: must be >= ${least} but found ${value}`]
  return value > most ? [`${path}: must be <= ${most} but found ${value}`] : []
}

const MAX_SHOWN_CHARACTERS = 60
const shorten = (text: string) =>
  text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS)}…` : text

/** Paths of the fields that no known server version has: `placement.foo`. */
export function listUnknownFields(config: Json, fields: Fields, path = ''): string[] {
  return Object.entries(config).flatMap(([name, value]) => {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined
    if (!field) return [path + name]
    return listNestedObjects(value, field.kind).flatMap(({fields: inner, object, index}) =>
      listUnknownFields(object, inner, `${path}${name}${index}.`),
    )
  })
}

/**
 * Converts what people write to the values of the API: durations such as `1h30m`, local times, and
 * the domains of mirrors and sources.
 *
 * @throws as expandDomain
 */
export function toApiValues(config: Json, fields: Fields): Json {
  const parseIfText = (value: unknown, parse: (text: string) => unknown) =>
    (typeof value === 'string' ? parse(value.trim()) : undefined) ?? value
  // People write -1 for "no limit", but for a duration the API needs 0.
  const readDuration = (value: unknown) =>
    value === -1 ? 0 : parseIfText(value, readDurationLimit)
  // Only the tables of streams and buckets have `sources`.
  const expanded = fields.sources ? expandDomains(config) : config
  return convertFields(expanded, fields, (value, kind) => {
    if (kind === 'duration') return readDuration(value)
    if (kind === 'durations' && Array.isArray(value)) return value.map(readDuration)
    return kind === 'time' ? parseIfText(value, toRfc3339) : value
  })
}

const ZERO_TIME = '0001-01-01T00:00:00Z'

/**
 * Whether a field is empty. The server is written in Go and does not distinguish zero values from
 * absent ones.
 */
export function isZero(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  if (isObject(value)) return Object.keys(value).length === 0
  return !value || value === ZERO_TIME
}

/** The value that the server uses for an absent field; undefined if it has none. */
export const unsetValue = ({unset}: Field, config: Json) =>
  typeof unset === 'function' ? unset(config) : unset

/** A field that differs. `field` is a path: `placement.cluster`. A zero value is undefined. */
export type Difference = {field: string; old?: unknown; new?: unknown}

/**
 * Compares two configurations. An absent field equals a zero one and the value that the server uses
 * for it.
 */
export function listDifferences(
  before: Json,
  after: Json,
  fields: Fields = {},
  prefix = '',
): Difference[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])]
  return names.flatMap((name): Difference[] => {
    const field = fields[name]
    const [old, newValue] = [before, after].map((config) =>
      Object.hasOwn(config, name) && !isZero(config[name]) ? config[name] : undefined,
    )

    if (isObject(old) || isObject(newValue)) {
      const left = isObject(old) ? old : {}
      const right = isObject(newValue) ? newValue : {}
      return listDifferences(left, right, getNestedFields(field?.kind), `${prefix}${name}.`)
    }

    // Null becomes undefined, so that the two are equal.
    const orUnsetValue = (value: unknown, config: Json) =>
      value ?? (field && unsetValue(field, config)) ?? undefined
    if (sameValue(orUnsetValue(old, before), orUnsetValue(newValue, after), field?.kind)) return []
    return [{field: prefix + name, old, new: newValue}]
  })
}

const getNestedFields = (kind: FieldKind | undefined): Fields =>
  typeof kind === 'object' && 'fields' in kind ? kind.fields : {}

/** Renders `- description: "old"` in red and `+ description: "new"` in green. */
export async function renderDifferences(list: Difference[], fields: Fields): Promise<Span> {
  const {red, green} = await styles()
  const lines = list.flatMap(({field, old, new: newValue}): Text[] => {
    const kind = findFieldKind(field.split('.'), fields)
    return [
      ...(old === undefined ? [] : [red(`- ${field}: ${renderValue(kind, old)}`)]),
      ...(newValue === undefined ? [] : [green(`+ ${field}: ${renderValue(kind, newValue)}`)]),
    ]
  })
  return join(['Differences (-old +new):', ...lines], '\n')
}

export function findFieldKind([name, ...deeper]: string[], fields: Fields): FieldKind | undefined {
  if (name === undefined) return undefined
  const field = fields[name]
  return deeper.length > 0 ? findFieldKind(deeper, getNestedFields(field?.kind)) : field?.kind
}

export function renderValue(kind: FieldKind | undefined, value: unknown): string {
  const text = (nanoseconds: unknown) =>
    isInteger(nanoseconds) ? goDuration(Number(nanoseconds) / 1e6) : nanoseconds
  if (kind === 'duration') return String(text(value))
  return kind === 'durations' && Array.isArray(value)
    ? `[${value.map(text).join(', ')}]`
    : toJson(value)
}

/**
 * Whether two values are equal, with the members of objects in any order. Times can have different
 * zones. Objects are compared like configurations, so an absent field equals a zero one.
 */
export function sameValue(one: unknown, other: unknown, kind?: FieldKind): boolean {
  if (Array.isArray(one) && Array.isArray(other)) {
    // Each item of a list of objects is compared as an object with the fields of `each`.
    const itemFields = typeof kind === 'object' && 'each' in kind ? kind.each : {}
    return (
      one.length === other.length &&
      one.every((value, i) => sameValue(value, other[i], {fields: itemFields}))
    )
  }

  if (isObject(one) && isObject(other)) {
    return listDifferences(one, other, getNestedFields(kind)).length === 0
  }

  return kind === 'time' ? toComparableTime(one) === toComparableTime(other) : one === other
}

/** A time in UTC without trailing zeros. */
const toComparableTime = (time: unknown) =>
  typeof time === 'string'
    ? toRfc3339(time)?.replace(/\.(\d*?)0*Z$/, (_, digits) => (digits ? `.${digits}Z` : 'Z'))
    : time

/** The settings that need a server newer than 2.9, except those that `before` has already. */
export function listRequiredFeatures(
  config: Json,
  fields: Fields,
  before: Json = {},
  path = '',
): Requirement[] {
  const features = Object.entries(fields).flatMap(([name, field]): Requirement[] => {
    const value = config[name]
    const isUnused = isZero(value) || value === unsetValue(field, config)
    if (isUnused || sameValue(value, before[name])) return []
    // All servers keep the metadata that another server added.
    if (name === 'metadata' && isZero(ownMetadata(config))) return []
    return listFeaturesOfValue(value, field, path + name)
  })
  // Each feature is listed once, even if several items of a list need it.
  return features.filter(({what}, i) => features.findIndex((other) => other.what === what) === i)
}

function listFeaturesOfValue(
  value: unknown,
  {kind, since, flag}: Field,
  path: string,
): Requirement[] {
  const what = flag ? `--${flag}` : path
  if (since) return [{what, version: since}]

  const version =
    typeof kind === 'object' && 'oneOf' in kind ? kind.since?.[String(value)] : undefined
  if (version) return [{what: `${what} ${value}`, version}]
  return listNestedObjects(value, kind).flatMap(({fields, object}) =>
    listRequiredFeatures(object, fields, {}, `${path}.`),
  )
}
