// The server of a push consumer asks for an answer from time to time (ADR-9). Without the answer it
// soon stops pushing, and repeats the question in its heartbeats. So a late answer slows it down.
// An answer that is withheld for good ends the pushing without a loss: when a heartbeat repeats
// that question, all messages have arrived, and a pull consumer can continue.

import type {NatsConnection, PermissionViolationError} from '@nats-io/nats-core'
import {expectRefusal} from '#core/wire/connection.ts'
import {getLink} from '#core/wire/link.ts'

export interface PushReader {
  /** Whether a pull consumer can continue, if the link is too slow for a push consumer. */
  readonly canPull: boolean
  /** All pushed messages have arrived, and no more will: a pull consumer has to continue. */
  onPushEnded(): void
  /** This user may not answer. `onPushEnded` follows, unless the consumer is stopped. */
  onFlowControlDenied(error: Error): void
}

/** A question is identified by the subject for its answer. */
export class FlowControl {
  private readonly connection: NatsConnection
  private readonly reader: PushReader
  private toAnswer: string | undefined
  private lastAnswered: string | undefined
  /** A question that stays open: its answer is not permitted, or would overload a slow link. */
  private withheld: string | undefined

  constructor(connection: NatsConnection, reader: PushReader) {
    this.connection = connection
    this.reader = reader
  }

  /** @param isNew false for a heartbeat, which says that the server has stopped for the answer */
  noteQuestion(subject: string, isNew: boolean): void {
    const {connection, reader} = this
    if (subject === this.withheld) reader.onPushEnded()
    else if (isNew && getLink(connection).isSlow && reader.canPull) this.withheld = subject
    else this.toAnswer = subject
  }

  /** Answers the open question, if there is one. To be called when the reader has caught up. */
  answer(): void {
    const {connection, toAnswer} = this
    if (!toAnswer) return

    this.toAnswer = undefined
    this.lastAnswered = toAnswer
    expectRefusal(connection, toAnswer)
    connection.publish(toAnswer)
  }

  /** Handles a refusal of the last answer, and ignores any other refusal. */
  noteRefusal(error: PermissionViolationError): void {
    if (error.subject !== this.lastAnswered) return
    this.withheld = error.subject
    this.reader.onFlowControlDenied(error)
  }
}
