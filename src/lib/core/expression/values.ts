import {UsageError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {HeaderFields, HeaderValues} from './headers.ts'
import {ExactNumber, isNumeric, type Numeric, parseNumber} from './numbers.ts'

export type ObjectFields = {[name: string]: unknown}

export const isNil = (value: unknown): value is null | undefined =>
  value === undefined || value === null

/** Whether a value is a list or an object. */
export const isContainer = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof ExactNumber)

/** Converts headers to the list or object that JSON has. */
export const unwrap = (value: unknown): unknown =>
  value instanceof HeaderValues || value instanceof HeaderFields ? value.toJSON() : value

/** A field of an object or an item of a list; undefined if there is none. */
export function readField(from: unknown, key: unknown): unknown {
  if (!isContainer(from) || isNil(key)) return undefined
  const name = typeof key === 'string' ? key : toText(key)
  if (from instanceof HeaderFields) return from.get(name)

  const list = from instanceof HeaderValues ? from.values : from
  if (Array.isArray(list)) return typeof key === 'number' ? list.at(key) : undefined
  return Object.hasOwn(from, name) ? (from as ObjectFields)[name] : undefined
}

/**
 * The items of a list, or the values of an object.
 *
 * @throws UsageError for other values than nil
 */
export function listEntries(value: unknown): unknown[] {
  if (isNil(value)) return []
  const container = unwrap(value)
  if (!isContainer(container)) throw wrongValue(value, 'a list')
  return Array.isArray(container) ? container : Object.values(container)
}

export const listKeys = (value: unknown): string[] =>
  isContainer(value) ? Object.keys(unwrap(value) as object) : []

/** A value as text for searches. Objects are JSON. */
export function toText(value: unknown): string {
  if (typeof value === 'string') return value
  if (!isContainer(value)) return String(value ?? '')
  const container = unwrap(value)
  return Array.isArray(container) ? container.map(toText).join(',') : toJson(container)
}

/**
 * The value of a header that occurs once, or the only item of a list. Other values stay as they
 * are.
 */
export function toSingle(value: unknown): unknown {
  const list = value instanceof HeaderValues ? value.values : value
  return Array.isArray(list) && list.length === 1 ? list[0] : value
}

/** The number that a value is or shows; undefined if there is none. */
export function findNumber(value: unknown): Numeric | undefined {
  if (isNumeric(value)) return value
  return typeof value === 'string' ? parseNumber(value) : undefined
}

/** @throws UsageError if the value shows no number */
export function toNumber(value: unknown): Numeric {
  const number = findNumber(value) ?? findNumber(toSingle(value))
  if (number === undefined) throw wrongValue(value, 'a number')
  return number
}

const MAX_SHOWN = 40

export function formatValue(value: unknown): string {
  const text = isNumeric(value) ? String(value) : toJson(value ?? null)
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text
}

export const wrongValue = (value: unknown, expected: string): UsageError =>
  new UsageError(`${formatValue(value)} is not ${expected}`)
