import type {AvroType} from './types.ts'

const EMPTY = 0xc15d213aa4d7a795n

/**
 * The CRC-64-AVRO of a schema, as single objects have it
 * (https://avro.apache.org/docs/1.12.0/specification/#schema-fingerprints).
 */
export function computeFingerprint(type: AvroType): Buffer {
  let crc = EMPTY
  for (const byte of Buffer.from(JSON.stringify(toCanonical(type, new Set())))) {
    crc ^= BigInt(byte)
    for (let bit = 0; bit < 8; bit++) crc = (crc >> 1n) ^ (EMPTY & -(crc & 1n))
  }

  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64LE(crc)
  return bytes
}

/**
 * The Parsing Canonical Form.
 *
 * @param defined the named types that precede this place
 */
function toCanonical(type: AvroType, defined: Set<AvroType>): unknown {
  if ('name' in type && defined.has(type)) return type.name

  defined.add(type)

  switch (type.kind) {
    case 'record': {
      const fields = type.fields.map((field) => ({
        name: field.name,
        type: toCanonical(field.type, defined),
      }))
      return {name: type.name, type: 'record', fields}
    }
    case 'enum':
      return {name: type.name, type: 'enum', symbols: type.symbols}
    case 'fixed':
      return {name: type.name, type: 'fixed', size: type.size}
    case 'array':
      return {type: 'array', items: toCanonical(type.items, defined)}
    case 'map':
      return {type: 'map', values: toCanonical(type.values, defined)}
    case 'union':
      return type.branches.map((branch) => toCanonical(branch, defined))
    default:
      return type.kind
  }
}
