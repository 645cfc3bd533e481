// `Push` receives from an existing push consumer, and leaves acknowledging to the receiver.
// The socket calls `message` for each frame, and `chunk` after all frames of one read. A frame is
// either a message of the stream, or a status such as a heartbeat or flow control.
import {headers, type MsgHdrs, type Subscription} from '@nats-io/nats-core'
import {CliError, deferredRejection} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {whileConnected} from '#core/connection/watch.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isConnected} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Listener, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {ConsumerInfo} from '../api/consumers.ts'
import {createDisconnectedError, Outage} from '../api/outage.ts'
import {Delivery} from '../read/protocol/delivery.ts'
import {readStatus} from '../read/protocol/status.ts'
import {type ConsumerLookup, createConsumerLookup} from './look-up.ts'

/** After this time without a message the consumer is looked up. */
const LOOK_UP_AFTER_MS = 2000

export type PushOptions = {
  /** Queue group to join instead of the consumer's own. */
  group?: string
  /** The caller ends reading when the consumer is empty, so an outage must end it too. */
  untilEmpty?: boolean
  interrupt?: AbortSignal
  /** Unsubscribes, and ends when the messages that were on their way have arrived. */
  drain?: AbortSignal
  reporter: Reporter
}

/**
 * Receives the messages of a push consumer. Its flow control (ADR-9) is answered when all earlier
 * messages are processed.
 */
export class Push implements Listener {
  private readonly api: JetStreamApi
  private readonly receiver: Receiver
  private readonly options: PushOptions
  private readonly delivery = new Delivery()
  private readonly lookUp: ConsumerLookup
  /** Reports a lasting outage from time to time, and with `untilEmpty` finally throws. */
  private readonly outage: Outage
  private readonly subscription: Subscription
  private readonly responseWait: ResponseWait
  private hasFrameInChunk = false
  private hasWarnedOfNoSubscriber = false
  /** Answers to flow control that wait until the messages are processed. */
  private flowAnswers: {subject: string; headers: MsgHdrs}[] = []
  /** Both are 0 until the first message. */
  private lastReceived: Pick<Delivery, 'consumerSequence' | 'sequence'> = {
    consumerSequence: 0,
    sequence: 0,
  }
  /** Set after a loss, or when the receiver wants no more. `run` still needs a signal to end. */
  private ignoresFrames = false
  /**
   * Whether answers to flow control acknowledge the messages (ADR-60). The server then never
   * redelivers by itself.
   */
  private readonly acksByFlowControl: boolean
  /** The command that redelivers messages. */
  private readonly resetCommand: string
  private readonly failure = deferredRejection()

  constructor(api: JetStreamApi, info: ConsumerInfo, receiver: Receiver, options: PushOptions) {
    this.api = api
    this.lookUp = createConsumerLookup(api, info)
    this.receiver = receiver
    this.responseWait = new ResponseWait(api.connection)
    this.options = options
    this.outage = new Outage({
      source: `consumer ${this.lookUp.name}`,
      limit: options.untilEmpty ? api.outageLimit : Infinity,
      reporter: options.reporter,
    })

    const {deliver_subject: subject, deliver_group: group, ack_policy: policy} = info.config
    this.acksByFlowControl = policy === 'flow_control'
    this.resetCommand = shellLine`nats consumer reset ${info.stream_name} ${info.name}`

    if (this.acksByFlowControl && info.num_ack_pending && !info.push_bound) {
      options.reporter.inform(
        `Consumer ${this.lookUp.name} does not redeliver ${counted(Number(info.num_ack_pending), 'unacknowledged message')} automatically; to redeliver, run: ${this.resetCommand}`,
      )
    }

    const queue = options.group ?? (group || undefined)
    this.subscription = tapSubscription(api.connection, subject!, this, {queue})
  }

  /**
   * Resolves when it is interrupted.
   *
   * @throws NotFoundError if the consumer is deleted; PermissionViolationError for its deliver
   *   subject or its flow control
   */
  async run(): Promise<void> {
    const {connection} = this.api
    try {
      await whileConnected(connection, Promise.race([this.drainWhenAsked(), this.failure.failed]), {
        interrupt: this.options.interrupt,
        check: () => this.checkProgress(),
        refused: (error) => error.subject.startsWith('$JS.FC.') && this.failure.fail(error),
      })
    } finally {
      if (!connection.isClosed()) this.subscription.unsubscribe()
    }
  }

  private async drainWhenAsked(): Promise<void> {
    const {drain} = this.options
    await new Promise((resolve) => {
      if (drain?.aborted) resolve(undefined)
      drain?.addEventListener('abort', resolve)
    })
    await new ResponseWait(this.api.connection).within(this.api.timeout, this.subscription.drain())
  }

  message(frame: Frame): void {
    this.hasFrameInChunk = true
    if (this.ignoresFrames) return

    // For a message, this fills `delivery` from the reply subject. A status returns false.
    if (this.delivery.read(frame)) {
      const {consumerSequence, sequence} = this.delivery
      const hasFailed = this.failIfLost(consumerSequence - 1)
      if (hasFailed) return
      this.lastReceived = {consumerSequence, sequence}
      this.ignoresFrames = this.receiver.message(frame, this.delivery) === true
      return
    }

    const {answerTo, delivered: lastSentSequence = 0} = readStatus(frame) ?? {}
    const hasFailed = this.failIfLost(lastSentSequence)
    if (!hasFailed && answerTo) {
      this.flowAnswers.push({subject: answerTo, headers: this.createPositionHeaders()})
    }
  }

  /**
   * Makes `run` fail, and returns true, if messages were lost that the next answer to flow control
   * would acknowledge.
   *
   * @param expectedSequence the consumer sequence of the newest message that must have arrived
   */
  private failIfLost(expectedSequence: number): boolean {
    const {consumerSequence} = this.lastReceived
    if (!this.acksByFlowControl || consumerSequence === 0 || expectedSequence <= consumerSequence) {
      return false
    }

    this.ignoresFrames = true
    const hint = `redeliver them with: ${this.resetCommand}`
    this.failure.fail(
      new CliError(`messages from consumer ${this.lookUp.name} were lost in transit`, {hint}),
    )
    return true
  }

  chunk(): void {
    if (!this.hasFrameInChunk) return

    this.hasFrameInChunk = false
    this.responseWait.restart()
    this.outage.end()
    const {flowAnswers, receiver} = this
    this.flowAnswers = []

    const answer = () => {
      for (const {subject, headers} of flowAnswers) {
        this.api.connection.publish(subject, '', {headers})
      }
    }

    receiver.chunk?.()
    // While the receiver is busy, the missing answer keeps the server from sending more.
    const {busy} = receiver
    if (busy) busy.then(answer).catch(this.failure.fail)
    else answer()
  }

  /**
   * With the ack policy flow_control, this acknowledges everything up to the last message (ADR-60).
   */
  private createPositionHeaders(): MsgHdrs {
    const {consumerSequence, sequence} = this.lastReceived
    const position = headers()
    position.set('Nats-Last-Consumer', String(consumerSequence))
    position.set('Nats-Last-Stream', String(sequence))
    return position
  }

  error(thrown: unknown): void {
    this.failure.fail(thrown)
  }

  /** Called regularly. After a silence, finds out whether the consumer is gone or unreachable. */
  private async checkProgress(): Promise<void> {
    if (!isConnected(this.api.connection)) return this.outage.report(createDisconnectedError())
    if (!this.responseWait.exceeds(LOOK_UP_AFTER_MS)) return

    this.responseWait.restart()
    checkLiveness(this.api.connection)
    const info = await this.lookUp.lookAndCheckSize()
    if (info === 'gone') throw this.lookUp.createDeletedError()
    if (info === 'silent') return this.outage.report(this.lookUp.lastError)

    this.outage.end()
    if (info === 'denied' || info.push_bound || this.hasWarnedOfNoSubscriber) return

    this.hasWarnedOfNoSubscriber = true
    this.options.reporter.inform(
      `Consumer ${this.lookUp.name} delivers to ${info.config.deliver_subject}, but its server sees no subscriber. Messages will arrive only if this account imports that subject`,
    )
  }
}
