// Measures the backlog of a consumer from an observation of its stream. That may have an `earlier`
// sample, which gives rates, and the `next` message of the consumer, which gives an exact age.
// Without these, the figures are estimated from the state of the stream.
import {covers} from '#core/message/subject.ts'
import {serverClock} from '#core/output/human.ts'
import type {ConsumerInfo} from '../../api/consumers.ts'
import {listStoredSubjects, type StreamInfo} from '../../api/streams.ts'
import {countBacklog, getFilters, measureAge, type StreamObservation, subtract} from './sample.ts'

/** Messages per second between two samples. */
export type Rates = {
  /** Finished by the consumer. */
  processed: number
  /** The change of its backlog; negative if it shrinks. */
  growth: number
  /** Added to the stream. */
  stored: number
  /** Removed from the start of the stream. */
  removed: number
  /** Messages of the stream that the consumer passed, including those on other subjects. */
  passed: number
}

/** Milliseconds, with a word that says how well they are known. */
type Age = {ms: number; precision: 'exactly' | 'about' | 'at least'}

/** What a consumer has not processed. */
export type Backlog = {
  /** The messages that were not delivered, and those that are not acknowledged. */
  messages: number
  /** Undefined with only one sample. */
  rates?: Rates
  /** Of the oldest message that was not delivered. */
  age: Age
  /** The number of messages in the stream from that one on, including those on other subjects. */
  distance: number
  /** The TTL of that message in nanoseconds, if it was read; Infinity for `never`. */
  ttl?: number
}

export function measureBacklog(observation: StreamObservation, consumer: ConsumerInfo): Backlog {
  const {info} = observation
  const rates = measureRates(observation, consumer)
  const next = observation.next?.get(consumer.name)
  const messages = countBacklog(consumer)
  const pending = Number(consumer.num_pending ?? 0)

  if (next) {
    const age: Age = {ms: Math.max(0, serverClock(consumer) - next.time), precision: 'exactly'}
    const distance = estimateMessagesInLast(info, subtract(info.state.last_seq, next.seq) + 1)
    return {messages, rates, age, distance: Math.max(pending, distance), ttl: next.ttl}
  }

  // The last delivery stands in for the next message. With a filter, that is only right while the
  // consumer moves: after an idle time, many messages on other subjects may lie between the two.
  const isNearNextMessage = receivesAll(info, consumer) || (rates?.passed ?? 0) > 0
  const sequences = subtract(info.state.last_seq, consumer.delivered?.stream_seq)
  const distance = Math.max(
    pending,
    isNearNextMessage ? estimateMessagesInLast(info, sequences) : 0,
  )
  return {messages, rates, age: estimateAge(info, consumer, distance, rates), distance}
}

/** Whether the filters of a consumer match every message of its stream. */
export function receivesAll({config}: StreamInfo, consumer: ConsumerInfo): boolean {
  const filters = getFilters(consumer)
  if (filters.length === 0) return true

  // Mirrors, sources and transforms add subjects that the configuration does not list.
  if (config.mirror || config.sources?.length || config.subject_transform) return false
  return listStoredSubjects(config).every((subject) =>
    filters.some((filter) => covers(filter, subject)),
  )
}

/** The number of messages among the newest sequences, if deleted ones are spread evenly. */
function estimateMessagesInLast({state}: StreamInfo, sequences: number): number {
  const all = subtract(state.last_seq, state.first_seq) + 1
  return all > 0 ? Number(state.messages) * Math.min(1, sequences / all) : 0
}

function measureRates(
  {info, earlier}: StreamObservation,
  consumer: ConsumerInfo,
): Rates | undefined {
  const before = earlier?.consumers.find(({name}) => name === consumer.name)
  if (!earlier || !before?.delivered) return undefined

  const seconds = (serverClock(consumer) - serverClock(before)) / 1000
  const streamSeconds = (serverClock(info) - serverClock(earlier.info)) / 1000
  const delivered = subtract(consumer.delivered?.consumer_seq, before.delivered.consumer_seq)
  // A consumer that was reset or created again counts from the start.
  if (seconds <= 0 || streamSeconds <= 0 || delivered < 0) return undefined

  // Clients fetch many messages at once, so acknowledgements show their speed better.
  const processed = delivered - subtract(consumer.num_ack_pending, before.num_ack_pending)
  return {
    processed: Math.max(0, processed) / seconds,
    growth: (countBacklog(consumer) - countBacklog(before)) / seconds,
    stored: subtract(info.state.last_seq, earlier.info.state.last_seq) / streamSeconds,
    removed: subtract(info.state.first_seq, earlier.info.state.first_seq) / streamSeconds,
    passed: subtract(consumer.delivered?.stream_seq, before.delivered.stream_seq) / seconds,
  }
}

/** Without access to messages, only the times of the first and the last one are known. */
function estimateAge(
  info: StreamInfo,
  consumer: ConsumerInfo,
  distance: number,
  rates: Rates | undefined,
): Age {
  const {messages, first_ts, last_ts} = info.state
  const firstAge = measureAge(info, first_ts)
  const lastAge = measureAge(info, last_ts)
  const isAtStart = subtract(info.state.first_seq, consumer.delivered?.stream_seq) > 0
  if (isAtStart && distance >= messages) return {ms: firstAge, precision: 'exactly'}
  // Without any rate, it is only known that no message is newer than the last one.
  if (!rates || (rates.stored <= 0 && rates.processed === 0)) {
    return {ms: lastAge, precision: 'at least'}
  }

  // Both estimate how long publishers took for `distance` messages. Bursts make either estimate too
  // high, but rarely both.
  const atAverageRate = (firstAge - lastAge) * Math.min(1, distance / Number(messages))
  const atPresentRate = rates.stored > 0 ? (1000 * distance) / rates.stored : Infinity
  return {ms: lastAge + Math.min(atAverageRate, atPresentRate), precision: 'about'}
}
