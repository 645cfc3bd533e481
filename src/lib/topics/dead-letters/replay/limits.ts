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
import {listStuck, originKey, type ReplayCopy} from './copies.ts'
import type {OriginalMessage} from './originals.ts'
import {listEssential} from './targets.ts'

export type Effect = StreamEffect & {key: string}

/** What the limits of streams mean for some copies. */
export type Room = {
  /** The copies for which there is room. */
  copies: ReplayCopy[]
  /** Why there is none for the others. */
  refused: Map<ReplayCopy, string>
  /** Originals that must leave their streams before the copies fit. */
  inTheWay: OriginalMessage[]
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
 * @throws CliError if a limit would delete copies, unprocessed messages, or originals that are not
 *   published yet
 */
export async function planRoom(
  domains: Routes[],
  copies: ReplayCopy[],
  consumers: Consumers,
): Promise<Room> {
  let effects = await estimate(domains, copies, [])
  const crowded = new Set(effects.filter(isCrowded).map(({key}) => key))
  const inTheWay = copies.flatMap(listStuck).filter((original) => crowded.has(originKey(original)))
  if (inTheWay.length > 0) effects = await estimate(domains, copies, inTheWay)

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

  if (refused.size > 0) {
    const rest = await planRoom(
      domains,
      copies.filter((copy) => !refused.has(copy)),
      consumers,
    )
    return {...rest, refused: new Map([...refused, ...rest.refused])}
  }

  const dropping = copies.flatMap(listEffects).find(({dropsNew}) => dropsNew)
  if (dropping) throw refuseLoss(dropping, 'would not keep all copies')

  const losses = effects.filter(({loss}) => loss.messages > 0)
  for (const effect of losses) {
    if (effect.stream.config.retention !== 'limits') {
      throw refuseLoss(effect, 'would delete older, unprocessed messages')
    }
    if (deletesOriginals(effect, copies)) {
      throw refuseLoss(effect, 'could delete messages before they are replayed')
    }
  }

  return {copies, refused, inTheWay, losses}
}

const isCrowded = ({loss, dropsNew, refusesAt}: Effect) =>
  loss.messages > 0 || dropsNew || refusesAt !== undefined

function refuseLoss({stream, limits}: Effect, what: string): Error {
  return refuse(
    `stream ${stream.config.name} ${what}, because of ${limits.join(' and ')}`,
    'raise the limit with `nats stream edit`, select fewer dead letters, or choose another subject with --to',
  )
}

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
    const own = removed.filter(({origin}) => origin.api.prefix === routes.api.prefix)
    const groups = [...groupBy(own, ({config}) => config.name)]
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
function deletesOriginals(
  {key, stream: {state}, loss, limits}: Effect,
  copies: ReplayCopy[],
): boolean {
  const arriving = copies.filter(({places}) => places.some((place) => place.key === key))
  const replacesOwn = ({places, originals: [original]}: ReplayCopy) => {
    const here = places.filter((place) => place.key === key)
    return originKey(original) === key && here.length === 1 && here[0]?.subject === original.subject
  }

  // Copies are published in the order of their originals. If each deletes one message, that is at
  // most its original.
  const deletesOneEach = !limits.includes('max_bytes') || arriving.length === 1
  if (deletesOneEach && arriving.every(replacesOwn)) return false

  const subjects = new Set(arriving.flatMap(({places}) => places.map(({subject}) => subject)))
  const firstKept = plus(state.first_seq, plus(loss.messages, state.num_deleted ?? 0))
  return copies.some(({originals: [original]}) => {
    if (originKey(original) !== key) return false
    return (
      original.sequence < firstKept ||
      (limits.includes('max_msgs_per_subject') && subjects.has(original.subject))
    )
  })
}
