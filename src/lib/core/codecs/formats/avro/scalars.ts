import {shortList} from '#core/output/human.ts'
import {Decimal} from '../decimal.ts'
import {shortenFloat} from '../float.ts'
import {type AvroEnum, type FixedType, Mismatch, type PrimitiveType} from './types.ts'

export type ScalarType = PrimitiveType | FixedType | AvroEnum

/** What is written for a value. That of an enum is its index. */
export type AvroScalar = null | boolean | number | bigint | string | Buffer

/** Converts a value of JSON for a type without parts, exactly or not at all. */
export function convertScalar(type: ScalarType, value: unknown): AvroScalar | Mismatch {
  const {logical} = type
  if (!logical) return convertUnderlying(type, value)

  const parsed = logical.parse(value)
  // Text and bytes are ready to be written. A number still needs the check of its range.
  if (typeof parsed === 'string' || Buffer.isBuffer(parsed)) return parsed
  // A value that is not in the logical form may be in the underlying one, except for the types with
  // `allows`: a UUID as text must be valid, and too many words are valid base64 of a decimal.
  if (parsed === undefined && logical.allows) {
    return Mismatch.wrong(type, `write ${logical.expects}`)
  }

  const converted = convertUnderlying(type, parsed ?? value)
  if (!(converted instanceof Mismatch)) return converted
  return Mismatch.wrong(
    type,
    parsed === undefined ? `write ${logical.expects}` : 'it is out of range',
  )
}

/**
 * Converts the default of a field. A schema writes bytes as the characters U+0000 to U+00FF instead
 * of base64, and a number may have more digits than a float keeps.
 */
export function convertDefault(type: ScalarType, value: unknown): AvroScalar | Mismatch {
  const {kind} = type
  if ((kind === 'float' || kind === 'double') && Decimal.from(value)) return Number(value)
  if (kind === 'string' && typeof value === 'string') return value
  if ((kind !== 'bytes' && kind !== 'fixed') || typeof value !== 'string') {
    return convertScalar(type, value)
  }

  const bytes = Buffer.from(value, 'latin1')
  return bytes.toString('latin1') === value ? checkSize(type, bytes) : Mismatch.wrong(type)
}

function convertUnderlying(type: ScalarType, value: unknown): AvroScalar | Mismatch {
  switch (type.kind) {
    case 'null':
      return value === null ? value : Mismatch.wrong(type)
    case 'boolean':
      return typeof value === 'boolean' ? value : Mismatch.wrong(type)
    case 'string':
      return typeof value === 'string' ? value : Mismatch.wrong(type)
    case 'int':
      return convertInteger(type, value, 32)
    case 'long':
      return convertInteger(type, value, 64)
    case 'float':
    case 'double':
      return convertFloat(type, value)
    case 'enum':
      return convertSymbol(type, value)
    default:
      return convertBytes(type, value)
  }
}

/** The digits of 2^63. */
const LONG_DIGITS = 19

function convertInteger(
  type: ScalarType,
  value: unknown,
  bits: number,
): number | bigint | Mismatch {
  if (typeof value === 'number' && value === (value | 0)) return value

  const decimal = Decimal.from(value)
  // The digits of a Decimal do not end with zeros, so a negative exponent means a fraction.
  if (!decimal || decimal.exponent < 0) return Mismatch.wrong(type)
  const whole = decimal.toUnscaled(0, LONG_DIGITS)
  if (whole !== undefined && BigInt.asIntN(bits, whole) === whole) return whole
  return Mismatch.wrong(type, `it does not fit into ${bits} bits`)
}

export const isFloatName = (value: unknown): boolean =>
  value === 'NaN' || value === 'Infinity' || value === '-Infinity'

/** A whole number keeps all its digits, unlike in the JSON of Protobuf. */
export const toPrintedFloat = (float: number): number =>
  Number.isSafeInteger(float) ? float : shortenFloat(float)

/** Accepts a number only if storing it keeps the digits with which it was written. */
function convertFloat(type: ScalarType, value: unknown): number | Mismatch {
  if (isFloatName(value)) return Number(value)
  if (type.kind === 'double' && typeof value === 'number') return value

  const decimal = Decimal.from(value)
  if (!decimal) return Mismatch.wrong(type)
  const double = Number(decimal.text)
  const stored = type.kind === 'float' ? Math.fround(double) : double
  const printed = type.kind === 'float' ? toPrintedFloat(stored) : double
  const isAsPrinted = printed === double && decimal.hasDigitsOf(double)
  // A fraction can be written with more digits than are printed: 0.10000000149 for the float 0.1.
  // A whole number must be exact, or 123456790 would pass as the rounded digits of 123456792.
  const fits = isAsPrinted || (!Number.isSafeInteger(stored) && decimal.hasDigitsOf(stored))
  return fits ? stored : Mismatch.wrong(type, `it would become ${printed}`)
}

function convertSymbol(type: AvroEnum, value: unknown): number | Mismatch {
  const index = typeof value === 'string' ? type.symbols.indexOf(value) : -1
  return index >= 0
    ? index
    : Mismatch.wrong(type, `write one of ${shortList(type.symbols).join(', ')}`)
}

/** Accepts base64 with or without padding, also in the alphabet for URLs and in several lines. */
function convertBytes(type: ScalarType, value: unknown): Buffer | Mismatch {
  if (typeof value !== 'string') return Mismatch.wrong(type)

  // Buffer.from skips what is not base64.
  const bytes = Buffer.from(value, 'base64')
  const given = value
    .replace(/[\r\n]/g, '')
    .replaceAll('-', '+')
    .replaceAll('_', '/')
  const padded = given.padEnd(Math.ceil(given.length / 4) * 4, '=')
  return padded === bytes.toString('base64')
    ? checkSize(type, bytes)
    : Mismatch.wrong(type, 'it is not base64')
}

function checkSize(type: ScalarType, bytes: Buffer): Buffer | Mismatch {
  if (type.kind !== 'fixed' || type.size === bytes.length) return bytes
  return Mismatch.wrong(type, `it needs ${type.size} bytes, not ${bytes.length}`)
}
