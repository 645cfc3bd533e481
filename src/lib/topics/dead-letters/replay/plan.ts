// A replay publishes a "copy" of each "original", the message that a consumer gave up on. This file
// plans that without changing anything. If the user is asked, the command plans again after the
// confirmation. A copy has the same Nats-Msg-Id in every run with the same --to, so that a later
// run can recognize it and complete the work. publish.ts carries out the plan.

import {CliError, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {counted, nanoDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Letter} from '../letters.ts'
import {Consumers, listOtherConsumers, type OtherConsumer} from './consumers.ts'
import {
  addOtherLetters,
  listOriginalsToDelete,
  originKey,
  planCopies,
  type ReplayCopy,
} from './copies.ts'
import {planRoom, type Room} from './limits.ts'
import type {OriginalMessage} from './originals.ts'
import {discardsOldAtLimit, listSizeLimits, Places} from './places.ts'
import {findEarlierCopies} from './search.ts'
import {checkNoValues, checkTargets, findRefusal} from './targets.ts'

/** Everything that a replay will do. */
export type Plan = Room & {
  /** Copies that an earlier run has stored. Only their originals and letters are left to delete. */
  earlierCopies: ReplayCopy[]
  /** The consumers of the streams that store the copies. */
  consumers: Consumers
  otherConsumers: OtherConsumer[]
  /** What the user must know, besides what is published and deleted. */
  warnings: string[]
}

type Options = {
  /** All dead letters, also those that are not selected. */
  all: Letter[]
  to: string | undefined
  reporter: Reporter
}

/** A copy that expires this soon (ns) can be gone before somebody has looked at it. */
const SHORT_AGE = 3600 * 1e9

/**
 * Finds out where the copy of each message will be stored, who receives it and what it deletes.
 * Changes nothing.
 *
 * @throws CliError if that is not known, or a message could be lost
 */
export async function planReplay(
  api: JetStreamApi,
  originals: OriginalMessage[],
  {all, to, reporter}: Options,
): Promise<Plan> {
  if (to === undefined) checkNoValues(originals)
  const places = await Places.read(
    api,
    originals.map(({origin}) => origin),
  )

  const copies = await planCopies(places, originals, to)
  if (to === undefined) await addOtherLetters(api, places, copies, all, reporter)

  const consumers = await Consumers.read(copies)
  const earlier = await findEarlierCopies(copies, reporter)
  const wanted = copies.filter((copy) => !earlier.has(copy))
  await checkTargets(wanted, consumers)

  const refused = new Map<ReplayCopy, string>()
  for (const copy of wanted) {
    const reason = findRefusal(copy, consumers)
    if (reason) refused.set(copy, reason)
  }
  const room = await planRoom(
    places.domains,
    wanted.filter((copy) => !refused.has(copy)),
    consumers,
  )

  return {
    ...room,
    refused: new Map([...refused, ...room.refused]),
    earlierCopies: [...earlier],
    consumers,
    otherConsumers: listOtherConsumers(room.copies, consumers),
    warnings: room.copies.length > 0 ? listWarnings(room.copies, places, consumers) : [],
  }
}

function listWarnings(copies: ReplayCopy[], places: Places, consumers: Consumers): string[] {
  const warnings = new Set([
    ...places.gaps.map(
      (gap) => `Other streams may store the copies, too, and delete messages for them: ${gap}`,
    ),
    ...[...consumers.gaps.values()].map((gap) => `Other consumers may receive the copies: ${gap}`),
  ])

  const instructions = new Set(copies.flatMap(({originals}) => originals[0].instructions))
  if (instructions.size > 0) {
    warnings.add(`Omitting JetStream control headers: ${[...instructions].join(', ')}`)
  }

  let unreceived = 0
  for (const copy of copies) {
    const [entry] = copy.places
    const {name, retention, max_age: maxAge = 0} = entry.stream.config
    const isReceived = copy.places.some(
      (place) => consumers.gaps.has(place.key) || consumers.find(place).length > 0,
    )
    if (retention === 'workqueue' && !isReceived) unreceived++

    for (const {config} of copy.places.map(({stream}) => stream)) {
      if (config.retention === 'limits' || !discardsOldAtLimit(config)) continue
      const limits = listSizeLimits(config).join(' or ')
      warnings.add(
        `${config.name} deletes its oldest jobs at its limit (${limits}), including replayed ones`,
      )
    }

    const leavesStream = listOriginalsToDelete(copy).some(
      (original) => originKey(original) !== entry.key,
    )
    if (leavesStream && maxAge > 0 && maxAge < SHORT_AGE) {
      warnings.add(`${name} deletes the copies after ${nanoDuration(maxAge)}`)
    }
  }

  if (unreceived > 0) {
    warnings.add(`No consumer receives ${counted(unreceived, 'message')} at present`)
  }

  return [...warnings]
}

/** The originals that a plan deletes from their streams. */
export const listDeleted = ({copies, earlierCopies}: Plan): OriginalMessage[] =>
  [...copies, ...earlierCopies].flatMap(listOriginalsToDelete)

/** @throws CliError (8) if a new plan does more than the one that the user has confirmed */
export function checkAsConfirmed(confirmed: Plan, plan: Plan): void {
  const losses = new Map(confirmed.losses.map(({key, loss}) => [key, loss.messages]))
  const others = new Set(
    confirmed.otherConsumers.map(({stream, consumer}) => `${stream} ${consumer}`),
  )
  const doesMore =
    plan.copies.length > confirmed.copies.length ||
    plan.refused.size > confirmed.refused.size ||
    listDeleted(plan).length > listDeleted(confirmed).length ||
    (plan.originalsToHold.length > 0 && confirmed.originalsToHold.length === 0) ||
    plan.losses.some(({key, loss}) => loss.messages > (losses.get(key) ?? 0)) ||
    plan.otherConsumers.some(({stream, consumer}) => !others.has(`${stream} ${consumer}`))
  if (!doesMore) return
  throw new CliError('streams or consumers have changed meanwhile: nothing was published', {
    exitCode: ExitCode.Conflict,
    hint: 'run the command again to see the updated plan',
  })
}
