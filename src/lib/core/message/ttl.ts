import {parseNanoseconds} from '../base/units.ts'
import {decodeHeaders} from './headers.ts'

const NAME = 'Nats-TTL'

/** The TTL in a header block, in nanoseconds; Infinity for `never`. */
export function findTtl(block: Buffer): number | undefined {
  if (!block.includes(NAME)) return undefined

  const [, value = ''] = decodeHeaders(block).find(([name]) => name === NAME) ?? []
  if (value.toLowerCase() === 'never') return Infinity
  // A number without a unit means seconds.
  return Number(parseNanoseconds(/^\d+$/.test(value) ? `${value}s` : value)) || undefined
}
