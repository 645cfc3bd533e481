import {type Change, isStreamChange} from '../plan/change.ts'
import {createReleaseFinder, listOriginStreams} from '../plan/relations.ts'

/** A change, and the earlier changes that it must wait for. */
export type Ordered = {change: Change; needed: Change[]}

/**
 * Sorts changes so that each follows those that it needs. If changes need each other, the first of
 * them goes first.
 */
export function inOrder(changes: Change[]): Ordered[] {
  const ordered: Ordered[] = []
  const done = new Set<Change>()
  const begun = new Set<Change>()
  const neededBy = dependencies(changes)

  const visit = (change: Change) => {
    if (begun.has(change)) return
    begun.add(change)
    const needed = neededBy(change)
    for (const other of needed) visit(other)
    ordered.push({change, needed: needed.filter((other) => done.has(other))})
    done.add(change)
  }

  for (const change of changes) visit(change)
  return ordered
}

function dependencies(changes: Change[]): (change: Change) => Change[] {
  const streams = changes.filter(isStreamChange)
  const byName = new Map(streams.map((change) => [change.stream, change]))
  const deleted = streams.filter(({action}) => action === 'delete')
  const releasing = createReleaseFinder(streams)

  return (change) => {
    if (change.kind !== 'stream') return [byName.get(change.stream) ?? []].flat()
    // Mirrors are deleted before their origins.
    if (change.action === 'delete') {
      return deleted.filter(({before}) => listOriginStreams(before).includes(change.stream))
    }

    // Do not wait for an origin that needs a subject of this stream: an origin may be missing at
    // first, but a subject must be free.
    const origins = listOriginStreams(change.after)
      .flatMap((name) => byName.get(name) ?? [])
      .filter(
        (other) =>
          other !== change && other.action !== 'delete' && !releasing(other).includes(change),
      )
    return [...origins, ...releasing(change)]
  }
}
