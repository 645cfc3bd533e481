import type {Json} from '#core/base/json.ts'
import {listStoredSubjects, type StreamConfig} from '#core/jetstream/api/streams.ts'
import {listOrigins} from '#core/jetstream/loss/origins.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'

type Changed = {before?: Json; after?: Json}

/** The streams of this account that a stream mirrors or sources from. */
export const listOriginStreams = (config: StreamConfig | undefined): string[] =>
  listOrigins(config).flatMap(({name, external}) => (external ? [] : [name]))

/** The subjects that a change adds to a stream. */
export function gainedSubjects({before, after}: Changed): string[] {
  const old = listStoredSubjects(before)
  return listStoredSubjects(after).filter((subject) => !old.includes(subject))
}

/**
 * Returns a function that finds the changes that must release a subject before another change can
 * add it to its stream. A subject belongs to one stream at a time.
 */
export function createReleaseFinder<T extends Changed>(changes: T[]): (change: T) => T[] {
  const released = new SubjectIndex<T>()
  for (const change of changes) {
    for (const subject of releasedSubjects(change)) released.add(subject, change)
  }

  return (change) => {
    const found = new Set(
      gainedSubjects(change).flatMap((subject) => [...released.overlapping(subject)]),
    )
    found.delete(change)
    return [...found]
  }
}

/** The subjects that a change removes from a stream. */
export const releasedSubjects = ({before, after}: Changed): string[] =>
  gainedSubjects({before: after, after: before})
