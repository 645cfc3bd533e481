import {parseNanoseconds} from '#core/base/units.ts'
import {decodeHeaders} from './headers.ts'

const NAME = 'Nats-TTL'

/** The value of the TTL header in a header block. */
export const findTtlText = (block: Buffer): string | undefined =>
  block.includes(NAME) ? decodeHeaders(block).find(([name]) => name === NAME)?.[1] : undefined

/** The TTL in a header block, in nanoseconds; Infinity for `never`. */
export const findTtl = (block: Buffer): number | undefined => parseTtl(findTtlText(block))

/** Like `findTtl`, for the value of the header. */
export function parseTtl(value: string | undefined): number | undefined {
  if (!value) return undefined

  if (value.toLowerCase() === 'never') return Infinity
  // A number without a unit means seconds.
  return Number(parseNanoseconds(/^\d+$/.test(value) ? `${value}s` : value)) || undefined
}
