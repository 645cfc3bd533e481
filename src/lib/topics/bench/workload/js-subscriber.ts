import {isDenied} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {poll} from '#core/base/retry.ts'
import {ApiError, ifFound} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {Delivery} from '#core/jetstream/read/protocol/delivery.ts'
import type {PullStatus} from '#core/jetstream/read/protocol/status.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock, sleep, whenAborted} from '../measure/clock.ts'
import {SubscriberRecorder} from '../measure/delivery/records.ts'
import {getSubscriberConsumer} from '../plan/plan.ts'
import {Acks} from './acks.ts'
import type {ClientRun} from './client.ts'
import {isStamp, readIndex, readPublisher, readTime, toRunHash} from './messages.ts'
import {PullInbox} from './pull-requests.ts'
import {
  onlyWhileConnected,
  type Workload,
  type WorkloadOptions,
  withPeriodicCheck,
} from './workload.ts'

export type StreamSubscriberOptions = WorkloadOptions<'subject' | 'stream' | 'batch'>

const RETRY_MS = 100
const DRAIN_CHECK_MS = 100
/** `Acks` can report the bytes of confirmed messages, but a subscriber counts them on arrival. */
const UNCOUNTED_BYTES = 0
/** A subscriber continues for at most this time, to find out which messages are lost. */
const READ_AFTER_INTERRUPT_MS = 2000

/**
 * A subscriber of `js pubsub`: reads all messages with its own durable consumer, until the
 * publishers are done and the server has nothing more to deliver. It is then "drained". A publisher
 * begins each body with a stamp, which has the run, the publisher, the index and the start time.
 */
export class StreamSubscriber implements Workload, Receiver<void> {
  private readonly options: StreamSubscriberOptions
  private readonly consumerName: string
  private readonly delivery = new Delivery()
  private readonly inbox: PullInbox
  private readonly acks: Acks
  private recorder = new SubscriberRecorder()
  /** Identifies this run in the stamps. */
  private runHash = 0
  /** The time of the current read of the socket. `message` sets it, and `chunk` resets it to 0. */
  private chunkTime = 0

  constructor(options: StreamSubscriberOptions) {
    const {plan, client, facts, member} = options
    const consumer = getSubscriberConsumer(plan, facts.consumer!, member.client)
    this.options = options
    this.consumerName = consumer.name
    // The facts only have the template of all consumers, and the inbox needs this client's own.
    this.inbox = new PullInbox({...options, facts: {consumer}}, this)
    this.acks = new Acks(client, {coversAll: false, onConfirmed() {}})
  }

  prepare({number, tally}: ClientRun): void {
    const {id, plan} = this.options
    this.runHash = toRunHash(id, number)
    this.recorder = new SubscriberRecorder(plan.rate)
    tally.recorder = this.recorder
  }

  async work(run: ClientRun): Promise<void> {
    const {inbox, recorder} = this
    const {tally, cancelled} = run
    const finished = new AbortController()
    const check = onlyWhileConnected(this.options.client, (hasReconnected) =>
      this.resendWhatWasLost(hasReconnected),
    )
    inbox.openAnew()
    this.requestMore()

    try {
      const interruptTimeIsUp = whenAborted(cancelled).then(() =>
        sleep(READ_AFTER_INTERRUPT_MS, finished.signal),
      )
      const drainedOrInterrupted = Promise.race([
        this.waitUntilDrained(run, finished.signal),
        interruptTimeIsUp,
      ])
      await withPeriodicCheck(check, drainedOrInterrupted)
    } finally {
      finished.abort()
    }

    // The run was interrupted while the subscriber waited, so no delivery has ended its last pause.
    if (!recorder.isDrained) recorder.pauses.record(clock() - tally.started)
    ifSuccessful(inbox.close())
    this.acks.stopWaiting()
  }

  /** Waits until the publishers are done, and the consumer has delivered all that they stored. */
  private async waitUntilDrained({published}: ClientRun, signal: AbortSignal): Promise<void> {
    const {recorder} = this
    await published

    // The lowest result counts, because other clients may keep publishing on the subject.
    let lastSequence = Infinity
    const isDrained = async () => {
      try {
        lastSequence = Math.min(lastSequence, await this.findLastSequence())
        return await this.isDeliveredUpTo(lastSequence)
      } catch (error) {
        if (isDenied(error)) throw error
        // A stream that is gone delivers nothing more. After other errors, such as a missing
        // leader, messages may still arrive.
        return error instanceof ApiError && error.errCode === ErrorCode.StreamNotFound
      }
    }

    await poll(isDrained, {timeout: Infinity, interval: DRAIN_CHECK_MS, until: Boolean, signal})
    if (!signal.aborted) recorder.isDrained = true
  }

  /**
   * Asks the leader of the stream, because the consumer may be on a replica that is behind.
   *
   * @returns 0 if there are no messages on the subject
   */
  private async findLastSequence(): Promise<number> {
    const {client, plan, facts} = this.options
    const found = await ifFound(
      client.api.request<{message: {seq: Integer}}>(`STREAM.MSG.GET.${plan.stream.name}`, {
        last_by_subj: facts.consumer?.filter_subject ?? '>',
      }),
    )
    return Number(found?.message.seq ?? 0)
  }

  /** Whether the consumer will deliver nothing more up to a sequence. */
  private async isDeliveredUpTo(lastSequence: number): Promise<boolean> {
    const {client, plan} = this.options
    const info = await consumerInfo(client.api, plan.stream.name, this.consumerName)
    const isIdle = Number(info.num_pending) === 0 && Number(info.num_ack_pending) === 0
    const hasNoMessages = lastSequence === 0
    if (hasNoMessages) return isIdle
    // If the last message has not arrived, being idle is not enough: the replica of the consumer
    // may not have that message yet.
    if (this.recorder.highestSequence < lastSequence) {
      return isIdle && (info.delivered?.stream_seq ?? 0) >= lastSequence
    }
    // A consumer is never idle while others keep publishing, but its ack floor passes the sequence.
    return isIdle || (info.ack_floor?.stream_seq ?? 0) >= lastSequence
  }

  message(frame: Frame): void {
    const {delivery, inbox} = this
    const {run} = this.options.client
    if (!run) return

    this.chunkTime ||= clock()
    if (!delivery.read(frame)) {
      this.handleStatus(inbox.takeStatus(frame))
      return
    }

    // Messages of abandoned requests are deliveries, too.
    if (inbox.isCurrentResponse(frame)) inbox.countMessage(frame)
    const sequence = Number(delivery.sequence)
    this.acks.add(frame.chunk, frame.replyStart, frame.replyEnd, sequence, UNCOUNTED_BYTES)
    this.countDelivery(frame, run)
  }

  private countDelivery({chunk, headersStart, start, end}: Frame, {tally}: ClientRun): void {
    const {delivery, recorder} = this
    const isNewSequence = recorder.addBySequence(delivery)
    if (!isStamp(chunk, start, end, this.runHash)) return

    const isNewMessage = recorder.addByNumber(readPublisher(chunk, start), readIndex(chunk, start))
    const isStoredTwice = !isNewMessage && isNewSequence
    const isReceivedAgain = !isNewMessage && !isNewSequence
    if (delivery.deliveries > 1 || isReceivedAgain) tally.redelivered++
    if (isNewMessage) {
      tally.latencies.record(this.chunkTime - readTime(chunk, start))
      tally.addMessages(1, end - headersStart, this.chunkTime)
    } else if (isStoredTwice) {
      tally.duplicates++
    }
  }

  chunk(): void {
    const {chunkTime} = this
    const {run} = this.options.client
    this.chunkTime = 0
    if (!run || chunkTime === 0) return

    const {started, ended: lastNewMessageAt} = run.tally
    const hadNewMessage = lastNewMessageAt === chunkTime
    // `pauses` has the times between new messages, so a redelivery does not end a pause.
    if (hadNewMessage) this.recorder.pauses.record(chunkTime - started)
    this.acks.sendForConfirmation()
    this.inbox.noteActivity()
    this.requestMore()
  }

  private handleStatus(status: PullStatus | undefined): void {
    if (!status) return

    // If the consumer is gone, `repair` of the setup creates it again.
    if (status.meaning === 'retry' || status.meaning === 'gone') this.inbox.openAnew(RETRY_MS)
    else this.inbox.endRequest(status)
  }

  private requestMore(): void {
    const {inbox} = this
    const {plan} = this.options
    if (inbox.canRequest && inbox.expected <= plan.batch / 2) {
      inbox.requestMessages(plan.batch - inbox.expected)
    }
  }

  /** Called periodically. Repeats the acknowledgements and requests that were lost. */
  private resendWhatWasLost(hasReconnected: boolean): void {
    this.acks.resend(hasReconnected)
    if (hasReconnected || this.inbox.checkIfLost()) this.inbox.openAnew()
    this.requestMore()
  }
}
