import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {listOrigins} from '#core/jetstream/loss/origins.ts'

/** Whether a stream mirrors or sources another one of its account. */
export const copiesFrom = (copy: StreamConfig | undefined, origin: StreamConfig | undefined) =>
  listOrigins(copy).some(({name, external}) => name === origin?.name && !external?.api)

/**
 * Puts each item after those that it needs, which are added if they are missing. Otherwise, and in
 * a cycle, items keep their order.
 */
export function sortByNeeds<T>(items: T[], listNeeded: (item: T) => T[]): T[] {
  const seen = new Set<T>()
  const visit = (item: T): T[] => {
    if (seen.has(item)) return []
    seen.add(item)
    return [...listNeeded(item).flatMap(visit), item]
  }
  return items.flatMap(visit)
}
