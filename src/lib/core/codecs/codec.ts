import type {ValueType} from '#core/expression/types.ts'
import type {Part} from './unedited.ts'

/** Reads and writes bodies in one format. The methods throw an error for a wrong body or value. */
export type Codec = {
  /** For errors: `json`, `protobuf shop.Order`. */
  name: string
  /**
   * Returns a value that JSON can represent; whole numbers can be bigints.
   *
   * @param note called with information that the value lacks, as the end of a sentence about the
   *   body
   */
  decode(body: Buffer, note?: (text: string) => void): unknown
  /**
   * Returns the value for filters and templates, if that differs from the printed one: with the
   * fields that have their default value, under all their names, and with numbers that are printed
   * as text.
   */
  inspect?(body: Buffer): unknown
  /** The type of that value, if a schema describes it. */
  type?: ValueType
  /** The codec of another type of the same schema, or undefined if the schema has no such type. */
  withType?(name: string): Codec | undefined
  encode(value: unknown): Uint8Array
  /** The values of a body with their bytes, for formats that have more types than JSON. */
  split?(body: Buffer): Part
  /**
   * Converts the numbers of JSON for `encode`. By default they are doubles, and bigints above 2^53.
   */
  parseNumber?(text: string): unknown
  /** Whether an empty body is a value, such as a message without fields. */
  mayBeEmpty?: boolean
}

/**
 * Compresses and decompresses bodies. `decompress` refuses more than `limit` bytes, without
 * allocating them.
 */
export type Compression = {
  decompress(body: Buffer, limit: number): Buffer
  compress(body: Uint8Array): Uint8Array
}
