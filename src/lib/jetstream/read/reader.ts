import {describeError, ExitCode, isDenied} from '../../base/errors.ts'
import {greatest, type Integer, minus, plus} from '../../base/integers.ts'
import {whileConnected} from '../../connection/watch.ts'
import {isConnected} from '../../wire/internals.ts'
import {checkLiveness} from '../../wire/liveness.ts'
import type {Receiver} from '../../wire/receiver.ts'
import type {Frame} from '../../wire/scanner.ts'
import {isNotFound, type JetStreamApi} from '../api.ts'
import type {Delivery} from '../consume/delivery.ts'
import type {Getter} from './getter.ts'
import {chooseGetter, findRetention, keepsDeadMessages, replaceConsumer} from './method.ts'
import {HEARTBEAT_MS, type Mode, OrderedConsumer, type OrderedReader} from './ordered.ts'
import type {Start} from './position.ts'
import {isBehind, type ReadContext, reachedEnd, retryRead, type Slice} from './slice.ts'
import {walk} from './walk.ts'

/**
 * A consumer is lost after this many missed heartbeats. The number doubles for each consumer that
 * is lost before its first message.
 */
const MISSED_HEARTBEATS = 2
const MAX_MISSED_HEARTBEATS = 60

/**
 * Reads a part of a stream in order, without gaps or duplicates, and without changing the stream:
 * with a temporary consumer, or with gets where that could delete messages or is not permitted.
 *
 * Resolves at the end of the slice, when the receiver wants no more, or when it is interrupted.
 *
 * @throws NotFoundError if the stream does not exist, or is deleted; CliError if it is unavailable
 *   for too long, or reading is not permitted
 */
export async function readSlice(
  api: JetStreamApi,
  slice: Slice,
  receiver: Receiver,
  context: ReadContext,
) {
  const {interrupt} = context
  if (interrupt?.aborted) return
  let method: Method | undefined
  const choosing = chooseMethod(api, slice, context).then((chosen) => {
    method = chosen
  })
  await whileConnected(api.connection, choosing, {interrupt})
  if (!method || interrupt?.aborted) return

  const {getter, untilDrained} = method
  if (!getter) return readWithConsumer(api, slice, receiver, context)
  const sequence = await walk(api, getter, slice, receiver, {...context, untilDrained})
  if (sequence === undefined || interrupt?.aborted) return
  await readWithConsumer(api, {...slice, start: {sequence}}, receiver, {...context, resumes: true})
}

/** Without a getter, a consumer is used. With `untilDrained`, it takes over from the getter. */
type Method = {getter?: Getter; untilDrained?: boolean}

async function chooseMethod(
  api: JetStreamApi,
  slice: Slice,
  context: ReadContext,
): Promise<Method> {
  const {warn, interrupt, resumes} = context
  const choose = async (): Promise<Method> => {
    if (interrupt?.aborted) return {}
    const retention = slice.retention ?? (await findRetention(api, slice.stream))
    const getter = await chooseGetter(api, slice.stream, retention, warn)
    // Only a consumer sees new messages that others acknowledge at once. It is harmless when the
    // old messages are gone, because a new one is only stored for consumers that wait for it.
    const isFollowing = getter !== undefined && retention === 'interest' && slice.end === undefined
    return {getter, untilDrained: isFollowing && (await keepsDeadMessages(api))}
  }

  const position = 'sequence' in slice.start ? greatest(0, minus(slice.start.sequence, 1)) : 0
  if (resumes) return retryRead(api, slice, position, choose)
  try {
    return await choose()
  } catch (error) {
    if (describeError(error).exitCode !== ExitCode.Unreachable) throw error
    return retryRead(api, slice, position, choose)
  }
}

/**
 * If the consumer is lost, a new one continues after the last message. It uses the faster push
 * consumers, unless the deliver subject does not reach us (the API of another account or domain) or
 * a push consumer fell silent.
 */
async function readWithConsumer(
  api: JetStreamApi,
  slice: Slice,
  receiver: Receiver,
  context: ReadContext,
) {
  const {warn, interrupt, resumes = false} = context
  const reading = new Reading(api, slice, receiver, warn)
  try {
    await reading.run(resumes, interrupt)
  } catch (error) {
    const getter = await replaceConsumer(api, slice.stream, error)
    await walk(api, getter, slice, receiver, {...context, position: reading.position})
  }
}

class Reading implements OrderedReader {
  private finish!: () => void
  private fail!: (thrown: unknown) => void
  private over = false
  private readonly ended: Promise<void>
  private readonly api: JetStreamApi
  private readonly slice: Slice
  private readonly receiver: Receiver
  private readonly warn: (text: string) => void
  private mode: Mode
  private consumer: OrderedConsumer | undefined
  /** Consumers to remove. */
  private readonly obsolete = new Set<OrderedConsumer>()
  /** Where the next consumer starts. */
  private start: Start
  /** Sequence of the last message, or the one before the start. */
  position: Integer
  /**
   * Number of messages until the end, if the slice ends with the pending messages of its consumer.
   */
  private left = Infinity
  /** Number of consecutive consumers that were lost before their first message. */
  private lostEarly = 0
  private isRecovering = false
  private attempts = 0
  private isChecking = false
  /** Whether the consumer decides where the end is, because this user may not ask the leader. */
  private trustsConsumer: boolean
  /** Gives up the current attempt to start a consumer, because its connection was lost. */
  private abandon = () => {}

  constructor(api: JetStreamApi, slice: Slice, receiver: Receiver, warn: (text: string) => void) {
    this.api = api
    this.slice = slice
    this.receiver = receiver
    this.warn = warn
    this.mode = api.isForeign || slice.batch ? 'pull' : 'push'
    this.start = slice.start
    this.trustsConsumer = slice.end === 'pending'
    this.position = 'sequence' in slice.start ? minus(slice.start.sequence, 1) : 0

    this.ended = new Promise((resolve, reject) => {
      this.finish = () => {
        this.over = true
        resolve()
      }
      this.fail = (thrown) => {
        this.over = true
        reject(thrown)
      }
    })
  }

  async run(resumes: boolean, interrupt: AbortSignal | undefined): Promise<void> {
    try {
      await whileConnected(this.api.connection, this.readAll(resumes), {
        interrupt,
        interval: HEARTBEAT_MS,
        check: () => this.checkHeartbeat(),
        renewed: () => {
          this.abandon()
          this.lost('the connection was renewed')
        },
      })
    } finally {
      this.over = true
      await this.release()
    }
  }

  private async readAll(resumes: boolean): Promise<void> {
    const renewed = new Promise<void>((resolve) => {
      this.abandon = resolve
    })
    if (resumes) this.recover()
    else await Promise.race([this.begin(++this.attempts), renewed, this.ended])
    await this.ended
  }

  /** Starts a consumer after the last message, unless a newer attempt has begun. */
  private async begin(attempt: number): Promise<void> {
    const {api, slice, start, mode} = this
    const consumer = new OrderedConsumer(api, {...slice, start}, mode, this)
    this.consumer = consumer
    const {pending, after, bound} = await consumer.open()
    if (this.over || attempt !== this.attempts) return

    if (mode === 'push' && !bound) {
      // The deliver subject does not reach us.
      this.mode = 'pull'
      await this.release()
      return attempt === this.attempts ? this.begin(attempt) : undefined
    }

    // A consumer for the last message of each subject has to start from the beginning. Messages
    // that were read already are skipped.
    if (!('lastPerSubject' in start) && this.position <= after) {
      this.start = {sequence: plus(after, 1)}
    }

    this.receiver.ready?.()
    if (slice.end === 'pending') this.left = Math.min(this.left, pending)
    if (consumer.pending() === 0) await this.checkEnd()
  }

  /** Removes the consumer, and earlier ones that could not be removed. */
  private async release(): Promise<void> {
    if (this.consumer) this.obsolete.add(this.consumer)
    this.consumer = undefined
    const remove = async (consumer: OrderedConsumer) =>
      (await consumer.close()) && this.obsolete.delete(consumer)
    await Promise.all([...this.obsolete].map(remove))
  }

  message(frame: Frame, delivery: Delivery): void {
    if (this.over) return

    const {slice} = this
    const {sequence} = delivery
    this.lostEarly = 0

    if (isBehind(slice, delivery)) {
      this.finish()
      return
    }

    let isEnough = false
    if (sequence > this.position) {
      this.position = sequence
      this.left--
      isEnough = this.receiver.message(frame, delivery) === true
    }

    if (isEnough || sequence === slice.end) this.finish()
    else if (delivery.pending === 0 || this.left <= 0) this.idle()
  }

  chunk(): void {
    if (!this.over) this.receiver.chunk?.()
  }

  get busy(): Promise<void> | undefined {
    return this.over ? undefined : this.receiver.busy
  }

  idle(): void {
    this.checkEnd().catch(this.fail)
  }

  error = (thrown: unknown): void => this.fail(thrown)

  /**
   * The consumer has no more messages. Its server may be behind the leader, so the leader decides
   * whether this is the end.
   */
  private async checkEnd(): Promise<void> {
    const {api, slice, position} = this
    if (this.isChecking || this.over || slice.end === undefined) return

    if (this.trustsConsumer) {
      if (this.left <= 0 || this.consumer?.pending() === 0) this.finish()
      return
    }

    this.isChecking = true
    try {
      if ((await reachedEnd(api, slice, position)) && position === this.position) this.finish()
    } catch (error) {
      if (isNotFound(error)) throw error
      // If the leader is unavailable, the next heartbeat repeats this.
      if (!isDenied(error)) return
      this.warn(`${(error as Error).message}: the end is where the consumer has no more`)
      this.trustsConsumer = true
    } finally {
      this.isChecking = false
    }

    if (this.trustsConsumer) await this.checkEnd()
  }

  private checkHeartbeat(): void {
    const {api, consumer} = this
    if (this.over || this.isRecovering || !consumer || !isConnected(api.connection)) return

    const allowed = Math.min(MISSED_HEARTBEATS * 2 ** this.lostEarly, MAX_MISSED_HEARTBEATS)
    if (consumer.beat() <= allowed) return

    checkLiveness(api.connection)
    this.lostEarly++
    if (this.mode === 'push') this.mode = 'pull'
    else if (consumer.isCutShort()) this.mode = 'single'
    this.lost('the consumer has fallen silent')
  }

  /** Continues with a new consumer. */
  lost(reason: string): void {
    if (this.isRecovering || this.over) return
    this.abandon()
    this.warn(`Reading goes on after sequence ${this.position}: ${reason}`)
    this.recover()
  }

  private recover(): void {
    this.isRecovering = true
    this.restart()
      .catch(this.fail)
      .finally(() => {
        this.isRecovering = false
      })
  }

  private restart(): Promise<void> {
    const {api, slice, position} = this
    if (!('lastPerSubject' in slice.start) && position > 0) {
      this.start = {sequence: plus(position, 1)}
    }

    return retryRead(api, slice, position, async () => {
      await this.release()
      if (this.over) return
      const abandoned = new Promise<never>((_, reject) => {
        this.abandon = () => reject(new Error('the connection was renewed'))
      })
      await Promise.race([this.begin(++this.attempts), abandoned])
    })
  }
}
