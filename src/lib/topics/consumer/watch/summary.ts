import {type Integer, plus} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {type Advice, advise, adviseOnLateAnswers} from '#core/jetstream/health/advice.ts'
import {consumerProblems, countRedeliveries, SILENCE_MS} from '#core/jetstream/health/consumer.ts'
import type {HealthProblem} from '#core/jetstream/health/health.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import {breakLines} from '#core/output/paragraph.ts'
import {toWarning} from '#core/output/reporter.ts'
import type {Answer} from './answer.ts'
import {type Deliveries, type Lateness, listWaits, needsAnswers} from './deliveries.ts'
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

/** The number of messages that the summary names. */
const MAX_SEQUENCES = 5
const MAX_REMEMBERED = 100_000

/** Counts the answers that end a delivery. */
export class AnswerCounts {
  readonly all = {ack: 0, nak: 0, term: 0}
  readonly late = {ack: 0, nak: 0, term: 0}
  /** The latest messages that were rejected. */
  readonly rejected = new Set<Integer>()
  /** The late answer that has taken longest. */
  slowest: Lateness | undefined
  redelivered = 0
  /** The highest delivery number, also of progress reports. */
  mostDeliveries = 0
  /** Deliveries with several acknowledgements. */
  repeated = 0
  /** The number of acknowledgements of the latest deliveries, by consumer sequence. */
  readonly acknowledged = new Map<number, number>()

  /** Counts an acknowledgement, and returns whether its delivery had one already. */
  isSecondAck({type, consumer_sequence: sequence}: Answer): boolean {
    if (type !== 'ack') return false
    if (this.acknowledged.size === MAX_REMEMBERED) this.acknowledged.clear()
    const earlier = this.acknowledged.get(sequence) ?? 0
    this.acknowledged.set(sequence, earlier + 1)
    if (earlier === 1) this.repeated++
    return earlier > 0
  }

  add({type, sequence, deliveries}: Answer, late: Lateness | undefined): void {
    this.mostDeliveries = Math.max(this.mostDeliveries, deliveries)
    if (type === 'progress') return

    this.all[type]++
    if (deliveries > 1) this.redelivered++
    if (late) {
      this.late[type]++
      if (late.after > (this.slowest?.after ?? 0)) this.slowest = late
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
  hasForeignAnswers: boolean
  load: Deliveries['load']
  waiting: ReturnType<Deliveries['describeOverdue']>
  open: number
  overdue: number
  unanswered: number
  notVisible: string | undefined
  isDeleted: boolean
}

/** Workers that request nothing for this long (ms) are absent, if the watch is short. */
const MIN_SILENCE_MS = 500

const total = ({ack, nak, term}: AnswerCounts['all']) => ack + nak + term

/** @param connection the flags with which advised commands reach the same servers */
export function summarize(observation: Observation, connection: string[]): WatchSummary {
  const {info, elapsed, deliveries, answers, open, unanswered, notVisible, isDeleted} = observation
  const late = total(answers.late)
  // Only one worker gets a pulled message, and it does no harm by acknowledging twice.
  const repeated = isPush(info.config) ? answers.repeated : 0
  const counts = {late, rejected: answers.all.nak, unanswered, repeated}
  const causes = (Object.keys(counts) as Cause[])
    .filter((cause) => counts[cause] > 0 && !observation.hasForeignAnswers)
    .sort((a, b) => counts[b] - counts[a])

  const advice = causes.map((cause) => {
    const {evidence, advice} = EXPLANATIONS[cause](observation)
    const command = advice.commands && formatCommand(advice.commands[0]!, connection)
    return {cause, evidence, action: command ? `${advice.text}: ${command}` : advice.text, command}
  })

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
    redelivered: answers.redelivered,
    open,
    unanswered,
    causes,
    advice,
    unexplained: causes.length === 0 ? describeUnexplained(observation) : undefined,
    not_visible: notVisible,
    problems: isDeleted ? [] : consumerProblems(info, silence),
  }
}

/** Fewer unacknowledged messages are more likely one for each worker than a buffer. */
const MANY_HELD = 10

/** The connection flags come last, but before `--`. */
function formatCommand(words: string[], connection: string[]): string {
  const end = words.includes('--') ? words.indexOf('--') : words.length
  return shellLine`nats ${words.toSpliced(end, 0, ...connection)}`
}

const EXPLANATIONS: Record<Cause, (seen: Observation) => {evidence: string; advice: Advice}> = {
  late({info, answers, load}) {
    const {after: slowest, wait, isFromBefore: isMinimum} = answers.slowest!
    // With only a few late answers, the workers are not at the limit of their speed.
    const isBusy =
      load.peak >= MANY_HELD &&
      4 * (total(answers.late) + answers.redelivered) >= total(answers.all)
    const busy = isBusy ? {held: load.peak, rate: total(answers.all) / load.time} : undefined
    const doubt = isMinimum ? ' That is only a minimum: it began before the watch.' : ''
    return {
      evidence: `Workers answer after the ack wait, so messages are processed twice. The wait is ${goDuration(wait)}, and a delivery took at least ${formatLowerBound(slowest)}.${doubt}`,
      advice: adviseOnLateAnswers(info, {slowest, isMinimum, load: busy}),
    }
  },
  rejected({info, answers}) {
    const sequences = [...answers.rejected]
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
    const doubt = hasSeenAnswer ? '' : ' Workers in another account may answer unseen.'
    return {
      evidence: `${countDeliveries(unanswered)} got no answer.${nameWaiting(observation)}${doubt}`,
      advice: advise(
        `A worker may still be working, or have them in its buffer. ${adviseDuration(observation)} If no answer comes, check whether a worker crashes, forgets to acknowledge, or lacks permission`,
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

function nameWaiting({info, waiting}: Observation): string {
  const messages = [...new Set(waiting.messages)].slice(0, MAX_SEQUENCES)
  if (messages.length > 0) return ` This affects #${messages.join(', #')}.`
  if (!info.num_ack_pending) return ''

  const first = plus(info.ack_floor?.stream_seq ?? 0, 1)
  return ` The unacknowledged messages are among #${first} to #${info.delivered?.stream_seq}.`
}

function adviseDuration({info, waiting}: Observation): string {
  const [wait = 0] = listWaits(info.config)
  const minutes = Math.ceil((3 * Math.max(wait, waiting.age)) / 60_000)
  return `Watch for ${minutes}m, and for longer than your slowest job.`
}

function describeUnexplained(observation: Observation): string | undefined {
  const {info, answers, hasForeignAnswers} = observation
  const isSeen = answers.mostDeliveries > 1 && !hasForeignAnswers
  if (!isSeen && countRedeliveries(info) === 0) return undefined

  const [wait = 0] = listWaits(info.config)
  const count = isSeen ? ` (up to delivery ${answers.mostDeliveries})` : ''
  return `Messages are redelivered${count}, but the cause is unknown: the watch has not seen their earlier deliveries fail. The ack wait is ${goDuration(wait)}. Likely causes are a worker that buffers more than it finishes in that time, slow jobs, rejections and crashes. ${adviseDuration(observation)}`
}

const COLUMNS = 80
const wrap = (text: string, indent = 0) => breakLines(text, 0, indent, COLUMNS)

export function renderSummary(summary: WatchSummary, observation: Observation): string {
  const {stream, consumer, advice, unexplained, problems, not_visible: notVisible} = summary
  const lines = [wrap(describeCounts(observation))]
  for (const {evidence, action, command = ''} of advice) {
    lines.push(wrap(evidence), wrap(`  → ${action.replace(command, '').trimEnd()}`, 4))
    if (command) lines.push(`    ${command}`)
  }
  if (unexplained) lines.push(wrap(unexplained))
  if (notVisible) lines.push(wrap(`${notVisible}.`))
  if (lines.length === 1) lines.push(wrap(describeNoCause(observation)))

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
  const working = `${nameWaiting(observation)} A worker may still be working. ${adviseDuration(observation)}`
  if (overdue > 0) return `Some deliveries are overdue.${working}`
  if (deliveries === 0 && pending > 0) {
    const messages = counted(pending, 'message')
    return `No worker has answered or received anything. Unacknowledged from before: ${messages}.${working}`
  }
  if (pending > 0 && observation.waiting.hasEarlier) {
    return `Messages from before the watch are still unacknowledged.${working}`
  }
  if (deliveries === 0) return 'Nothing was delivered.'
  return hasSeenAnswer
    ? 'No late, rejected or unanswered delivery was seen.'
    : `No worker has answered yet.${working}`
}
