import {counted} from '#core/output/human.ts'
import type {DeliveryCheck} from './check.ts'
import {countNumbers} from './ranges.ts'

const MAX_RANGES = 20

/** `sequences 5, 101-200`; undefined if none are known. */
export function describeLostSequences(delivery: DeliveryCheck): string | undefined {
  const {lost_sequences: ranges, lost_sequences_exact: isExact} = delivery
  if (ranges.length === 0) return undefined

  const listed = ranges
    .slice(0, MAX_RANGES)
    .map(([first, last]) => (first === last ? first : `${first}-${last}`))
  const more = ranges.length - MAX_RANGES
  return [
    ...(isExact ? [] : ['approximately']),
    countNumbers(ranges) === 1 ? 'sequence' : 'sequences',
    listed.join(', '),
    ...(more > 0 ? [`and ${counted(more, 'more range')} (see --json)`] : []),
  ].join(' ')
}
