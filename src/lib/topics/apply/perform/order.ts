import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {Change} from '../plan/change.ts'
import {findNeeds, releasesStorage} from '../plan/needs.ts'
import {RehearsalError} from './recreate.ts'
import {NO_ROOM} from './rehearse.ts'

/** A change, and the earlier changes that it must wait for. */
export type Ordered = {change: Change; needed: Change[]}

/** Tries a change. `postponed`: nothing was changed, and it may succeed after other changes. */
type Attempt = (one: Ordered) => Promise<'finished' | 'postponed'>

/**
 * Tries each change after those that it needs. Only the server knows all limits, so postponed
 * changes are tried again for as long as others finish.
 *
 * @returns the changes in the order of their first attempts
 */
export async function tryInOrder(
  changes: Change[],
  attempt: Attempt,
  concurrency = Infinity,
): Promise<Change[]> {
  const stages = toStages(changes).filter(({length}) => length > 0)
  let postponed: Ordered[] = []
  for (const stage of stages) {
    const hasKeys = stage[0]!.change.kind === 'key'
    const limit = Math.min(concurrency, hasKeys ? CONCURRENCY.requests : CONCURRENCY.tasks)
    let tried = [...postponed, ...stage]
    postponed = await tryEach(tried, attempt, limit)
    while (postponed.length < tried.length) {
      tried = postponed
      postponed = await tryEach(tried, attempt, 1)
    }
  }
  return stages.flat().map(({change}) => change)
}

/** Returns the changes that were postponed. */
async function tryEach(list: Ordered[], attempt: Attempt, limit: number): Promise<Ordered[]> {
  const running = new Map<Change, Promise<void>>()
  const postponed = new Set<Ordered>()
  const run = async (one: Ordered) => {
    await Promise.all(one.needed.map((other) => running.get(other)))
    if ((await attempt(one)) === 'postponed') postponed.add(one)
  }

  await forEachConcurrently(list, limit, (one) => {
    const finished = run(one)
    running.set(one.change, finished)
    return finished
  })
  return list.filter((one) => postponed.has(one))
}

const CAUSED_BY_OTHERS: number[] = [
  ...NO_ROOM,
  ErrorCode.MaximumConsumersLimit,
  ErrorCode.MaximumStreamsLimit,
  ErrorCode.MirrorMaxMessageSizeTooBig,
  ErrorCode.SourceMaxMessageSizeTooBig,
]

/** Whether the change of another stream or consumer can remove the cause of an error. */
export function canBePostponed(error: unknown): boolean {
  if (error instanceof RehearsalError) return true
  if (!(error instanceof ApiError)) return false
  // The codes of these descriptions also have other causes.
  return (
    CAUSED_BY_OTHERS.includes(error.errCode) ||
    /detected cycle|insufficient storage/.test(error.description)
  )
}

/**
 * Whether a change comes before those that only use up storage. Creating something again needs room
 * for a temporary stream, and a subject that moves is not stored until its new stream has it.
 */
const isEarly = (change: Change): boolean =>
  releasesStorage(change) ||
  change.action === 'recreate' ||
  (change.kind === 'stream' && change.previousOwners !== undefined)

/**
 * Sorts changes into the early ones, the other streams and consumers, and the keys. Each follows
 * those that it needs, unless they need each other.
 */
function toStages(changes: Change[]): Ordered[][] {
  const needs = findNeeds(changes)
  const begun = new Set<Change>()
  const placed = new Set<Change>()

  const placeAfterNeeds = (change: Change): Ordered[] => {
    if (begun.has(change)) return []
    begun.add(change)
    const earlier = needs.get(change)!.flatMap(placeAfterNeeds)
    // In a cycle, a needed change is begun but not yet placed. It is not waited for.
    const needed = needs.get(change)!.filter((other) => placed.has(other))
    placed.add(change)
    return [...earlier, {change, needed}]
  }

  const configs = changes.filter(({kind}) => kind !== 'key')
  // The lists overlap. A change stays in the first stage that reaches it.
  return [configs.filter(isEarly), configs, changes].map((stage) => stage.flatMap(placeAfterNeeds))
}
