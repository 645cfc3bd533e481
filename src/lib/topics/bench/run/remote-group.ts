import {CliError, type ErrorDescription} from '#core/base/errors.ts'
import {forwardTo, type Notice} from '#core/output/reporter.ts'
import type {GroupMember} from '../plan/plan.ts'
import type {GroupReport} from '../result/totals.ts'
import type {GroupEvents} from './client-group.ts'

/** The events that a group in another thread or on another machine sends. */
export type EventMessage =
  | ({say: 'warn'} & Notice)
  | {say: 'failed'; client: number; why: ErrorDescription}
  | {say: 'published'; client: number; messages: number}

/** Creates event handlers that pass each event to `send`, for the RemoteGroup on the other side. */
export const forwardEvents = (send: (message: EventMessage) => void): GroupEvents => ({
  reporter: forwardTo((notice) => send({say: 'warn', ...notice})),
  failed: (client, why) => send({say: 'failed', client, why}),
  published: (client, messages) => send({say: 'published', client, messages}),
})

/**
 * All messages from a group in another thread or on another machine: events, and an answer to each
 * order.
 */
export type GroupMessage =
  | EventMessage
  | {say: 'broken'; why: ErrorDescription}
  | {say: 'ready' | 'armed' | 'closed'}
  | {say: 'clock'; clock: number}
  | {say: 'report'; report: GroupReport}

type Waiting = {resolve(answer: unknown): void; reject(error: unknown): void}

/** Clients in another thread or on another machine. Each order has one answer. */
export abstract class RemoteGroup<Order extends object> {
  readonly members: GroupMember[]
  protected readonly events: GroupEvents
  /** The error after which the group sends no more answers. */
  private failure: unknown
  /** Orders without an answer yet, by the name of the expected answer. */
  private readonly waiting = new Map<string, Waiting>()

  constructor(members: GroupMember[], events: GroupEvents) {
    this.members = members
    this.events = events
  }

  protected abstract send(order: Order): void

  /** Sends the order, if there is one, and waits for the message whose `say` is `answer`. */
  protected waitForAnswer<Answer = unknown>(
    answer: GroupMessage['say'],
    order?: Order,
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (this.failure) return reject(this.failure)
      this.waiting.set(answer, {resolve: resolve as Waiting['resolve'], reject})
      if (order) this.send(order)
    })
  }

  /** Passes a message on to the event handlers, or to the order that waits for it. */
  protected handle(message: GroupMessage): void {
    const {events} = this
    if (message.say === 'warn') events.reporter.report(message)
    else if (message.say === 'failed') events.failed(message.client, message.why)
    else if (message.say === 'published') events.published(message.client, message.messages)
    else if (message.say === 'broken') this.fail(new CliError(message.why.message, message.why))
    else this.waiting.get(message.say)?.resolve(message)
  }

  /** Rejects the orders that wait for an answer, and all later ones. */
  protected fail(error: unknown): void {
    this.failure ??= error
    for (const {reject} of this.waiting.values()) reject(error)
  }
}
