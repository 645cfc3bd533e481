import {CliError, ExitCode} from '#core/base/errors.ts'
import {groupBy} from '#core/base/group.ts'
import {compareValues, type Integer} from '#core/base/integers.ts'
import {counted, shortList} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {HELD_STREAM} from '../held.ts'
import {type Letter, messageKey} from '../letters.ts'
import {GONE, mayBeStored} from '../messages.ts'
import {listNumbers} from '../problems.ts'
import type {OtherConsumer} from './consumers.ts'
import {listLetters, type ReplayCopy} from './copies.ts'
import type {Effect} from './limits.ts'
import type {Missing, OriginalMessage} from './originals.ts'
import {listDeleted, type Plan} from './plan.ts'
import type {Replayed, Unresolved} from './publish.ts'

/** A selected dead letter that still exists. */
export type RemainingLetter = {
  id: Integer
  store: string
  /** Whether a copy of its message was published. */
  published: 'yes' | 'no' | 'unknown'
  problem: string
}

export type ReplayResult = {
  planned: number
  /** Messages that were published and read back, including those of `already_published`. */
  published: number
  /** Messages that cannot be read. */
  skipped: number
  /** Messages whose copies an earlier run has stored. */
  already_published: number
  /** Originals that were deleted from work queues and interest streams. */
  originals_deleted: number
  /** Consumers that receive copies of messages that they have not given up on. */
  other_consumers: OtherConsumer[]
  /**
   * Older messages that the limits of streams delete for the planned copies; the maximum if
   * `estimated`.
   */
  deleted_by_limits: {stream: string; messages: Integer; estimated: boolean}[]
  /** The dead letters that remain. */
  remaining: RemainingLetter[]
}

/** @param replayed absent if nothing was done */
export function toResult(plan: Plan, missing: Missing[], replayed?: Replayed): ReplayResult {
  const {copies, earlierCopies, refused, otherConsumers, losses} = plan
  const unread = missing.map(({letter: {id, store}, problem, mayBePublished}) => ({
    id,
    store,
    published: mayBePublished ? ('unknown' as const) : ('no' as const),
    problem,
  }))

  const unresolved = [...listRefused(plan), ...(replayed?.unresolved ?? [])].flatMap(
    ([copy, outcome]) => listLetters(copy).map(({id, store}) => ({id, store, ...outcome})),
  )
  return {
    planned: copies.length + earlierCopies.length + refused.size,
    published: replayed ? replayed.published + earlierCopies.length : 0,
    skipped: listProblems(missing).length,
    already_published: earlierCopies.length,
    originals_deleted: replayed?.deletedOriginals.size ?? 0,
    other_consumers: otherConsumers,
    deleted_by_limits: losses.map(({stream, loss}) => ({
      stream: stream.config.name,
      messages: loss.messages,
      estimated: loss.estimated !== undefined,
    })),
    remaining: [...unread, ...unresolved].sort((a, b) => compareValues(a.id, b.id)),
  }
}

export function listRefused({refused}: Plan): [ReplayCopy, Unresolved][] {
  return [...refused].map(([copy, problem]) => [copy, {published: 'no', problem}])
}

/** `12 messages again (also received by ORDERS > MAIL), and delete 3 originals from ORDERS` */
export function describeReplay(plan: Plan, toSubject: string | undefined): string {
  const target = toSubject === undefined ? '' : ` to ${toSubject}`
  const others = plan.otherConsumers.length > 0 ? ` (${describeOthers(plan, toSubject)})` : ''

  const originals = listDeleted(plan)
  const deletions = plan.losses.map(describeEffect)
  if (originals.length > 0) deletions.unshift(describeOriginals(originals))
  if (plan.earlierCopies.length > 0) {
    deletions.push(`the dead letters of ${counted(plan.earlierCopies.length, 'published message')}`)
  }
  const deletion = deletions.length > 0 ? `, and delete ${deletions.join(' and ')}` : ''
  return `${counted(plan.copies.length, 'message')} again${target}${others}${deletion}`
}

/** `also received by ORDERS > MAIL` */
export function describeOthers({otherConsumers}: Plan, toSubject: string | undefined): string {
  const names = shortList(otherConsumers.map(({stream, consumer}) => `${stream} > ${consumer}`))
  return `${toSubject === undefined ? 'also ' : ''}received by ${names.join(', ')}`
}

/** `3 originals from ORDERS` */
export function describeOriginals(originals: OriginalMessage[]): string {
  const streams = [...new Set(originals.map(({config}) => config.name))]
  return `${counted(originals.length, 'original')} from ${streams.join(', ')}`
}

/** `3 older messages from ORDERS (max_msgs)` */
export function describeEffect({stream, loss, limits}: Effect): string {
  const messages = `${loss.estimated ? 'at most ' : ''}${counted(loss.messages, 'older message')}`
  return `${messages} from ${stream.config.name} (${limits.join(', ')})`
}

/**
 * `IDs 1 2 3`.
 *
 * @param hasSeveralStores whether several streams keep dead letters, each with its own IDs
 */
function describeIds(letters: Letter[], hasSeveralStores: boolean): string {
  const parts = [...groupBy(letters, ({store}) => store)].map(
    ([store, own]) =>
      `${listNumbers(own.map(({id}) => id))}${hasSeveralStores ? ` in ${store}` : ''}`,
  )
  return `${letters.length === 1 ? 'ID' : 'IDs'} ${parts.join(', ')}`
}

/** The text about a number of messages whose letters remain, by the value of `published`. */
const OUTCOMES = {
  no: (count: number) => `${counted(count, 'message')} not published`,
  unknown: (count: number) => `${counted(count, 'message')} possibly published`,
  yes: (count: number) =>
    `${counted(count, 'published message')} not removed from the dead letters`,
}

const describeGone = (count: number) =>
  `${counted(count, 'message')} ${GONE}: probably acknowledged too late by a slow worker, or else published by an earlier run`

/** The consumer has not seen whether a worker finished a message after its last ack wait. */
export function describePossiblyFinished({copies}: Plan): string | undefined {
  const hasReachedLimit = (copy: ReplayCopy) =>
    listLetters(copy).some(({cause}) => cause === 'max_deliver')
  const count = copies.filter(hasReachedLimit).length
  if (count === 0) return undefined
  return `${counted(count, 'message')} reached the delivery limit. A slow worker may have finished such a job after the ack wait; a replay then runs it twice`
}

/** A line for each problem, with the IDs of its letters. */
export function describeUnresolved(
  unresolved: Iterable<[ReplayCopy, Unresolved]>,
  hasSeveralStores: boolean,
): string[] {
  const groups = groupBy(unresolved, ([, {published, problem}]) => `${published} ${problem}`)
  return [...groups.values()].map((group) => {
    const [[, {published, problem}]] = group
    const letters = group.flatMap(([copy]) => listLetters(copy))
    return `${OUTCOMES[published](group.length)}: ${problem} (${describeIds(letters, hasSeveralStores)})`
  })
}

/** Reports the messages that are not where a complete replay would have left them. */
export function warnOfLeftovers(
  {undeletedOriginals, isHolding}: Replayed,
  reporter: Reporter,
): void {
  for (const [name, group] of groupBy(undeletedOriginals, ({original}) => original.config.name)) {
    const sequences = listNumbers(group.map(({original}) => original.sequence))
    reporter.inform(
      `${counted(group.length, 'original')} not deleted from ${name}: ${group[0].problem} (sequences ${sequences})`,
    )
  }
  if (isHolding) {
    reporter.inform(
      `The original messages of the remaining dead letters are kept in stream ${HELD_STREAM} for the next replay`,
    )
  }
}

/** The problem of each message. Several letters can be about the same one. */
export const listProblems = (missing: Missing[]): string[] => [
  ...new Map(missing.map(({letter, problem}) => [messageKey(letter), problem])).values(),
]

const DROP_PUBLISHED =
  'their messages were published: run the command again when the cause is fixed, or drop these IDs'
const CHECK_UNKNOWN =
  'if the messages were processed, pass these IDs to `nats dead-letters drop --messages`; otherwise run the command again later'
const DELETE_ORIGINALS =
  'their copies were published: check them with `nats stream get`, then delete them with `nats stream rmm`'
const DROP_MISSING =
  "check them with `nats dead-letters ls`, then delete dead letters without a message: nats dead-letters drop --expression 'not stored'"
const TRY_AGAIN = 'their dead letters remain: run the command again when the cause is fixed'

/** @throws CliError (9) if something is left to do */
export function checkAllReplayed(
  plan: Plan,
  {unresolved, undeletedOriginals}: Replayed,
  missing: Missing[],
  result: object,
): void {
  const outcomes = [...unresolved.values()]
  const fail = (message: string, hint: string) =>
    new CliError(message, {exitCode: ExitCode.Partial, hint, result})
  const count = (published: Unresolved['published']) =>
    outcomes.filter((one) => one.published === published).length

  if (count('unknown') > 0) throw fail(OUTCOMES.unknown(count('unknown')), CHECK_UNKNOWN)
  if (count('yes') > 0) throw fail('some dead letters remain', DROP_PUBLISHED)
  if (undeletedOriginals.length > 0) throw fail('some originals remain', DELETE_ORIGINALS)

  const failure = createUnpublishedError(plan, missing, count('no'), result)
  if (failure) throw failure
}

/**
 * The error (9) about the messages that are not published, if there are some.
 *
 * @param failed the number of copies that were planned, but then not published
 */
export function createUnpublishedError(
  {refused}: Plan,
  missing: Missing[],
  failed: number,
  result: object,
): CliError | undefined {
  const problems = listProblems(missing)
  const gone = listProblems(missing.filter(({mayBePublished}) => mayBePublished)).length
  const unpublished = failed + refused.size + problems.length - gone
  const parts: string[] = []
  if (unpublished > 0) parts.push(OUTCOMES.no(unpublished))
  if (gone > 0) parts.push(describeGone(gone))
  if (parts.length === 0) return undefined

  const hint = problems.every(mayBeStored) ? TRY_AGAIN : DROP_MISSING
  return new CliError(parts.join('; '), {exitCode: ExitCode.Partial, hint, result})
}
