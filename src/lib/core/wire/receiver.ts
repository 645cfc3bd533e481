import type {Integer} from '#core/base/integers.ts'
import type {Frame} from './scanner.ts'

/** Delivery data of a stream message. */
export type Delivered = {
  sequence: Integer
  pending: number
  time: number
  /** What `time` lacks, which is exact to the microsecond: 0 to 999. */
  nanoseconds?: number
  consumerSequence?: number
  deliveries?: number
}

/** Receives messages from a stream, or from a subscription (without delivery data). */
export interface Receiver<Delivery = Delivered> {
  /** Frame and delivery are valid only during the call. Returns true to stop. */
  message(frame: Frame, delivery: Delivery): unknown
  /** Called, perhaps repeatedly, when messages that a stream stores from now on will be read. */
  ready?(): void
  /** Called after all messages from one read of the socket. */
  chunk?(): void
  /** Reading pauses until it resolves. */
  readonly busy?: Promise<void> | undefined
}

/** Receives the messages of a tapped subscription. */
export interface Listener extends Receiver<void> {
  /**
   * The subscription was refused (PermissionViolationError), or a method threw: no more messages
   * follow.
   */
  error(thrown: unknown): void
}
