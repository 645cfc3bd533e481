// An intake is the `Receiver` between the reader of a stream and the sink. It filters, counts and
// numbers the messages. `stopReceiving` aborts `signal`, which ends the reader. After that, the
// caller calls `end`, which waits until the sink has processed all messages.
import {matcher} from '#core/message/subject.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type LimitOptions, ReceptionLimits} from '../reception-limits.ts'
import type {MessageDetails, MessageOrigin, MessageSink} from '../writers.ts'

/** Passes messages of a stream to a sink until a limit is reached or it is interrupted. */
export class Intake implements Receiver {
  private readonly sink: MessageSink
  private readonly interrupt: AbortSignal
  private readonly stopped = new AbortController()
  /** Aborted when no more messages are wanted. */
  readonly signal = this.stopped.signal
  /** Whether to stop after a message that leaves none pending. */
  endsAtLast = false
  /** Whether to stop before the redelivery of a message that was new in this read. */
  endsAtRedelivery = false
  /** The first message that had its first delivery in this read. Only with `endsAtRedelivery`. */
  private firstNewSequence: Delivered['sequence'] | undefined
  private readonly limits: ReceptionLimits
  private readonly tally: LimitOptions['tally']
  /** One for each subject; empty unless a report or graph has to tell several subjects apart. */
  private readonly subjectMatchers: ((subject: string) => boolean)[]
  /** Reused for all messages. */
  private readonly details: Required<MessageDetails>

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
      () => this.stopReceiving(),
      () => this.busy !== undefined,
    )

    this.details = {
      number: 0,
      isReply: false,
      from: {origin, delivered: {sequence: 0, pending: 0, time: 0}},
    }
    for (const [id, subject] of subjects.entries()) sink.subscribed?.(id, subject)
    // Only reports and graphs have the method `subscribed`.
    const distinguishesSubjects = subjects.length > 1 && sink.subscribed
    this.subjectMatchers = distinguishesSubjects
      ? subjects.map((subject) => matcher([subject]))
      : []
    interrupt.addEventListener('abort', () => this.stopReceiving())
    if (interrupt.aborted) this.stopReceiving()
  }

  stopReceiving(): void {
    this.limits.close()
    this.stopped.abort()
  }

  /** Starts the time limit of --wait. With --trigger, that starts when the trigger has ended. */
  startWaitIfNoTrigger(): void {
    this.limits.startWaitIfNoTrigger()
  }

  /** Starts --trigger. To be called once messages that are stored from now on will be read. */
  ready(): void {
    this.limits.startTrigger()
  }

  get received(): number {
    return this.limits.received
  }

  /** The number of messages that the source had after the last received one. */
  get pending(): Delivered['pending'] {
    return this.details.from.delivered.pending
  }

  /** Returns true if the reader is to stop. A message that is dropped does not stop it. */
  message(frame: Frame, delivered: Delivered): boolean {
    if (this.endsAtRedelivery) this.stopIfRepeated(delivered)
    if (this.signal.aborted) return true
    if (!this.limits.accept(frame, delivered)) return false

    // Reports and graphs count by `sid`. The real one is that of the reader's inbox, which can
    // change. So it is replaced by the ID that the constructor gave to the matching subject.
    frame.sid =
      this.subjectMatchers.length > 0
        ? this.subjectMatchers.findIndex((matches) => matches(frame.subject))
        : 0

    const {details, limits} = this
    details.number = limits.received
    details.from.delivered = delivered
    this.sink.message(frame, details)
    if (limits.isReached || (this.endsAtLast && delivered.pending === 0)) this.stopReceiving()
    return this.signal.aborted
  }

  /** Redeliveries of messages that an earlier reader has left are not repetitions in this read. */
  private stopIfRepeated({sequence, deliveries}: Delivered): void {
    if (deliveries === 1) this.firstNewSequence ??= sequence
    else if (sequence >= (this.firstNewSequence ?? Infinity)) this.stopReceiving()
  }

  chunk(): void {
    this.limits.chunk()
    this.sink.chunk?.()

    // The time that a program takes for a message is no time without messages.
    const restart = () => this.limits.restart()
    this.sink.working?.then(restart, restart)
  }

  /** Reading pauses while a program has messages left (`working`), or output is slow (`busy`). */
  get busy(): Promise<void> | undefined {
    return this.sink.working ?? this.sink.busy
  }

  async end(): Promise<void> {
    this.stopReceiving()
    await this.sink.end(this.interrupt.aborted)

    const isLast = this.received > 0 && this.pending === 0
    const isComplete = !this.interrupt.aborted && (isLast || this.limits.isReached)
    if (this.tally) this.tally.isComplete = isComplete
  }
}
