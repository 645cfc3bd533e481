import type {Integer} from '#core/base/integers.ts'
import type {Answer} from './answer.ts'
import type {Lateness} from './deliveries.ts'

/** The number of messages that the summary names. */
export const MAX_SEQUENCES = 5
const MAX_REMEMBERED_DELIVERIES = 100_000

/** Counts the answers that end a delivery. */
export class AnswerCounts {
  /** The number of answers of each type, and in `late` of those after the ack wait. */
  readonly all = {ack: 0, nak: 0, term: 0}
  readonly late = {ack: 0, nak: 0, term: 0}
  /** The stream sequences of the latest messages that were rejected. */
  readonly rejectedSequences = new Set<Integer>()
  /** The late answer that has taken longest. */
  slowest: Lateness | undefined
  /** Answers to a second or later delivery of a message. */
  redelivered = 0
  /** The highest delivery number, also of progress reports. */
  highestAttempt = 0
  /** Deliveries with several acknowledgements. */
  repeated = 0
  /** The number of acknowledgements of the latest deliveries, by consumer sequence. */
  readonly acksByDelivery = new Map<number, number>()

  /**
   * Notes an acknowledgement, and returns whether its delivery had one already. A delivery counts
   * once in `repeated`, however many more it gets. Other types of answers return false.
   */
  noteAckAndCheckRepeat({type, consumer_sequence: sequence}: Answer): boolean {
    if (type !== 'ack') return false
    if (this.acksByDelivery.size === MAX_REMEMBERED_DELIVERIES) this.acksByDelivery.clear()
    const earlierAcks = this.acksByDelivery.get(sequence) ?? 0
    this.acksByDelivery.set(sequence, earlierAcks + 1)
    if (earlierAcks === 1) this.repeated++
    return earlierAcks > 0
  }

  add({type, sequence, deliveries}: Answer, late: Lateness | undefined): void {
    this.highestAttempt = Math.max(this.highestAttempt, deliveries)
    if (type === 'progress') return

    this.all[type]++
    if (deliveries > 1) this.redelivered++
    if (late) {
      this.late[type]++
      if (late.after > (this.slowest?.after ?? 0)) this.slowest = late
    }
    if (type === 'nak') {
      this.rejectedSequences.add(sequence)
      const [oldest] = this.rejectedSequences
      if (this.rejectedSequences.size > MAX_SEQUENCES) this.rejectedSequences.delete(oldest!)
    }
  }
}
