import {matcher} from '#core/message/subject.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type LimitOptions, ReceptionLimits} from '../reception-limits.ts'
import type {Details, MessageOrigin, MessageSink} from '../writers.ts'

/** Passes messages of a stream to a sink until a limit is reached or it is interrupted. */
export class Intake implements Receiver {
  private readonly sink: MessageSink
  private readonly interrupt: AbortSignal
  private readonly over = new AbortController()
  /** Aborted when no more messages are wanted. */
  readonly signal = this.over.signal
  /** Whether to finish after a message that leaves none pending. */
  endsAtLast = false
  /** Whether to finish before the redelivery of a message that was new in this read. */
  endsAtRepetition = false
  private firstNew: Delivered['sequence'] | undefined
  private readonly limits: ReceptionLimits
  private readonly tally: LimitOptions['tally']
  private readonly subscriptions: ((subject: string) => boolean)[]
  /** Reused for all messages. */
  private readonly details: Required<Details>

  /** @param subjects subscriptions that reports distinguish */
  constructor(
    options: LimitOptions & {subjects: string[]},
    origin: MessageOrigin,
    sink: MessageSink,
    interrupt: AbortSignal,
  ) {
    const {subjects} = options
    this.sink = sink
    this.tally = options.tally
    this.interrupt = interrupt
    this.limits = new ReceptionLimits(
      options,
      () => this.finish(),
      () => this.busy !== undefined,
    )

    this.details = {
      number: 0,
      isReply: false,
      from: {origin, delivered: {sequence: 0, pending: 0, time: 0}},
    }
    for (const [id, subject] of subjects.entries()) sink.subscribed?.(id, subject)
    const several = subjects.length > 1 && sink.subscribed
    this.subscriptions = several ? subjects.map((subject) => matcher([subject])) : []
    interrupt.addEventListener('abort', () => this.finish())
    if (interrupt.aborted) this.finish()
  }

  finish(): void {
    this.limits.close()
    this.over.abort()
  }

  /** Starts the time limit. */
  begin(): void {
    this.limits.begin()
  }

  ready(): void {
    this.limits.ready()
  }

  get received(): number {
    return this.limits.received
  }

  /** The number of messages that the source had after the last received one. */
  get pending(): Delivered['pending'] {
    return this.details.from.delivered.pending
  }

  message(frame: Frame, delivered: Delivered): boolean {
    if (this.endsAtRepetition && this.isRepetition(delivered)) this.finish()
    if (this.signal.aborted) return true
    if (!this.limits.accept(frame, delivered)) return false

    // The subscription of a consumer can change, so the ID is the position of the subject that
    // matches.
    frame.sid =
      this.subscriptions.length > 0
        ? this.subscriptions.findIndex((matches) => matches(frame.subject))
        : 0

    const {details, limits} = this
    details.number = limits.received
    details.from.delivered = delivered
    this.sink.message(frame, details)
    if (limits.isReached || (this.endsAtLast && delivered.pending === 0)) this.finish()
    return this.signal.aborted
  }

  private isRepetition({sequence, deliveries}: Delivered): boolean {
    if (deliveries !== 1) return sequence >= (this.firstNew ?? Infinity)
    this.firstNew ??= sequence
    return false
  }

  chunk(): void {
    this.limits.chunk()
    this.sink.chunk?.()

    // The time that a program takes for a message is no time without messages.
    const restart = () => this.limits.restart()
    this.sink.working?.then(restart, restart)
  }

  get busy(): Promise<void> | undefined {
    return this.sink.working ?? this.sink.busy
  }

  async end(): Promise<void> {
    this.finish()
    await this.sink.end(this.interrupt.aborted)

    const isLast = this.received > 0 && this.pending === 0
    const isComplete = !this.interrupt.aborted && (isLast || this.limits.isReached)
    if (this.tally) this.tally.isComplete = isComplete
  }
}
