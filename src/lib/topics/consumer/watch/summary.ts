// At its end, `consumer watch` sums up what it has seen, and names causes of repeated work. An
// answer is a worker's ack, nak or term. A delivery without one is open, and is overdue after its
// ack wait. All overdue ones count as unanswered once even a slow worker should have answered one.
import {plus} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {type Advice, advise, adviseOnLateAnswers} from '#core/jetstream/health/advice.ts'
import {consumerProblems, countRedeliveries, SILENCE_MS} from '#core/jetstream/health/consumer.ts'
import type {HealthProblem} from '#core/jetstream/health/health.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import {breakLines} from '#core/output/paragraph.ts'
import {toWarning} from '#core/output/reporter.ts'
import {type AnswerCounts, MAX_SEQUENCES} from './answer-counts.ts'
import {type Deliveries, listAckWaits, needsAnswers} from './deliveries.ts'
import {countDeliveries, formatLowerBound, toNanoseconds} from './events.ts'

type Cause = 'late' | 'rejected' | 'unanswered' | 'repeated'

export type WatchSummary = {
  type: 'summary'
  stream: string
  consumer: string
  /** How long the consumer was watched, in nanoseconds. */
  duration: number
  deliveries: number
  acknowledged: number
  rejected: number
  terminated: number
  /** Of these answers, the ones that came after the ack wait. */
  late: number
  /** Of these answers, the ones for a second or later delivery of a message. */
  redelivered: number
  /** Deliveries without an answer so far; at most 100,000. */
  open: number
  /** Of the open deliveries, those beyond their ack wait; 0 if slow workers may still answer all. */
  unanswered: number
  /** The reasons for repeated work that were seen, the most frequent first. */
  causes: Cause[]
  /** For each of the causes: what was seen, and what to do. `action` ends with `command`. */
  advice: {cause: Cause; evidence: string; action: string; command?: string}[]
  /** Set if messages are redelivered, and no cause was seen. */
  unexplained?: string
  /** Why answers of workers may be missing. Absent if there is no sign of that. */
  not_visible?: string
  /** The problems that the consumer had at the end. */
  problems: HealthProblem[]
}

/** What a watch has seen by its end. */
export type Observation = {
  /** From the last snapshot. */
  info: ConsumerInfo
  /** In milliseconds. */
  elapsed: number
  deliveries: number
  answers: AnswerCounts
  /** Unlike in `answers`, a progress report counts, too. */
  hasSeenAnswer: boolean
  /** Whether answers for another consumer of the same name are mixed in. */
  hasForeignAnswers: boolean
  workerLoad: Deliveries['workerLoad']
  overdueDetails: ReturnType<Deliveries['describeOverdue']>
  /** Deliveries without an answer so far. */
  open: number
  /** The open deliveries beyond their ack wait; 0 if answers may be invisible. */
  overdue: number
  /** Like `overdue`, but also 0 if slow workers may still answer all of them. */
  unanswered: number
  /** Why answers may be missing; undefined if there is no sign of that. */
  notVisible: string | undefined
  isDeleted: boolean
}

/** In a short watch, workers count as absent after half of its time, but not before this (ms). */
const MIN_SILENCE_MS = 500

const sumAnswers = ({ack, nak, term}: AnswerCounts['all']) => ack + nak + term

/** @param connectionFlags the flags with which advised commands reach the same servers */
export function summarize(observation: Observation, connectionFlags: string[]): WatchSummary {
  const {info, elapsed, deliveries, answers, open, unanswered, notVisible, isDeleted} = observation
  const late = sumAnswers(answers.late)
  // Only one worker gets a pulled message, and it does no harm by acknowledging twice.
  const repeated = isPush(info.config) ? answers.repeated : 0
  const countsByCause = {late, rejected: answers.all.nak, unanswered, repeated}
  const causes = (Object.keys(countsByCause) as Cause[])
    .filter((cause) => countsByCause[cause] > 0 && !observation.hasForeignAnswers)
    .sort((a, b) => countsByCause[b] - countsByCause[a])

  const advice = causes.map((cause) => {
    const {evidence, advice} = EXPLANATIONS[cause](observation)
    const command = advice.commands && formatCommand(advice.commands[0]!, connectionFlags)
    return {cause, evidence, action: command ? `${advice.text}: ${command}` : advice.text, command}
  })

  const noWorkerAfterMs = Math.min(SILENCE_MS, Math.max(MIN_SILENCE_MS, elapsed / 2))
  return {
    type: 'summary',
    stream: info.stream_name,
    consumer: info.name,
    duration: toNanoseconds(elapsed),
    deliveries,
    acknowledged: answers.all.ack,
    rejected: answers.all.nak,
    terminated: answers.all.term,
    late,
    redelivered: answers.redelivered,
    open,
    unanswered,
    causes,
    advice,
    unexplained: causes.length === 0 ? describeUnexplained(observation) : undefined,
    not_visible: notVisible,
    problems: isDeleted ? [] : consumerProblems(info, noWorkerAfterMs),
  }
}

/** If workers hold fewer unacknowledged messages, each probably has one, and none has a buffer. */
const MIN_BUFFERED_MESSAGES = 10

/** The connection flags come last, but before `--`. */
function formatCommand(words: string[], connectionFlags: string[]): string {
  const end = words.includes('--') ? words.indexOf('--') : words.length
  return shellLine`nats ${words.toSpliced(end, 0, ...connectionFlags)}`
}

const EXPLANATIONS: Record<
  Cause,
  (observation: Observation) => {evidence: string; advice: Advice}
> = {
  late({info, answers, workerLoad}) {
    const {after: slowest, wait, isBeforeBaseline: isMinimum} = answers.slowest!
    // The workers count as busy, at the limit of their speed, if they held many messages, and late
    // answers and redeliveries make up at least a quarter of all answers.
    const {mostHeld, busyMs} = workerLoad
    const allAnswers = sumAnswers(answers.all)
    const lateOrRedelivered = sumAnswers(answers.late) + answers.redelivered
    const isBusy = mostHeld >= MIN_BUFFERED_MESSAGES && lateOrRedelivered >= allAnswers / 4
    const load = isBusy ? {held: mostHeld, rate: allAnswers / busyMs} : undefined
    const caveat = isMinimum ? ' That is only a minimum: it began before the watch.' : ''
    return {
      evidence: `Workers answer after the ack wait, so messages are processed twice. The wait is ${goDuration(wait)}, and a delivery took at least ${formatLowerBound(slowest)}.${caveat}`,
      advice: adviseOnLateAnswers(info, {slowest, isMinimum, load}),
    }
  },
  rejected({info, answers}) {
    const sequences = [...answers.rejectedSequences]
    return {
      evidence: `Workers reject messages, most recently #${sequences.join(', #')}.`,
      advice: advise("Read the workers' log, and show such a message", [
        'stream',
        'get',
        info.stream_name,
        String(sequences.at(-1)),
      ]),
    }
  },
  unanswered(observation) {
    const {unanswered, hasSeenAnswer} = observation
    const caveat = hasSeenAnswer ? '' : ' Workers in another account may answer unseen.'
    return {
      evidence: `${countDeliveries(unanswered)} got no answer.${nameUnansweredMessages(observation)}${caveat}`,
      advice: advise(
        `A worker may still be working, or have them in its buffer. ${adviseWatchDuration(observation)} If no answer comes, check whether a worker crashes, forgets to acknowledge, or lacks permission`,
      ),
    }
  },
  repeated: ({answers}) => ({
    evidence: `${countDeliveries(answers.repeated)} got a second acknowledgement, so messages may be processed twice.`,
    advice: advise(
      'Each subscriber outside of a queue group gets every message. Let the workers share a deliver group or a pull consumer',
    ),
  }),
}

/** A sentence with a leading space that names the unanswered messages; empty if there are none. */
function nameUnansweredMessages({info, overdueDetails}: Observation): string {
  const messages = [...new Set(overdueDetails.messages)].slice(0, MAX_SEQUENCES)
  if (messages.length > 0) return ` This affects #${messages.join(', #')}.`
  if (!info.num_ack_pending) return ''

  const first = plus(info.ack_floor?.stream_seq ?? 0, 1)
  return ` The unacknowledged messages are among #${first} to #${info.delivered?.stream_seq}.`
}

/** Advises three times the ack wait or the age of an overdue delivery, whichever is longer. */
function adviseWatchDuration({info, overdueDetails}: Observation): string {
  const [wait = 0] = listAckWaits(info.config)
  const minutes = Math.ceil((3 * Math.max(wait, overdueDetails.age)) / 60_000)
  return `Watch for ${minutes}m, and for longer than your slowest job.`
}

function describeUnexplained(observation: Observation): string | undefined {
  const {info, answers, hasForeignAnswers} = observation
  const hasSeenRedelivery = answers.highestAttempt > 1 && !hasForeignAnswers
  if (!hasSeenRedelivery && countRedeliveries(info) === 0) return undefined

  const [wait = 0] = listAckWaits(info.config)
  const count = hasSeenRedelivery ? ` (up to delivery ${answers.highestAttempt})` : ''
  return `Messages are redelivered${count}, but the cause is unknown: the watch has not seen their earlier deliveries fail. The ack wait is ${goDuration(wait)}. Likely causes are a worker that buffers more than it finishes in that time, slow jobs, rejections and crashes. ${adviseWatchDuration(observation)}`
}

const COLUMNS = 80
const wrap = (text: string, indent = 0) => breakLines(text, 0, indent, COLUMNS)

export function renderSummary(summary: WatchSummary, observation: Observation): string {
  const {stream, consumer, advice, unexplained, problems, not_visible: notVisible} = summary
  const lines = [wrap(describeCounts(observation))]
  for (const {evidence, action, command = ''} of advice) {
    // In JSON, `action` ends with the command. Here the command gets its own, unwrapped line.
    lines.push(wrap(evidence), wrap(`  → ${action.replace(command, '').trimEnd()}`, 4))
    if (command) lines.push(`    ${command}`)
  }
  if (unexplained) lines.push(wrap(unexplained))
  if (notVisible) lines.push(wrap(`${notVisible}.`))
  const hasOnlyCounts = lines.length === 1
  if (hasOnlyCounts) lines.push(wrap(describeNoCause(observation)))

  for (const {check, evidence} of problems) {
    const isExplained = check === 'redelivered' && advice.length > 0
    if (!isExplained) lines.push(wrap(toWarning(`${stream} > ${consumer} ${evidence}`).text, 2))
  }
  return lines.join('\n')
}

/** `120 deliveries in 60s: 71 acknowledged, 40 of them late; 3 rejected; 46 open` */
function describeCounts({deliveries, elapsed, answers, open, overdue}: Observation): string {
  const names = {ack: 'acknowledged', nak: 'rejected', term: 'terminated'}
  const parts = (['ack', 'nak', 'term'] as const)
    .filter((type) => answers.all[type] > 0)
    .map((type) => {
      const late =
        answers.late[type] > 0 ? `, ${formatNumber(answers.late[type])} of them late` : ''
      return `${formatNumber(answers.all[type])} ${names[type]}${late}`
    })
  if (answers.redelivered > 0) parts.push(`${formatNumber(answers.redelivered)} redelivered`)
  const ofThem = overdue > 0 ? `, ${formatNumber(overdue)} of them overdue` : ''
  if (open > 0) parts.push(`${formatNumber(open)} open${ofThem}`)

  const start = `${countDeliveries(deliveries)} in ${formatLowerBound(elapsed)}`
  return parts.length > 0 ? `${start}: ${parts.join('; ')}` : start
}

function describeNoCause(observation: Observation): string {
  const {info, deliveries, overdue, hasSeenAnswer} = observation
  if (!needsAnswers(info.config)) {
    return `The ack policy is ${info.config.ack_policy}, so workers do not answer.`
  }

  const pending = info.num_ack_pending ?? 0
  const namesAndAdvice = `${nameUnansweredMessages(observation)} A worker may still be working. ${adviseWatchDuration(observation)}`
  if (overdue > 0) return `Some deliveries are overdue.${namesAndAdvice}`
  if (deliveries === 0 && pending > 0) {
    const messages = counted(pending, 'message')
    return `No worker has answered or received anything. Unacknowledged from before: ${messages}.${namesAndAdvice}`
  }
  if (pending > 0 && observation.overdueDetails.hasUnacknowledgedFromBefore) {
    return `Messages from before the watch are still unacknowledged.${namesAndAdvice}`
  }
  if (deliveries === 0) return 'Nothing was delivered.'
  return hasSeenAnswer
    ? 'No late, rejected or unanswered delivery was seen.'
    : `No worker has answered yet.${namesAndAdvice}`
}
