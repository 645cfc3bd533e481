import type {ServerVersion} from '#support/servers/versions.ts'
import {type ConsumerPlan, type History, SHORT_AGE} from './generate.ts'

export type Message = {seq: number; key: string; hasTtl: boolean}

const LIMITS = ['max_msgs', 'max_bytes', 'max_age', 'ttl'] as const
export type Limit = (typeof LIMITS)[number]
/** Why a message is gone. A newer message on its subject replaces it, which is no loss. */
export type Cause = Limit | 'replaced' | 'purged' | 'deleted' | 'not needed'

const isLimit = (cause: Cause): cause is Limit => LIMITS.some((limit) => limit === cause)

/** What happened to a consumer, as its client has seen it. */
export class ConsumerRecord {
  readonly plan: ConsumerPlan
  /** The stored messages that it has yet to deliver. */
  readonly waiting = new Set<number>()
  /** The number of deliveries of each stored message that is not acknowledged. */
  readonly unacknowledged = new Map<number, number>()
  /** The messages for which the server announced the last delivery. */
  readonly givenUp = new Set<number>()
  /** The messages that a limit deleted before their delivery. */
  readonly lost: {seq: number; cause: Limit}[] = []
  /** How many of those are older than the last pull request or purge, which can move a consumer. */
  passed = 0
  /** The last sequence that it delivered, or the one before its start. */
  position = 0
  /** New messages before this sequence are not for it. */
  start = 0
  /** The server may still count a redelivery of a message that is gone. */
  hasStaleCount = false

  constructor(plan: ConsumerPlan) {
    this.plan = plan
  }

  get takesAll(): boolean {
    return this.plan.filter === undefined || this.plan.filter === '*'
  }

  matches({key}: {key: string}): boolean {
    return this.takesAll || this.plan.filter === key
  }
}

/** What happened to a stream and its consumers. It uses no figure of a consumer's info. */
export class StreamRecord {
  readonly history: History
  readonly version: ServerVersion
  readonly name: string
  readonly began = Date.now()
  readonly stored = new Map<number, Message>()
  readonly removed = new Map<number, Cause>()
  readonly consumers = new Map<string, ConsumerRecord>()
  lastSeq = 0
  bytes = 0
  /** The number of messages that may have expired. */
  expired = 0
  /** A message expired during a step that moves consumers, so their order is not known. */
  hasRace = false
  /** A purge has moved consumers past stored messages. */
  hasPurgeSkipped = false
  /** The server may have counted a redelivery that it did not send, so the record is incomplete. */
  hasUnseenRedelivery = false

  constructor(history: History, version: ServerVersion) {
    this.history = history
    this.version = version
    this.name = `${history.kind === 'bucket' ? 'KV_' : ''}H${history.seed}`
  }

  store(message: Message): void {
    this.stored.set(message.seq, message)
    this.lastSeq = message.seq
    for (const consumer of this.consumers.values()) {
      if (consumer.matches(message) && message.seq >= consumer.start) {
        consumer.waiting.add(message.seq)
      }
    }
  }

  remove(seq: number, cause: Cause): void {
    const canExpire = this.stored.get(seq)?.hasTtl || this.history.settings.max_age === SHORT_AGE
    if (canExpire && isLimit(cause)) this.expired++
    this.stored.delete(seq)
    this.removed.set(seq, cause)
    for (const consumer of this.consumers.values()) {
      const isRepeated = (consumer.unacknowledged.get(seq) ?? 0) > 1
      if (isRepeated && this.version !== 'newest') consumer.hasStaleCount = true
      consumer.unacknowledged.delete(seq)
      if (consumer.waiting.delete(seq) && isLimit(cause)) consumer.lost.push({seq, cause})
    }
  }

  /** Why a message is gone that no client has deleted or purged. */
  explain(message: Message, published?: Message): Cause {
    const {retention, max_msgs, max_bytes, max_age, max_msgs_per_subject} = this.history.settings
    const same = [...this.stored.values()].filter(({key}) => key === message.key)
    const isOverLimit = same.length > (max_msgs_per_subject ?? Infinity)
    if (published?.key === message.key && isOverLimit && same[0] === message) return 'replaced'

    const isNeeded = [...this.consumers.values()].some(
      ({waiting, unacknowledged}) => waiting.has(message.seq) || unacknowledged.has(message.seq),
    )
    if (retention !== 'limits' && !isNeeded) return 'not needed'
    if (published && this.stored.size > (max_msgs ?? Infinity)) return 'max_msgs'
    if (published && max_bytes && max_bytes < 1e6) return 'max_bytes'
    if (message.hasTtl) return 'ttl'
    return max_age === SHORT_AGE ? 'max_age' : 'not needed'
  }

  /** @param start the sequence for the policy `by_start_sequence` */
  addConsumer(plan: ConsumerPlan, start: number): void {
    const consumer = new ConsumerRecord(plan)
    const matching = [...this.stored.values()].filter((message) => consumer.matches(message))
    const wanted = {
      all: matching,
      new: [],
      last: matching.slice(-1),
      last_per_subject: matching.filter(
        (message) => message === matching.findLast(({key}) => key === message.key),
      ),
      by_start_sequence: matching.filter(({seq}) => seq >= start),
      by_start_time: plan.startsLater ? [] : matching,
    }[plan.policy]

    for (const {seq} of wanted) consumer.waiting.add(seq)
    if (plan.policy === 'by_start_sequence') consumer.start = start
    consumer.position = (wanted[0]?.seq ?? Math.max(consumer.start, this.lastSeq + 1)) - 1
    this.consumers.set(plan.name, consumer)
  }

  /** A purge moves the consumers to the first message. */
  notePurge(): void {
    const [first = this.lastSeq + 1] = this.stored.keys()
    for (const consumer of this.consumers.values()) {
      consumer.passed = consumer.lost.length
      if (consumer.takesAll) consumer.position = Math.max(consumer.position, first - 1)
    }
  }

  /**
   * Server 2.9 moves consumers to the first message on the purged subject, even past other
   * messages, and forgets what they have not acknowledged.
   */
  notePurgeOfOldServer({key, keep}: {key?: string; keep?: number}): void {
    const kept = [...this.stored.values()].find((message) => message.key === (key ?? message.key))
    const next = kept?.seq ?? this.lastSeq + 1
    for (const consumer of this.consumers.values()) {
      consumer.passed = consumer.lost.length
      const isMoved = key ? consumer.matches({key}) : !keep || !consumer.plan.filter
      if (!isMoved) continue

      consumer.position = Math.max(consumer.position, next - 1)
      consumer.hasStaleCount ||= [...consumer.unacknowledged.values()].some((count) => count > 1)
      this.hasPurgeSkipped ||= [...this.stored.keys()].some((seq) => seq < next)
      consumer.unacknowledged.clear()
      for (const seq of consumer.waiting) if (seq < next) consumer.waiting.delete(seq)
    }
  }
}
