import {type Loss, lossOfAtMost, lossOfExactly} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import {MAX_SUBJECTS} from '#core/jetstream/read/subjects.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import {MessageTotals} from '../archive/totals.ts'

/** What the limits of a stream delete during a restore, and the fields with these limits. */
export type LimitLoss = {loss: Loss; limits: string[]}

export type LimitOptions = {
  /** Whether the backup can have more messages on a subject than the stream keeps. */
  isHistoryLowered: boolean
  /** Whether `max_msgs` and `max_bytes` delete messages. */
  discardsOld: boolean
}

/** Messages as they would be stored without limits. */
type Amount = {
  messages: number
  bytes: number
  /** How many messages exceed `max_msgs_per_subject`; undefined if that is not known. */
  excess?: number
  /** The sizes of the messages, if they are known. */
  sizes?: {smallest: number; largest: number}
}

const toLimit = (value: unknown): number => (Number(value) > 0 ? Number(value) : Infinity)

/** Counts the messages of an archive against the limits of a stream, in bounded memory. */
export class LimitCounter {
  readonly totals: MessageTotals
  private readonly config: StreamConfig
  private readonly history: number
  /** The messages of each subject, counted up to `history`. Further ones count as `excess`. */
  private readonly subjects = new Map<string, number>()
  private readonly sizes = {smallest: Infinity, largest: 0}
  private excess = 0
  private hasUntrackedSubjects = false

  constructor(config: StreamConfig) {
    this.config = config
    this.history = toLimit(config.max_msgs_per_subject)
    this.totals = new MessageTotals(config)
  }

  add(message: ArchivedMessage): void {
    const before = this.totals.bytes
    this.totals.add(message)
    const size = this.totals.bytes - before
    this.sizes.smallest = Math.min(this.sizes.smallest, size)
    this.sizes.largest = Math.max(this.sizes.largest, size)
    if (this.history === Infinity) return

    const count = (this.subjects.get(message.subject) ?? 0) + 1
    const canTrackSubject = count > 1 || this.subjects.size < MAX_SUBJECTS
    if (count > this.history) this.excess++
    else if (canTrackSubject) this.subjects.set(message.subject, count)
    else this.hasUntrackedSubjects = true
  }

  findLoss(options: LimitOptions): LimitLoss {
    const {messages, bytes} = this.totals
    const excess = this.hasUntrackedSubjects && options.isHistoryLowered ? undefined : this.excess
    return applyLimits(this.config, {messages, bytes, excess, sizes: this.sizes}, options)
  }
}

/** For the older format, whose messages are not known. */
export function estimateLimitLoss(
  config: StreamConfig,
  {messages, bytes}: StreamState,
  options: LimitOptions,
): LimitLoss {
  const mayExceed = options.isHistoryLowered && messages > toLimit(config.max_msgs_per_subject)
  const amount = {
    messages: Number(messages),
    bytes: Number(bytes),
    excess: mayExceed ? undefined : 0,
  }
  return applyLimits(config, amount, options)
}

/** Finds how many messages the limits keep at least. The others are the loss, or its maximum. */
function applyLimits(config: StreamConfig, amount: Amount, options: LimitOptions): LimitLoss {
  const {messages, bytes, excess, sizes} = amount
  const maxMessages = options.discardsOld ? toLimit(config.max_msgs) : Infinity
  const maxBytes = options.discardsOld ? toLimit(config.max_bytes) : Infinity
  const exceeded = excess === 0 ? [] : ['max_msgs_per_subject']
  let minKept = excess === undefined ? 0 : messages - excess
  let isExact = excess !== undefined

  if (minKept > maxMessages) {
    exceeded.push('max_msgs')
    minKept = maxMessages
  }

  const minFitting = sizes ? Math.floor(maxBytes / sizes.largest) : 0
  if (bytes > maxBytes && minKept > minFitting) {
    exceeded.push('max_bytes')
    minKept = minFitting
    isExact &&= sizes !== undefined && sizes.smallest === sizes.largest
  }

  const lost = messages - minKept
  return {
    loss: isExact ? lossOfExactly(lost) : lossOfAtMost(lost, 'older messages'),
    limits: exceeded,
  }
}
