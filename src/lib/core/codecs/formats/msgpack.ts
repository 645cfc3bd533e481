import {encode} from '@msgpack/msgpack'
import {MAX_UINT64} from '#core/base/integers.ts'
import {copyDeeply} from '#core/base/objects.ts'
import type {Codec} from '../codec.ts'
import {MAX_DEPTH} from '../limits.ts'
import {PartRecorder} from '../unedited.ts'
import {Decimal} from './decimal.ts'
import {MsgpackReader} from './msgpack-reader.ts'

const MIN_INT64 = -(2n ** 63n)

/** Also records the bytes of each value, so that --encode can keep those that were not edited. */
class PartReader extends MsgpackReader {
  readonly recorder = new PartRecorder()

  protected override readValue(): unknown {
    const start = this.at
    return this.recorder.record(() => ({
      value: super.readValue(),
      bytes: this.body.subarray(start, this.at),
    }))
  }
}

export const msgpack: Codec = {
  name: 'msgpack',
  decode: (body, note) => new MsgpackReader(body, note).readBody(),
  split(body) {
    const reader = new PartReader(body)
    reader.readBody()
    return reader.recorder.root
  },
  // The library counts the innermost value as a level.
  encode: (value) =>
    encode(copyDeeply(value, toLibraryNumber), {useBigInt64: true, maxDepth: MAX_DEPTH + 1}),
}

/**
 * The library writes a whole number above 32 bits as a float, unless it is a bigint. It cuts a
 * bigint to 64 bits without an error, so a larger one must become a double.
 */
function toLibraryNumber(value: unknown): unknown {
  if (typeof value === 'number') return needs64Bits(value) ? BigInt(value) : value
  if (typeof value === 'bigint') {
    return value > MAX_UINT64 || value < MIN_INT64 ? toEqualDouble(value) : value
  }
  return value
}

const needs64Bits = (value: number) =>
  Number.isSafeInteger(value) && (value >= 2 ** 32 || value < -(2 ** 31))

/**
 * Converts a bigint to the double that is printed with the same digits, apart from zeros at the
 * end. A decoded double such as 1e20 is printed as a whole number, and so comes back as a bigint.
 *
 * @throws Error if the double would have other digits
 */
function toEqualDouble(value: bigint): number {
  const double = Number(value)
  if (Decimal.from(value)?.digits === Decimal.from(double)?.digits) return double
  throw new Error(`MessagePack has no whole number as large as ${value}`)
}
