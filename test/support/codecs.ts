import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Codec} from '../../src/lib/bodies/codec.ts'
import {openAvro} from '../../src/lib/bodies/formats/avro.ts'
import {encodeJson} from '../../src/lib/bodies/formats/json-input.ts'
import {printJson} from '../../src/lib/bodies/print-json.ts'
import {toJson} from '../../src/lib/json.ts'

export const fromHex = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex')

/** What `--decode --raw` prints for a body, which can be given in hex. */
export function decode(codec: Codec, body: Buffer | string, notes: string[] = []): string {
  return printJson(codec.decode(typeof body === 'string' ? fromHex(body) : body, (text) => notes.push(text)))
}

/** What `--encode` sends. */
export const encode = (codec: Codec, json: string): Buffer => Buffer.from(encodeJson(json, codec))

let schemas = 0

export function openAvroSchema(folder: string, schema: unknown): Codec {
  const path = join(folder, `${schemas++}.avsc`)
  writeFileSync(path, toJson(schema))
  return openAvro(path)
}

/** A long in the binary encoding of Avro. */
export function avroLong(value: number | bigint): Buffer {
  const bytes: number[] = []
  let rest = value < 0 ? -2n * BigInt(value) - 1n : 2n * BigInt(value)
  for (; rest > 127n; rest /= 128n) bytes.push(128 + Number(rest % 128n))
  return Buffer.from([...bytes, Number(rest)])
}

export const avroBytes = (bytes: Buffer | string): Buffer =>
  Buffer.concat([avroLong(Buffer.byteLength(bytes)), Buffer.from(bytes)])

/** @param blocks the number of values, and their compressed bytes */
export function avroContainer(schema: unknown, blocks: [number, Buffer][], codec = 'null'): Buffer {
  const sync = Buffer.alloc(16, 7)
  const metadata = ['avro.schema', JSON.stringify(schema), 'avro.codec', codec].map(avroBytes)
  const data = blocks.flatMap(([count, bytes]) => [avroLong(count), avroBytes(bytes), sync])
  return Buffer.concat([Buffer.from('Obj\x01'), avroLong(2), ...metadata, avroLong(0), sync, ...data])
}

/** The same text for all spellings of a number. */
export function normalizeNumber(text: string): string {
  const [, sign, whole, fraction = '', exponent = '0'] = /^(-?)(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(text) ?? []
  if (whole === undefined) return text
  const digits = `${whole}${fraction}`.replace(/^0+/, '')
  const short = digits.replace(/0+$/, '')
  return short === '' ? '0' : `${sign}${short}e${Number(exponent) - fraction.length + digits.length - short.length}`
}

/** Parses JSON with each number as a text that begins with `#`, so that values can be compared exactly. */
export function parseExactly(json: string): unknown {
  const mark = (token: string) => (token.startsWith('"') ? token : `"#${normalizeNumber(token)}"`)
  return JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, mark))
}

/** Numbers at the limits of the types, in several spellings. */
export const HARD_NUMBERS =
  `0 -1 1.0 1.5 0.1 12.345 1e3 255 65536 16777217 2147483647 2147483648 -2147483648 -2147483649
  4294967295 4294967296 1766687142000 9007199254740991 9007199254740993 9007199254740993.0 -9007199254740993 1e17
  9.007199254740993e15 9223372036854775807 9223372036854775809 -9223372036854775809 18446744073709551615
  18446744073709551617 1e20 1e21 123456789012345678901234567890 1e39 1e308 1e309 5e-324 1e-400 3.141592653589793
  3.14159265358979323846 1767225600.123456789`.split(/\s+/)
