import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {joinWithAnd, shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {listStoredSubjects, streamNames} from '#core/jetstream/api/streams.ts'
import {overlap} from '#core/message/subject.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'
import {type Change, inNameOrder, isStreamChange, type StreamChange} from './change.ts'
import {createReleaseFinder, gainedSubjects, releasedSubjects} from './relations.ts'

/**
 * Adds a problem to changes with a subject that another stream stores: the server would refuse
 * them.
 */
export async function markOverlaps(api: JetStreamApi, changes: Change[]): Promise<void> {
  const streams = changes.filter(isStreamChange)
  const byName = new Map(streams.map((change) => [change.stream, change]))
  const gained = streams.flatMap((change) =>
    gainedSubjects(change).map((subject) => ({change, subject})),
  )

  const created = new SubjectIndex<StreamChange>()
  for (const {change, subject} of gained) {
    if (change.action === 'create') created.add(subject, change)
  }

  /** Whether a stream that stores a subject now will still do so after its own change, if any. */
  const keepsSubject = (name: string, subject: string) => {
    const change = byName.get(name)
    if (!change || change.forbidden) return true
    return listStoredSubjects(change.after).some((one) => overlap(one, subject))
  }

  await forEachConcurrently(gained, CONCURRENCY.requests, async ({change, subject}) => {
    // The server refuses an overlap itself, so this request is optional. But a stream that is
    // created again is deleted by then, so for it the request is also sent with --minimal-requests.
    // If the user may not send it, no owner is found.
    const ownersApi = change.action === 'recreate' ? api : api.asOptional
    const presentOwners = (await ownersApi.ifPermitted((api) => streamNames(api, subject))) ?? []
    const owner = presentOwners.find(
      (name) => name !== change.stream && keepsSubject(name, subject),
    )

    const other = findOtherChange(created.overlapping(subject), change)
    if (owner !== undefined) change.problem ??= `${subject} is already stored by stream ${owner}`
    else if (other) change.problem ??= `${subject} is also a subject of stream ${other.stream}`
  })
  markMoves(streams)
}

function findOtherChange(
  changes: Iterable<StreamChange>,
  own: StreamChange,
): StreamChange | undefined {
  for (const change of changes) if (change !== own) return change
  return undefined
}

/**
 * Sets the `previousOwners` of changes that take subjects from another stream. Adds a problem to
 * streams that exchange subjects, because the server cannot change them at the same time.
 */
function markMoves(streams: StreamChange[]): void {
  const findReleasingChanges = createReleaseFinder(streams)
  for (const change of streams) {
    const owners = findReleasingChanges(change)
    if (owners.length === 0) continue
    change.previousOwners = owners.map(({stream}) => stream).sort()
    const cycle = findCycle(change, findReleasingChanges)
    if (cycle) change.problem ??= exchangeProblem(change, cycle)
  }
}

/**
 * The cycle of changes in which each needs a subject of the next; undefined if the change is in no
 * cycle.
 */
function findCycle(
  change: StreamChange,
  findReleasingChanges: (change: StreamChange) => StreamChange[],
): StreamChange[] | undefined {
  const seen = new Set<StreamChange>()
  const follow = (one: StreamChange): StreamChange[] | undefined => {
    if (seen.has(one)) return one === change ? [] : undefined
    seen.add(one)
    for (const other of findReleasingChanges(one)) {
      const others = follow(other)
      if (others) return [one, ...others]
    }
    return undefined
  }
  return follow(change)
}

/** Describes how to exchange subjects: one of the streams has to release its subjects first. */
function exchangeProblem(change: StreamChange, cycle: StreamChange[]): string {
  const [first, ...others] = inNameOrder(cycle) as [StreamChange, ...StreamChange[]]
  if (change !== first) {
    return `it exchanges subjects with stream ${first.stream}: see the error for that stream`
  }

  const released = releasedSubjects(first)
  const kept = listStoredSubjects(first.before).filter((subject) => !released.includes(subject))

  // The subject of a stream without subjects is its name.
  const subjects = (kept.length > 0 ? kept : [first.stream]).join(',')
  const command = shellLine`nats stream edit ${first.stream} --subjects ${subjects}`
  const names = joinWithAnd(others.map(({stream}) => stream))
  return `it exchanges subjects with ${names}: run \`${command}\`, then apply again (${joinWithAnd(released)} is not stored in between)`
}
