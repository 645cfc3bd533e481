import {counted, isTime, number} from '../../output/human.ts'
import type {ConsumerInfo} from '../consumers.ts'
import type {HealthProblem} from '../health.ts'
import {critical, warning} from '../health.ts'
import type {StreamInfo} from '../streams.ts'
import {receivesAll} from './backlog.ts'
import {INTERVAL_MS, measureAge, type Observation, subtract} from './sample.ts'

// Consumers whose position is outside of the messages of their stream.

const canDelete = ({config}: StreamInfo): boolean =>
  [config.max_msgs, config.max_bytes, config.max_age].some((limit = 0) => limit > 0) ||
  config.allow_msg_ttl === true

const isKnown = ({created, delivered, config}: ConsumerInfo): boolean =>
  isTime(created) && delivered !== undefined && !config.sourcing

/** Finds the consumers whose next messages a limit has deleted. A purge moves consumers on. */
export function findSkipped({info, consumers}: Observation): HealthProblem[] {
  if (!canDelete(info)) return []

  return consumers.filter(isKnown).flatMap((consumer) => {
    const {name, config, delivered, num_pending: pending = 0, num_waiting: pulls = 0} = consumer
    const gap = subtract(info.state.first_seq, delivered?.stream_seq) - 1
    // A consumer that is newer than the first message has never waited for older ones.
    const isNew = Date.parse(consumer.created!) > Date.parse(info.state.first_ts ?? '')
    const wantsOnlyNewest = config.deliver_policy === 'last_per_subject'
    if (gap <= 0 || wantsOnlyNewest || (isNew && info.state.messages > 0)) return []

    const evidence = `${counted(gap, 'message')} that the stream deleted before their delivery`
    if (receivesAll(info, consumer)) {
      return [{...critical('skipped', `has missed ${evidence}`), consumer: name}]
    }

    // With a filter, the position stays behind other subjects until a client asks for messages.
    const isUnread = pending > 0 && pulls === 0 && !consumer.push_bound
    return isUnread ? [{...warning('skipped', `has missed up to ${evidence}`), consumer: name}] : []
  })
}

const measureLead = (info: StreamInfo, {delivered}: ConsumerInfo): number =>
  subtract(delivered?.stream_seq, info.state.last_seq)

/** A consumer is asked after its stream, so it can seem ahead of a busy one. */
export const mayBeAhead = ({info, consumers}: Observation): boolean =>
  consumers.some((consumer) => isKnown(consumer) && measureLead(info, consumer) > 0)

/** Finds the consumers that wait for a sequence beyond the end of their stream. */
export function findAhead({info, consumers, earlier}: Observation): HealthProblem[] {
  const isCertain = ({name, delivered}: ConsumerInfo) => {
    const before = earlier?.consumers.find((other) => other.name === name)
    if (before) return measureLead(info, before) > 0
    return [info.state.last_ts, delivered?.last_active]
      .filter(isTime)
      .every((time) => measureAge(info, time) >= INTERVAL_MS)
  }

  return consumers
    .filter(
      (consumer) => isKnown(consumer) && measureLead(info, consumer) > 0 && isCertain(consumer),
    )
    .map((consumer) => {
      const position = number(consumer.delivered?.stream_seq ?? 0)
      const evidence = `is at sequence ${position}, but the stream ends at ${number(info.state.last_seq)}`
      return {...critical('ahead', evidence), consumer: consumer.name}
    })
}
