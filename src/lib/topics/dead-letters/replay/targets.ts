import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {quote} from '#core/base/text.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {hasOnlyDeadLetters} from '#core/jetstream/health/dead-letters.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import {hasWildcard} from '#core/message/subject.ts'
import {bytes} from '#core/output/human.ts'
import {HELD_STREAM} from '../held.ts'
import {refuse} from '../problems.ts'
import type {Consumers} from './consumers.ts'
import {originKey, type ReplayCopy} from './copies.ts'
import type {OriginalMessage} from './originals.ts'
import type {CopyPlace} from './places.ts'

const OTHER_SUBJECT = 'choose another subject with --to'

/**
 * @throws CliError if a message is from a system stream, such as a bucket, or is a counter: its
 *   copy would replace or change the current value
 */
export function checkNoValues(originals: OriginalMessage[]): void {
  const value = originals.find(
    ({config}) => isSystemStream(config.name) || config.allow_msg_counter,
  )
  if (!value) return

  throw new CliError(
    `${value.config.name} stores values: replaying old messages would change the current values`,
    {
      hint: 'select other messages, or publish these to another subject with --to',
    },
  )
}

/**
 * The streams that must store a copy: the one that acknowledges it, those of the consumers that
 * gave up, and those that take it out of one of these by a mirror or source.
 */
export function listEssential(copy: ReplayCopy, consumers: Consumers): CopyPlace[] {
  const originKeys = copy.isRedirected ? [] : copy.originals.map(originKey)
  const essential = new Set(
    copy.places.filter((place, i) => i === 0 || originKeys.includes(place.key)),
  )
  // The loop also visits the places that it adds.
  for (const place of essential) {
    const {retention} = place.stream.config
    const passesOn =
      retention === 'workqueue' || (retention === 'interest' && consumers.find(place).length === 0)
    if (passesOn) for (const next of listFollowers(copy, place)) essential.add(next)
  }

  return [...essential]
}

/** The streams that take the copy from a place by a mirror or source. */
const listFollowers = ({places}: ReplayCopy, {key}: CopyPlace) =>
  places.filter(({source}) => source === key)

/**
 * @throws CliError if a stream would not keep a copy, or would take it for something other than a
 *   message
 */
export async function checkTargets(copies: ReplayCopy[], consumers: Consumers): Promise<void> {
  for (const copy of copies) {
    checkAcknowledgingStream(copy.places[0])
    for (const place of listEssential(copy, consumers)) checkKeepsCopy(copy, place, consumers)
  }
  await checkNoSchedules(new Set(copies.map(({places}) => places[0])))
}

function checkAcknowledgingStream({stream: {config}}: CopyPlace): void {
  const {name} = config
  if (isSystemStream(name) || config.allow_msg_counter) {
    throw refuse(`stream ${name} stores values, which the messages would change`, OTHER_SUBJECT)
  }
  if (hasOnlyDeadLetters(config) || name === HELD_STREAM) {
    throw refuse(`stream ${name} is reserved for dead letters`, OTHER_SUBJECT)
  }
  if (config.no_ack) {
    throw refuse(
      `stream ${name} does not acknowledge messages`,
      `change that with \`nats stream edit --ack\`, or ${OTHER_SUBJECT}`,
    )
  }
}

function checkKeepsCopy(copy: ReplayCopy, place: CopyPlace, consumers: Consumers): void {
  const {config} = place.stream
  if (hasWildcard(place.subject)) {
    throw refuse(
      `the subject transform of stream ${config.name} has no predictable result`,
      OTHER_SUBJECT,
    )
  }

  // If consumers are unknown, reading the copy back shows whether it is kept.
  if (config.retention !== 'interest' || consumers.gaps.has(place.key)) return
  if (consumers.find(place).length > 0 || listFollowers(copy, place).length > 0) return
  throw refuse(
    `the stream that stores ${quote(place.subject)} would drop the messages`,
    `${config.name} has interest retention and no consumer of that subject: create one with \`nats consumer add\``,
  )
}

/** A message without a schedule ends the schedule of its subject (ADR-51). */
function checkNoSchedules(places: Set<CopyPlace>): Promise<void> {
  const scheduling = [...places].filter(({stream}) => stream.config.allow_msg_schedules)
  return forEachConcurrently(
    scheduling,
    CONCURRENCY.requests,
    async ({api, stream: {config}, subject}) => {
      const last = await getMessage(api, config.name, {last_by_subj: subject})
      if (last && toMessage(last).headers?.some(([name]) => name === 'Nats-Schedule')) {
        throw refuse(
          `a message on ${quote(subject)} would cancel the schedule in stream ${config.name}`,
          OTHER_SUBJECT,
        )
      }
    },
  )
}

/** Why a server would refuse a copy, whatever else is published. */
export function findRefusal(copy: ReplayCopy, consumers: Consumers): string | undefined {
  const maxPayload = copy.places[0].api.connection.info?.max_payload ?? Infinity
  if (copy.size > maxPayload) {
    return `maximum payload exceeded: with its ID, a copy is larger than ${bytes(maxPayload)}`
  }

  for (const {stream, addedBytes} of listEssential(copy, consumers)) {
    const {name, sealed, max_msg_size: maxSize = -1} = stream.config
    if (sealed) return `stream ${name} is sealed`
    if (maxSize > 0 && copy.size + addedBytes > maxSize) {
      return `message size exceeds maximum allowed: with its ID, a copy exceeds the ${bytes(maxSize)} that stream ${name} allows`
    }
  }
  return undefined
}
