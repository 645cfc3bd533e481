import type {Integer} from '../../../core/base/integers.ts'
import {shellLine} from '../../../core/base/text.ts'
import {formatNanoseconds} from '../../../core/base/units.ts'
import type {ConsumerInfo} from '../../../core/jetstream/api/consumers.ts'
import {consumerProblems, SILENCE_MS} from '../../../core/jetstream/health/consumer.ts'
import type {HealthProblem} from '../../../core/jetstream/health/health.ts'
import {counted, number} from '../../../core/output/human.ts'
import type {Answer} from './answer.ts'
import {type Lateness, needsAnswers} from './deliveries.ts'
import {countDeliveries, formatLowerBound, toNanoseconds} from './events.ts'

type Cause = 'late' | 'rejected' | 'unanswered'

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
  /** Deliveries without an answer so far; at most 100,000. */
  open: number
  /** Of the open deliveries, those beyond their ack wait; 0 if slow workers may still answer all. */
  unanswered: number
  /** The reasons for redeliveries that were seen, the most frequent first. */
  causes: Cause[]
  /** For each of the causes: what was seen, and what to do. */
  advice: {cause: Cause; evidence: string; action: string}[]
  /** Why answers of workers may be missing. Absent if there is no sign of that. */
  not_visible?: string
  /** The problems that the consumer had at the end. */
  problems: HealthProblem[]
}

/** The number of rejected messages that the summary names. */
const MAX_SEQUENCES = 5

/** Counts the answers that end a delivery. */
export class AnswerCounts {
  readonly all = {ack: 0, nak: 0, term: 0}
  readonly late = {ack: 0, nak: 0, term: 0}
  /** The latest messages that were rejected. */
  readonly rejected = new Set<Integer>()
  /** The longest time (ms) that a late answer has taken, at least. */
  slowest = 0

  add({type, sequence}: Answer, late: Lateness | undefined): void {
    if (type === 'progress') return

    this.all[type]++
    if (late) {
      this.late[type]++
      this.slowest = Math.max(this.slowest, late.after)
    }
    if (type === 'nak') {
      this.rejected.add(sequence)
      const [oldest] = this.rejected
      if (this.rejected.size > MAX_SEQUENCES) this.rejected.delete(oldest!)
    }
  }
}

export type Observation = {
  info: ConsumerInfo
  /** In milliseconds. */
  elapsed: number
  deliveries: number
  answers: AnswerCounts
  hasSeenAnswer: boolean
  open: number
  overdue: number
  unanswered: number
  notVisible: string | undefined
  isDeleted: boolean
}

/** Workers that request nothing for this long (ms) are absent, if the watch is short. */
const MIN_SILENCE_MS = 500

export function summarize(observation: Observation): WatchSummary {
  const {info, elapsed, deliveries, answers, open, unanswered, notVisible, isDeleted} = observation
  const late = answers.late.ack + answers.late.nak + answers.late.term
  const counts = {late, rejected: answers.all.nak, unanswered}
  const causes = (Object.keys(counts) as Cause[])
    .filter((cause) => counts[cause] > 0)
    .sort((a, b) => counts[b] - counts[a])

  const silence = Math.min(SILENCE_MS, Math.max(MIN_SILENCE_MS, elapsed / 2))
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
    open,
    unanswered,
    causes,
    advice: causes.map((cause) => ({cause, ...ADVICE[cause](observation)})),
    not_visible: notVisible,
    problems: isDeleted ? [] : consumerProblems(info, silence),
  }
}

const ADVICE: Record<Cause, (seen: Observation) => {evidence: string; action: string}> = {
  late({info, answers}) {
    const wait = formatNanoseconds(toNanoseconds(roundUp(2 * answers.slowest)))
    const longerWait = info.config.backoff?.length
      ? `or raise the backoff to ${wait}`
      : shellLine`or: nats consumer edit ${info.stream_name} ${info.name} --wait ${wait}`
    return {
      evidence: 'Workers answer after the ack wait, so messages are processed twice.',
      action: `Fetch fewer messages at a time, report progress, ${longerWait}`,
    }
  },
  rejected({info, answers}) {
    const sequences = [...answers.rejected]
    const get = shellLine`nats stream get ${info.stream_name} ${sequences.at(-1)!}`
    return {
      evidence: `Workers reject messages, most recently #${sequences.join(', #')}.`,
      action: `Read the workers' log, and show such a message: ${get}`,
    }
  },
  unanswered({unanswered, hasSeenAnswer}) {
    const doubt = hasSeenAnswer ? '' : ' Workers in another account may answer unseen.'
    return {
      evidence: `${countDeliveries(unanswered)} got no answer.${doubt}`,
      action: 'Check whether a worker crashes, forgets to acknowledge, or lacks permission',
    }
  },
}

/** Rounds milliseconds up to a wait that a person would choose. */
function roundUp(milliseconds: number): number {
  const unit = [60_000, 10_000].find((step) => milliseconds > 5 * step) ?? 1000
  return Math.ceil(milliseconds / unit) * unit
}

export function renderSummary(summary: WatchSummary, observation: Observation): string {
  const {stream, consumer, advice, problems, not_visible: notVisible} = summary
  const lines = [describeCounts(observation)]
  for (const {evidence, action} of advice) lines.push(evidence, `  → ${action}`)
  if (notVisible) lines.push(`${notVisible}.`)
  if (advice.length === 0 && !notVisible) lines.push(describeNoCause(observation))

  for (const {check, evidence} of problems) {
    const isExplained = check === 'redelivered' && advice.length > 0
    if (!isExplained) lines.push(`WARNING: ${stream} > ${consumer} ${evidence}`)
  }
  return lines.join('\n')
}

/** `120 deliveries in 60s: 71 acknowledged, 40 of them late; 3 rejected; 46 open` */
function describeCounts({deliveries, elapsed, answers, open, overdue}: Observation): string {
  const names = {ack: 'acknowledged', nak: 'rejected', term: 'terminated'}
  const parts = (['ack', 'nak', 'term'] as const)
    .filter((type) => answers.all[type] > 0)
    .map((type) => {
      const late = answers.late[type] > 0 ? `, ${number(answers.late[type])} of them late` : ''
      return `${number(answers.all[type])} ${names[type]}${late}`
    })
  const ofThem = overdue > 0 ? `, ${number(overdue)} of them overdue` : ''
  if (open > 0) parts.push(`${number(open)} open${ofThem}`)

  const total = `${countDeliveries(deliveries)} in ${formatLowerBound(elapsed)}`
  return parts.length > 0 ? `${total}: ${parts.join('; ')}` : total
}

function describeNoCause({info, deliveries, hasSeenAnswer}: Observation): string {
  if (!needsAnswers(info.config)) {
    return `The ack policy is ${info.config.ack_policy}, so workers do not answer.`
  }

  const pending = info.num_ack_pending ?? 0
  if (deliveries === 0 && pending > 0) {
    const messages = counted(pending, 'message')
    return `No worker has answered or received anything. Unacknowledged from before: ${messages}.`
  }
  if (deliveries === 0) return 'Nothing was delivered.'
  return hasSeenAnswer
    ? 'No late, rejected or unanswered delivery was seen.'
    : 'No worker has answered yet. Watch for longer than the ack wait.'
}
