import type {Integer} from '#core/base/integers.ts'
import type {Frame} from './scanner.ts'

/** Delivery data of a stream message. */
export type Delivered = {
  sequence: Integer
  /** How many messages follow this one for the reader, as far as that is known. */
  pending: number
  /** When the message was stored, in milliseconds since 1970, exact to the microsecond. */
  time: number
  /** The last three digits of that time in nanoseconds, for which `time` has no room: 0 to 999. */
  nanoseconds?: number
  consumerSequence?: number
  /** How often the consumer has delivered the message, including this time. */
  deliveries?: number
}

/** Receives messages from a stream, or from a subscription (without delivery data). */
export interface Receiver<Delivery = Delivered> {
  /**
   * Frame and delivery are valid only during the call. Returns true to end the reading of a stream
   * or consumer. The type allows receivers that return nothing.
   */
  message(frame: Frame, delivery: Delivery): unknown
  /** Reading has begun: a message that is stored from now on is not missed. May be called again. */
  ready?(): void
  /** Called after all messages from one read of the socket. */
  chunk?(): void
  /** Set while the receiver cannot keep up. Reading pauses until it resolves. */
  readonly busy?: Promise<void> | undefined
}

/**
 * Receives the messages of `tapSubscription`, which bypass nats.js. The tap ignores `ready`, `busy`
 * and the result of `message`.
 */
export interface Listener extends Receiver<void> {
  /**
   * The subscription was refused (PermissionViolationError), or a method threw: no more messages
   * follow.
   */
  error(thrown: unknown): void
}
