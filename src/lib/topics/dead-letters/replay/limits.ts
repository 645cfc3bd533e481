import {groupBy} from '#core/base/group.ts'
import {plus} from '#core/base/integers.ts'
import {
  estimatePublication,
  type Limit,
  type Publication,
  type StreamEffect,
} from '#core/jetstream/loss/publication.ts'
import type {Routes} from '#core/jetstream/loss/routes.ts'
import {streamKey} from '../origin.ts'
import {refuse} from '../problems.ts'
import type {Consumers} from './consumers.ts'
import {listOriginalsToDelete, originKey, type ReplayCopy} from './copies.ts'
import type {OriginalMessage} from './originals.ts'
import {listEssential} from './targets.ts'

/** `key` identifies the stream among those of all domains. */
export type Effect = StreamEffect & {key: string}

/** What the limits of streams mean for some copies. */
export type Room = {
  /** The copies for which there is room. */
  copies: ReplayCopy[]
  /** Why there is none for the others. */
  refused: Map<ReplayCopy, string>
  /** Originals that must move to HELD_STREAM before the copies fit into their streams. */
  originalsToHold: OriginalMessage[]
  /** Streams that delete older messages. */
  losses: Effect[]
}

/** The errors of servers. */
const EXCEEDED: Record<Limit, string> = {
  max_msgs: 'maximum messages exceeded',
  max_bytes: 'maximum bytes exceeded',
  max_msgs_per_subject: 'maximum messages per subject exceeded',
}

/**
 * Finds out which copies fit within the limits of their streams. If a stream would reach a limit,
 * the originals that the replay deletes from it anyway are taken out first. Copies that a stream
 * would still refuse are left out.
 *
 * @throws CliError if a limit would delete copies, unprocessed messages, or originals that are not
 *   published yet
 */
export async function planRoom(
  domains: Routes[],
  copies: ReplayCopy[],
  consumers: Consumers,
): Promise<Room> {
  let effects = await estimate(domains, copies, [])
  const fullStreams = new Set(effects.filter(reachesLimit).map(({key}) => key))
  const originalsToHold = copies
    .flatMap(listOriginalsToDelete)
    .filter((original) => fullStreams.has(originKey(original)))
  if (originalsToHold.length > 0) effects = await estimate(domains, copies, originalsToHold)

  const byKey = new Map(effects.map((effect) => [effect.key, effect]))
  const listEffects = (copy: ReplayCopy) =>
    listEssential(copy, consumers).flatMap(({key}) => byKey.get(key) ?? [])

  const refused = new Map<ReplayCopy, string>()
  for (const copy of copies) {
    const {refusesAt, stream} = listEffects(copy).find((effect) => effect.refusesAt) ?? {}
    if (refusesAt) {
      refused.set(
        copy,
        `${EXCEEDED[refusesAt]}: raise ${refusesAt} of stream ${stream?.config.name}, or select fewer`,
      )
    }
  }

  // Fewer copies have other effects, and fewer originals make room for them.
  if (refused.size > 0) {
    const withoutRefused = await planRoom(
      domains,
      copies.filter((copy) => !refused.has(copy)),
      consumers,
    )
    return {...withoutRefused, refused: new Map([...refused, ...withoutRefused.refused])}
  }

  const dropping = copies.flatMap(listEffects).find(({dropsNew}) => dropsNew)
  if (dropping) throw refuseLoss(dropping, 'would not keep all copies')

  const losses = effects.filter(({loss}) => loss.messages > 0)
  for (const effect of losses) {
    if (effect.stream.config.retention !== 'limits') {
      throw refuseLoss(effect, 'would delete older, unprocessed messages')
    }
    if (mayDeleteOriginalsEarly(effect, copies)) {
      throw refuseLoss(effect, 'could delete messages before they are replayed')
    }
  }

  return {copies, refused, originalsToHold, losses}
}

/** Whether a stream would delete old messages, delete some of the copies, or refuse copies. */
const reachesLimit = ({loss, dropsNew, refusesAt}: Effect) =>
  loss.messages > 0 || dropsNew || refusesAt !== undefined

function refuseLoss({stream, limits}: Effect, what: string): Error {
  return refuse(
    `stream ${stream.config.name} ${what}, because of ${limits.join(' and ')}`,
    'raise the limit with `nats stream edit`, select fewer dead letters, or choose another subject with --to',
  )
}

/** @param removed originals that are deleted before the copies are published */
async function estimate(
  domains: Routes[],
  copies: ReplayCopy[],
  removed: OriginalMessage[],
): Promise<Effect[]> {
  const toPublication = ({subject, size}: ReplayCopy | OriginalMessage): Publication => ({
    subject,
    messages: 1,
    size,
  })

  const effects = domains.map(async (routes) => {
    const inDomain = removed.filter(({origin}) => origin.api.prefix === routes.api.prefix)
    const groups = [...groupBy(inDomain, ({config}) => config.name)]
    const byStream = new Map(
      groups.map(([name, originals]) => [name, originals.map(toPublication)]),
    )
    const found = await estimatePublication(routes, copies.map(toPublication), byStream)
    return found.map((effect) => ({
      ...effect,
      key: streamKey(routes.api, effect.stream.config.name),
    }))
  })
  return (await Promise.all(effects)).flat()
}

/**
 * Whether a stream may delete an original for the copy of another one, before its own copy is
 * stored.
 */
function mayDeleteOriginalsEarly(
  {key, stream: {state}, loss, limits}: Effect,
  copies: ReplayCopy[],
): boolean {
  const arriving = copies.filter(({places}) => places.some((place) => place.key === key))
  // Such a copy is stored once in this stream, which has its original on the same subject.
  const isBesideOriginal = ({places, originals: [original]}: ReplayCopy) => {
    const here = places.filter((place) => place.key === key)
    return originKey(original) === key && here.length === 1 && here[0]?.subject === original.subject
  }

  // Copies are published in the order of their originals. If each deletes one message, that is at
  // most its original.
  const deletesOneEach = !limits.includes('max_bytes') || arriving.length === 1
  if (deletesOneEach && arriving.every(isBesideOriginal)) return false

  const subjects = new Set(arriving.flatMap(({places}) => places.map(({subject}) => subject)))
  // `max_msgs` and `max_bytes` delete the oldest messages. This sequence is an upper bound: it
  // assumes that all gaps (`num_deleted`) lie among those messages.
  const firstSurviving = plus(state.first_seq, plus(loss.messages, state.num_deleted ?? 0))
  return copies.some(({originals: [original]}) => {
    if (originKey(original) !== key) return false
    return (
      original.sequence < firstSurviving ||
      (limits.includes('max_msgs_per_subject') && subjects.has(original.subject))
    )
  })
}
