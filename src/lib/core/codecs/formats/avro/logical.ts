import {MAX_DIGITS} from '../../limits.ts'
import {type PlainObject, readUnsigned} from '../../plain.ts'
import {Decimal} from '../decimal.ts'
import {isMap} from './definitions.ts'
import {TIME_TYPES} from './times.ts'
import type {LogicalType} from './types.ts'

// A logical type gives a meaning to a number, a text or bytes. `parse` converts JSON to that
// underlying value, and `format` converts it back. A type without `format` is printed as its
// underlying value, and bytes as base64. `allows` checks a decoded value.
// https://avro.apache.org/docs/1.12.0/specification/#logical-types

/**
 * Undefined for a logical type that is unknown or invalid, which the specification says to ignore.
 */
export function readLogicalType(schema: PlainObject): LogicalType | undefined {
  const {logicalType, type} = schema
  const size = type === 'fixed' ? Number(schema.size) : undefined
  if (logicalType === 'decimal' && (type === 'bytes' || type === 'fixed')) {
    return createDecimal(schema, size)
  }
  if (logicalType === 'uuid' && type === 'string') return UUID_TEXT
  if (logicalType === 'uuid' && size === 16) return UUID_BYTES
  if (logicalType === 'duration' && size === 12) return DURATION
  return TIME_TYPES.find(({name, kind}) => name === logicalType && kind === type)
}

const isWholeAndNotNegative = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 0

function createDecimal(
  {precision, scale = 0}: PlainObject,
  size: number | undefined,
): LogicalType | undefined {
  if (
    !isWholeAndNotNegative(precision) ||
    !isWholeAndNotNegative(scale) ||
    precision === 0 ||
    scale > Math.min(precision, MAX_DIGITS)
  ) {
    return undefined
  }
  // The bits of a fixed type, without the one for the sign, must have room for all digits.
  if (size !== undefined && precision > Math.floor((8 * size - 1) * Math.log10(2))) return undefined

  return {
    name: 'decimal',
    expects: `a number with at most ${precision - scale} digits before the point and ${scale} after it`,
    isDecimal: true,
    // The precision limits the digits without the sign, the point and leading zeros.
    allows: (printed) =>
      printed.length <= precision || printed.replace(/^[-0.]+|\./g, '').length <= precision,
    parse(value) {
      const decimal = typeof value === 'string' ? Decimal.parse(value) : Decimal.from(value)
      const unscaled = decimal?.toUnscaled(scale, Math.min(precision, MAX_DIGITS))
      return unscaled === undefined ? undefined : writeSigned(unscaled, size)
    },
    format(value) {
      const bytes = value as Buffer
      const unscaled = BigInt.asIntN(8 * bytes.length, readUnsigned(bytes))
      const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, '0')
      const whole = `${unscaled < 0n ? '-' : ''}${digits.slice(0, digits.length - scale)}`
      return scale > 0 ? `${whole}.${digits.slice(-scale)}` : whole
    },
  }
}

/** In two's complement, by default with as few bytes as possible. */
function writeSigned(value: bigint, size?: number): Buffer {
  // The sign needs one more bit than the number. A negative number needs as many as `~value`.
  const length = size ?? Math.floor((value < 0n ? ~value : value).toString(2).length / 8) + 1
  const hex = BigInt.asUintN(8 * length, value).toString(16)
  return Buffer.from(hex.padStart(2 * length, '0'), 'hex')
}

const isUuid = (value: unknown): value is string =>
  typeof value === 'string' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)

const UUID_TEXT: LogicalType = {
  name: 'uuid',
  expects: 'a string such as "123e4567-e89b-12d3-a456-426614174000"',
  allows: isUuid,
  parse: (value) => (isUuid(value) ? value : undefined),
}

const UUID_BYTES: LogicalType = {
  name: 'uuid',
  expects: `${UUID_TEXT.expects}, or 16 bytes in base64`,
  parse: (value) => (isUuid(value) ? Buffer.from(value.replaceAll('-', ''), 'hex') : undefined),
}

const DURATION_PARTS = ['months', 'days', 'milliseconds']

const DURATION: LogicalType = {
  name: 'duration',
  expects: '{"months": 0, "days": 1, "milliseconds": 0}, or 12 bytes in base64',
  parse(value) {
    if (!isMap(value) || Object.keys(value).length !== DURATION_PARTS.length) return undefined

    const bytes = Buffer.alloc(12)
    for (const [i, name] of DURATION_PARTS.entries()) {
      const part = value[name]
      if (!isWholeAndNotNegative(part) || part >= 2 ** 32) return undefined
      bytes.writeUInt32LE(part, 4 * i)
    }
    return bytes
  },
}
