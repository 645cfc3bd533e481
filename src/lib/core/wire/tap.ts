// Messages of high-volume subscriptions bypass nats.js. The tap passes them on as offsets into the
// chunk that was read, which is reused for the next read. So a listener must process each message
// synchronously, and load what it needs, such as schemas and filters, before it subscribes. If the
// reader of stdout is slow, commands stop reading the socket with `pauseReading`.
import type {NatsConnection, ProtocolHandler, Subscription} from '@nats-io/nats-core/internal'
import {checkedInfo, notTheProtocol} from './fault.ts'
import {getProtocolHandler, getTransport} from './internals.ts'
import type {Listener} from './receiver.ts'
import {Scanner} from './scanner.ts'

/**
 * Subscribes without the six objects that nats.js creates per message, which is many times faster.
 * nats.js manages the subscription, but its messages go to the listener, as offsets into the
 * received chunks.
 */
export function tapSubscription(
  nc: NatsConnection,
  subject: string,
  listener: Listener,
  options: {queue?: string; max?: number} = {},
): Subscription {
  const callback = (error: Error | null) => {
    if (error) listener.error(error)
  }
  const subscription = nc.subscribe(subject, {...options, callback})
  taps.get(getProtocolHandler(nc))!.add(subscription, listener)
  return subscription
}

/** Stops reading from the server until `resumeReading`. */
export const pauseReading = (nc: NatsConnection): void => void getTransport(nc)?.stream?.pause()

export const resumeReading = (nc: NatsConnection): void => void getTransport(nc)?.stream?.resume()

const IGNORE: Listener = {message() {}, error() {}}

const taps = new WeakMap<ProtocolHandler, Tap>()

/** Passes messages of tapped subscriptions to their listeners, and everything else to nats.js. */
export class Tap {
  private readonly handler: ProtocolHandler
  private readonly listeners = new Map<number, Listener>()
  private scanner!: Scanner

  constructor(handler: ProtocolHandler) {
    this.handler = handler
    taps.set(handler, this)
  }

  /** Whether only a part of an operation has arrived. */
  get isReceiving(): boolean {
    return this.scanner.isIncomplete
  }

  /** Starts reading from a new connection. */
  restart(): void {
    // Copy the operation, because nats.js keeps parts of it and the buffer is reused.
    const others = {parse: (operation: Buffer) => this.forward(Buffer.from(operation))}
    this.scanner = new Scanner(others, this.listeners, (frame) => {
      const listener = this.listeners.get(frame.sid)!
      try {
        listener.message(frame)
      } catch (thrown) {
        this.fail(listener, thrown)
      }
    })
  }

  /** @throws ServerFault for protocol violations, and errors of message handlers */
  read(chunk: Buffer): void {
    try {
      this.scanner.parse(chunk)
    } finally {
      this.listeners.forEach(this.endChunk)
    }
  }

  add(subscription: Subscription, listener: Listener): void {
    const id = subscription.getID()
    this.listeners.set(id, listener)
    void subscription.closed.then(() => this.listeners.delete(id))
  }

  private forward(operation: Buffer): void {
    const {parser} = this.handler
    const name = operation.toString('latin1', 0, 4).toUpperCase()
    if (name === 'HMSG' || name.startsWith('MSG')) {
      parser.parse(operation)
      return
    }

    const checked = name === 'INFO' ? checkedInfo(operation) : operation
    try {
      parser.parse(checked)
    } catch (error) {
      throw notTheProtocol(error)
    }
  }

  private readonly endChunk = (listener: Listener): void => {
    try {
      listener.chunk?.()
    } catch (thrown) {
      this.fail(listener, thrown)
    }
  }

  /** A listener that threw an error gets no more messages. */
  private fail(failed: Listener, thrown: unknown): void {
    for (const [id, listener] of this.listeners) {
      if (listener === failed) this.listeners.set(id, IGNORE)
    }
    failed.error(thrown)
  }
}
