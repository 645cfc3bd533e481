import type protobuf from 'protobufjs'
import {findSimilarWord} from '#core/base/flag-words.ts'
import {toJson} from '#core/base/json.ts'
import {quote, truncate} from '#core/base/text.ts'
import {listFirst} from './list.ts'
import {NULL_VALUE, type ProtoEnum, type ScalarName} from './model.ts'
import {parseFloatingPoint, parseWholeNumber} from './numbers.ts'

/** A value that the library can write. 64-bit integers are bigints, enums numbers. */
export type ProtoScalar = string | number | bigint | boolean | Buffer

/** Maximum length of a value in an error. */
const MAX_SHOWN = 60

/** @param path the place in the body, such as `items[2].price`; empty for the body itself */
export const createError = (path: string, problem: string): Error =>
  new Error(path ? `${path}: ${problem}` : problem)

export function createValueError(path: string, value: unknown, problem: string): Error {
  const text = typeof value === 'number' ? String(value) : toJson(value)
  return createError(
    path,
    `${typeof value === 'string' ? quote(value) : truncate(String(text), MAX_SHOWN)} ${problem}`,
  )
}

/** Adds the nearest name, or else all. */
export function suggestName(name: string, known: string[]): string {
  const near =
    known.find((one) => one.toLowerCase() === name.toLowerCase()) ?? findSimilarWord(name, known)
  if (near) return `; did you mean ${near}?`
  return known.length > 0 ? `; known: ${listFirst(known)}` : ''
}

/**
 * Converts a value of JSON.
 *
 * @throws Error if the type does not have exactly this value
 */
export function parseScalar(kind: ScalarName, value: unknown, path: string): ProtoScalar {
  switch (kind) {
    case 'string':
      if (typeof value !== 'string') throw createValueError(path, value, 'is not text')
      if (!value.isWellFormed()) {
        throw createValueError(path, value, 'has an unpaired surrogate, which is not valid UTF-8')
      }
      return value
    case 'bool':
      if (typeof value !== 'boolean') {
        throw createValueError(path, value, 'must be true or false')
      }
      return value
    case 'bytes':
      return parseBytesField(value, path)
    case 'float':
    case 'double': {
      const number = parseFloatingPoint(value, kind)
      if (typeof number === 'string') throw createValueError(path, value, number)
      return number
    }
    default:
      return parseInteger(kind, value, path)
  }
}

function parseInteger(kind: ScalarName, value: unknown, path: string): number | bigint {
  const integer = parseWholeNumber(value)
  if (integer === undefined) throw createValueError(path, value, 'is not a whole number')

  const bits = kind.endsWith('64') ? 64 : 32
  const isUnsigned = kind.startsWith('uint') || kind.startsWith('fixed')
  const written = isUnsigned ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer)
  if (written !== integer) throw createValueError(path, value, `is out of range for ${kind}`)
  return bits === 64 ? integer : Number(integer)
}

/** Accepts both alphabets of base64, with or without padding. */
export function parseBytesField(value: unknown, path: string): Buffer {
  if (typeof value === 'string') {
    // Node skips characters that are not base64.
    const bytes = Buffer.from(value, 'base64')
    const standard = value.replaceAll('-', '+').replaceAll('_', '/')
    if (standard.padEnd(Math.ceil(value.length / 4) * 4, '=') === bytes.toString('base64')) {
      return bytes
    }
  }
  throw createValueError(path, value, 'is not base64')
}

export function parseEnum(type: ProtoEnum, value: unknown, path: string): number {
  if (value === null && type.name === NULL_VALUE) return 0

  const number = typeof value === 'string' ? type.numbers.get(value) : undefined
  if (number !== undefined) return number

  const isInt32 = typeof value === 'number' && (value | 0) === value
  if (isInt32 && (!type.isClosed || type.names.has(value))) return value | 0
  const suggestion = suggestName(typeof value === 'string' ? value : '', [...type.names.values()])
  throw createValueError(path, value, `is not a value of ${type.name}${suggestion}`)
}

/** Keys are text in JSON, whatever their type. */
export function parseKey(kind: ScalarName, key: string, path: string): ProtoScalar {
  const isBoolean = kind === 'bool' && (key === 'true' || key === 'false')
  return parseScalar(kind, isBoolean ? key === 'true' : key, path)
}

/** -0 is no default. */
export function isDefaultScalar(value: ProtoScalar): boolean {
  if (typeof value === 'object') return value.length === 0
  return value === '' || value === false || value === 0n || Object.is(value, 0)
}

export function writeScalar(
  writer: protobuf.Writer,
  kind: ScalarName | 'enum',
  value: ProtoScalar,
): void {
  // The library takes 64-bit integers as text. Each of its methods is for one of these types.
  const argument = typeof value === 'bigint' ? String(value) : value
  writer[kind === 'enum' ? 'int32' : kind](argument as never)
}
