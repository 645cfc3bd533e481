import {covers} from '#core/message/subject.ts'
import {counted, isTime, shortList} from '#core/output/human.ts'
import type {ConsumerInfo} from '../../api/consumers.ts'
import {listStoredSubjects} from '../../api/streams.ts'
import {countExhausted, SILENCE_MS} from '../consumer.ts'
import {hasOnlyDeadLetters} from '../dead-letters.ts'
import {type CausedProblem, warning} from '../health.ts'
import {receivesAll} from './backlog.ts'
import {
  countBacklog,
  getFilters,
  INTERVAL_MS,
  measureAge,
  type Sample,
  type StreamObservation,
  subtract,
} from './sample.ts'

// A work queue removes what is acknowledged, so each message should be in the backlog of a
// consumer. The stream and its consumers are not read at the same instant, so the numbers of a
// busy queue never add up exactly. A message in no backlog is stuck: it is unmatched if no filter
// matches its subject, and exhausted if it has reached the `max_deliver` of its consumer.

const MAX_SUBJECTS_SHOWN = 3

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0)
const countBacklogs = ({consumers}: Sample) => sum(consumers.map(countBacklog))
const countSurplus = (sample: Sample) => Number(sample.info.state.messages) - countBacklogs(sample)

/** Whether no consumer has the first message of the stream in its backlog. */
const isFirstInNoBacklog = ({info, consumers}: Sample): boolean =>
  consumers.every(
    (consumer) =>
      countBacklog(consumer) === 0 || (consumer.ack_floor?.stream_seq ?? 0) >= info.state.first_seq,
  )

/** Whether one sample leaves it possible that messages are stuck in a work queue. */
export function mayBeStuck(sample: Sample): boolean {
  const {info, consumers} = sample
  const {config, state} = info
  if (config.retention !== 'workqueue' || state.messages === 0) return false
  if (hasOnlyDeadLetters(config)) return false

  // Unreachable consumers have no time of creation. They may have the messages in their backlogs.
  const reachable = consumers.filter(({created}) => isTime(created))
  if (reachable.length < Math.max(consumers.length, state.consumer_count)) return false

  // Publishers may start before the first worker does.
  if (consumers.length === 0) return measureAge(info, state.first_ts) >= SILENCE_MS
  return countSurplus(sample) > 0 || isFirstInNoBacklog(sample)
}

/** Whether nothing happened lately, so that the numbers of one sample fit together. */
export const isQuiet = ({info, consumers}: Sample): boolean =>
  measureAge(info, info.state.last_ts) >= INTERVAL_MS &&
  consumers.every((consumer) =>
    [consumer.delivered?.last_active, consumer.ack_floor?.last_active]
      .filter(isTime)
      .every((time) => measureAge(consumer, time) >= INTERVAL_MS),
  )

/** The number of messages that no consumer will deliver; a lower bound for a busy queue. */
export function countStuck(observation: StreamObservation): number {
  const {info, consumers, earlier} = observation
  if (!mayBeStuck(observation)) return 0
  if (consumers.length === 0 || isQuiet(observation)) return Math.max(0, countSurplus(observation))
  if (!earlier || !mayBeStuck(earlier)) return 0

  // Count only the messages that the stream already had at the earlier sample. Subtracting the
  // larger of the two backlogs keeps the result a lower bound.
  const added = subtract(info.state.last_seq, earlier.info.state.last_seq)
  const backlog = Math.max(countBacklogs(earlier), countBacklogs(observation))
  const minSurplus = Number(info.state.messages) - added - backlog

  const hasSameFirst = info.state.first_seq === earlier.info.state.first_seq
  const isFirstStuck =
    hasSameFirst && isFirstInNoBacklog(earlier) && isFirstInNoBacklog(observation)
  return Math.max(minSurplus, isFirstStuck ? 1 : 0)
}

/** Finds messages of a work queue that had their last delivery, or that no filter matches. */
export function findStuck(observation: StreamObservation): CausedProblem[] {
  const {info, consumers} = observation
  const stuck = countStuck(observation)
  if (stuck === 0) return []
  if (consumers.length === 0) {
    return [warning('stuck-messages', `has ${counted(stuck, 'message')} and no consumer`)]
  }

  const formatCount = (count: number) =>
    `${isQuiet(observation) ? '' : 'at least '}${counted(count, 'message')}`
  const unmatched = findUnmatched(observation, stuck)
  // Schedules stay on subjects without a consumer, so messages that may be unmatched are normal.
  const keepsSchedules = info.config.allow_msg_schedules
  if (!unmatched) {
    const causes = "after the last delivery, or because no consumer's filter matches"
    return keepsSchedules
      ? []
      : [
          warning('stuck-messages', `has ${formatCount(stuck)} stuck ${causes}`, [
            'unmatched',
            'exhausted',
          ]),
        ]
  }

  const problems: CausedProblem[] = []
  if (stuck > unmatched.count) {
    problems.push(describeExhausted(consumers, formatCount(stuck - unmatched.count)))
  }
  if (unmatched.count > 0 && !keepsSchedules) {
    const names = shortList(unmatched.subjects, MAX_SUBJECTS_SHOWN).join(', ')
    // Without names, the subjects were not listed, and all stuck messages are unmatched.
    const messages = names
      ? `${counted(unmatched.count, 'message')} on ${names}`
      : formatCount(stuck)
    problems.push(
      warning('stuck-messages', `has ${messages} that no consumer's filter matches`, ['unmatched']),
    )
  }
  return problems
}

/**
 * The stuck messages that no filter matches; undefined if the facts do not show how many. The
 * result names their subjects only if the subjects of the stream were listed.
 */
function findUnmatched({info, consumers, subjects}: StreamObservation, stuck: number) {
  const allMatched = {count: 0, subjects: []}
  if (consumers.some((consumer) => receivesAll(info, consumer))) return allMatched

  const filters = consumers.flatMap(getFilters)
  const isMatched = (subject: string) => filters.some((filter) => covers(filter, subject))
  if (subjects) {
    const found = subjects.filter(({name}) => !isMatched(name))
    const count = sum(found.map(({messages}) => Number(messages)))
    return {count, subjects: found.map(({name}) => name).sort()}
  }

  // Without the list of subjects, one of the two causes has to be ruled out.
  if (!consumers.some(mayHaveGivenUp)) return {count: stuck, subjects: []}
  const stored = listStoredSubjects(info.config)
  if (stored.length > 0 && stored.every(isMatched)) return allMatched
  return sum(consumers.map(countExhausted)) === stuck ? allMatched : undefined
}

const mayHaveGivenUp = ({config, delivered}: ConsumerInfo): boolean =>
  (config.max_deliver ?? 0) > 0 && (delivered?.consumer_seq ?? 0) > 0

function describeExhausted(consumers: ConsumerInfo[], messages: string): CausedProblem {
  // A message that is delivered only once is never counted as redelivered.
  const candidates = consumers
    .filter(mayHaveGivenUp)
    .filter(({config, num_redelivered}) => config.max_deliver === 1 || num_redelivered)
  if (candidates.length === 0) {
    return warning('stuck-messages', `has ${messages} that no consumer will deliver again`, [
      'exhausted',
    ])
  }

  // The problem names a consumer only if it is the single one that can have given up.
  const [only, ...others] = candidates.filter(
    (consumer) =>
      candidates.length === 1 || consumer.config.max_deliver === 1 || countExhausted(consumer) > 0,
  )
  const evidence = `has ${messages} stuck in the work queue after the last delivery`
  return {
    ...warning('stuck-messages', evidence, ['exhausted']),
    ...(others.length === 0 && {consumer: only?.name}),
  }
}
