import {setDeadline} from '#core/base/timer.ts'
import {matcher} from '#core/message/subject.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {Trigger} from './trigger.ts'

export type LimitOptions = {
  /** Messages on these subjects are dropped; wildcards are allowed. */
  ignore: string[]
  /** End after this number of messages; 0 for never. */
  count: number
  /** End after this many milliseconds without a message. */
  wait?: number
  /** Messages for which this returns false are dropped. */
  isWanted?: (frame: Frame, delivered?: Delivered) => boolean
  /** How far the reception got, for a caller that needs this after a failure too. */
  tally?: {
    /** The messages that were not dropped. */
    received: number
    /** Whether the last message of a stream, or of the count, was processed. */
    isComplete?: boolean
  }
  /** Started when the server is ready to send messages. `wait` begins when it has ended. */
  trigger?: Trigger
}

/** Counts received messages, and calls `finish` after too long without one. */
export class ReceptionLimits {
  received = 0
  private readonly options: LimitOptions
  private readonly finish: () => void
  /** While messages are processed or reading is paused, the time does not count. */
  private readonly isPaused: () => boolean
  private readonly isIgnored: ((subject: string) => boolean) | undefined
  private receivedBefore = 0
  private lastMessage = 0
  private cancelWait: (() => void) | undefined
  private isClosed = false

  constructor(options: LimitOptions, finish: () => void, isPaused: () => boolean) {
    this.options = options
    this.finish = finish
    this.isPaused = isPaused
    this.isIgnored = options.ignore.length > 0 ? matcher(options.ignore) : undefined
  }

  get isReached(): boolean {
    return this.options.count > 0 && this.received >= this.options.count
  }

  /** Counts a message. Returns false if it is to be dropped. */
  accept(frame: Frame, delivered?: Delivered): boolean {
    if (this.isReached || this.isIgnored?.(frame.subject)) return false
    if (this.options.isWanted?.(frame, delivered) === false) return false
    this.received++
    if (this.options.tally) this.options.tally.received++
    return true
  }

  /** Starts the time limit, unless it has to wait for a trigger. */
  startWaitIfNoTrigger(): void {
    if (!this.options.trigger) this.startTimer()
  }

  /** To be called when the server has the subscription or the consumer. */
  startTrigger(): void {
    void this.options.trigger?.start().then(() => this.startTimer())
  }

  private startTimer(): void {
    if (this.isClosed || this.cancelWait) return
    this.restart()
    if (this.options.wait) this.endAfterSilence(this.options.wait)
  }

  /** To be called after all messages of a chunk of the socket. */
  chunk(): void {
    if (this.received !== this.receivedBefore) this.restart()
    this.receivedBefore = this.received
  }

  /** Restarts the time limit. */
  restart(): void {
    this.lastMessage = performance.now()
  }

  close(): void {
    this.isClosed = true
    this.cancelWait?.()
  }

  private endAfterSilence(wait: number): void {
    const left = this.isPaused() ? wait : this.lastMessage + wait - performance.now()
    if (left <= 0) this.finish()
    else this.cancelWait = setDeadline(left, () => this.endAfterSilence(wait))
  }
}
