import {CliError, describeError, isDenied} from '#core/base/errors.ts'
import {minOfList} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import {userInfo} from '#core/connection/login/user-info.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {type JetStreamApi, readDomain} from '#core/jetstream/api/api.ts'
import {isNotFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerInfo, consumerInfo} from '#core/jetstream/api/consumers.ts'
import {getOwnDomain} from '#core/jetstream/api/domains.ts'
import {toServerHash} from '#core/jetstream/cluster/hash.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type Hooks, Reception, type Recipient} from '#topics/subscribe/reception.ts'
import {type Answer, listAnswerSubjects, readAnswer, readOwner} from './answer.ts'
import {AnswerCounts} from './answer-counts.ts'
import {Deliveries, listAckWaits} from './deliveries.ts'
import type {EventPrinter} from './events.ts'
import type {Observation} from './summary.ts'

/** The state of the consumer is read ten times in each ack wait, within these limits. */
const MIN_INTERVAL_MS = 100
const MAX_INTERVAL_MS = 500

/** The domain in the subject of an answer, if the server has none. */
const NO_DOMAIN = '_'

const VISIBILITY_WARNINGS = {
  interrupted:
    'Answers were not visible during a reconnect or an election. The deliveries during that time were not checked',
  someUnseen:
    'Some answers are not visible here, so missing ones prove nothing. Workers may be in another account or behind a leaf node, or the stream has deleted their messages',
  otherConsumer:
    'A consumer in another domain or account has the same names. Its answers look the same, so the counts include them, and no cause is named',
  noneFromRemoteWorkers:
    'No answer from a worker was visible. Watch from the same account and servers as the workers',
}

/** Old clusters report slightly different times of creation after an election. */
const isReplaced = (before: ConsumerInfo, now: ConsumerInfo): boolean =>
  Date.parse(now.created) > Date.parse(before.created) + 1000 &&
  (now.delivered?.consumer_seq ?? 0) <= (before.delivered?.consumer_seq ?? 0)

type Options = {
  output: OutputStream
  printer: EventPrinter
  reporter: Reporter
}

/**
 * Listens to the answers (ack, nak, term, progress) of a consumer's workers, and regularly takes a
 * snapshot of its state. It must not subscribe to the inboxes or pull requests of the workers: the
 * server would treat them differently.
 */
export class ConsumerWatcher implements Recipient {
  private readonly api: JetStreamApi
  private readonly options: Options
  private readonly deliveries: Deliveries
  private readonly answerCounts = new AnswerCounts()
  private readonly started = performance.now()
  private readonly informedOf = new Set<string>()
  /** From the latest snapshot. */
  private info: ConsumerInfo
  /** The hash of our account. It is requested for the first answer that names one. */
  private ownAccountHash: Promise<string | undefined> | undefined
  private hasSeenAnswer = false
  private wasInterrupted = false
  /** Set by `takeSnapshot`, also if a new consumer has the name now. It ends the watch. */
  private isDeleted = false
  private readonly subscriptionErrors: string[] = []

  constructor(api: JetStreamApi, info: ConsumerInfo, options: Options) {
    this.api = api
    this.info = info
    this.options = options
    this.deliveries = new Deliveries({info, requested: this.started, received: this.started})
  }

  /**
   * Watches until the signal, or until the consumer is deleted.
   *
   * @throws CliError (4) if the user may not subscribe to any answers
   */
  async run(signal: AbortSignal): Promise<Observation> {
    const {connection} = this.api
    const {printer, output, reporter} = this.options
    const {stream_name: stream, name} = this.info
    const subjects = listAnswerSubjects(stream, name)
    const ended = new AbortController()
    const stop = AbortSignal.any([signal, ended.signal])

    // `Reception` subscribes, and then calls `ready`. It does not await that, so an error of the
    // snapshots is kept until the end.
    let snapshotFailure: unknown
    const hooks: Hooks = {
      reporter,
      refused: (error: unknown) => {
        this.subscriptionErrors.push(describeError(error).message)
        // Continue as long as one of the subscriptions is left.
        return isDenied(error) && this.subscriptionErrors.length < subjects.length
      },
      ready: () =>
        this.takeSnapshots(stop, () => reporter.notice(`Watching ${stream} > ${name}`))
          .catch((error) => {
            if (!stop.aborted) snapshotFailure = error
          })
          .finally(() => ended.abort()),
    }

    const stopWatchingConnection = watchConnection(connection, {
      lost: () => this.noteInterruption(),
    })
    const timer = setInterval(() => {
      printer.tick?.()
      output.commit()
    }, 1000)
    try {
      // `count: 0` is no limit.
      await new Reception({subjects, ignore: [], count: 0}, this, hooks).run(connection, stop)
    } finally {
      ended.abort()
      clearInterval(timer)
      stopWatchingConnection()
    }
    if (snapshotFailure) throw snapshotFailure
    return this.createObservation()
  }

  // As the `Recipient` of a `Reception`, the watcher gets `message` for each answer, `chunk` after
  // each read of the socket, and `end` after the last answer. Reading pauses while it is `busy`.
  message(frame: Frame): void {
    const answer = readAnswer(frame)
    if (!answer) return

    const owner = readOwner(frame.subject)
    if (owner) void this.countIfForWatchedConsumer(answer, owner)
    else this.countAndPrint(answer)
  }

  /** Drops an answer whose subject shows that it is for a consumer in another domain or account. */
  private async countIfForWatchedConsumer(
    answer: Answer,
    owner: {domain: string; account: string},
  ): Promise<void> {
    const {api} = this
    const isLocal = !api.isForeign && api.connection.info?.jetstream
    const domain = isLocal ? (getOwnDomain(api) ?? NO_DOMAIN) : readDomain(api.prefix)
    const isImported = api.isForeign && !domain
    const isDomainUnknown = domain === undefined
    let isForWatched = isDomainUnknown || domain === owner.domain
    // A local consumer is in our account, and one behind an imported API is in another account. In
    // another domain, our account can have another name, so accounts are not compared there.
    if (isForWatched && (isLocal || isImported) && !api.hasMinimalRequests) {
      this.ownAccountHash ??= userInfo(api.connection).then(
        ({account}) => account && toServerHash(account),
      )
      const ownAccount = await this.ownAccountHash
      const isInOwnAccount = ownAccount === owner.account
      if (ownAccount) isForWatched = isLocal ? isInOwnAccount : !isInOwnAccount
    }

    if (isForWatched) this.countAndPrint(answer)
    else this.informOnce('Ignoring answers for a consumer in another domain or account')
    // After an `await`, the call of `chunk` for this answer is already over.
    this.options.output.commit()
  }

  private countAndPrint(answer: Answer): void {
    const {isRepeated, late} = this.deliveries.addAnswer(answer, performance.now())
    this.hasSeenAnswer = true
    // Each delivery counts once. `isRepeated` finds any second answer, but only to a tracked
    // delivery. `isSecondAck` finds only acknowledgements, but for any recent delivery.
    const isSecondAck = this.answerCounts.noteAckAndCheckRepeat(answer)
    if (!isSecondAck && !isRepeated) this.answerCounts.add(answer, late)
    this.options.printer.answer(answer, late)
  }

  chunk(): void {
    this.options.output.commit()
  }

  get busy(): Promise<void> | undefined {
    return this.options.output.busy
  }

  end(): Promise<void> {
    this.options.printer.tick?.()
    return this.options.output.end()
  }

  /** @param onFirstSnapshot called when the watch begins: later deliveries are fully tracked */
  private async takeSnapshots(stop: AbortSignal, onFirstSnapshot: () => void): Promise<void> {
    await this.takeSnapshot(stop)
    onFirstSnapshot()
    while (!this.isDeleted) {
      const tenthOfAckWait = minOfList(listAckWaits(this.info.config)) / 10 || MAX_INTERVAL_MS
      await delay(Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, tenthOfAckWait)), stop)
      await this.takeSnapshot(stop)
    }
    this.options.reporter.inform(
      `Consumer ${this.info.stream_name} > ${this.info.name} was deleted`,
    )
  }

  private async takeSnapshot(stop: AbortSignal): Promise<void> {
    const before = this.info
    const requested = performance.now()
    let info: ConsumerInfo
    try {
      info = await consumerInfo(this.api.until(stop), before.stream_name, before.name)
    } catch (error) {
      if (stop.aborted || isDenied(error)) throw error
      this.isDeleted = isNotFound(error)
      if (!this.isDeleted) this.noteInterruption(error)
      return
    }

    this.isDeleted = isReplaced(before, info)
    if (this.isDeleted) return

    // An election can lose deliveries and answers.
    if (info.cluster?.leader !== before.cluster?.leader) this.noteInterruption()
    // After a reset, the consumer uses its sequences again.
    const isReset = (info.delivered?.consumer_seq ?? 0) < (before.delivered?.consumer_seq ?? 0)
    if (isReset) this.answerCounts.acksByDelivery.clear()
    this.info = info
    const overdue = this.deliveries.addSnapshot({info, requested, received: performance.now()})
    if (this.deliveries.hasProofOfUnseenAnswers) this.informOnce(VISIBILITY_WARNINGS.someUnseen)
    if (overdue > 0 && !this.mayHaveMissedAnswers()) {
      this.options.printer.overdue(overdue)
      this.options.output.commit()
    }
  }

  private mayHaveMissedAnswers(): boolean {
    return this.deliveries.countOpen().hasUnseenAnswers || Boolean(this.explainUnreliableAnswers())
  }

  /** The connection or the leader is lost, or the state of the consumer cannot be read. */
  private noteInterruption(error?: unknown): void {
    this.deliveries.restartTracking()
    this.wasInterrupted = true
    if (error instanceof CliError) this.informOnce(`Cannot read the consumer: ${error.message}`)
  }

  private informOnce(text: string): void {
    if (!this.informedOf.has(text)) this.options.reporter.inform(text)
    this.informedOf.add(text)
  }

  /** Why the visible answers may not be those of the workers; undefined if there is no doubt. */
  private explainUnreliableAnswers(): string | undefined {
    if (this.deliveries.hasForeignAnswers) return VISIBILITY_WARNINGS.otherConsumer
    if (this.hasSeenAnswer || this.deliveries.deliveryCount === 0) return undefined
    if (this.subscriptionErrors[0]) {
      return `No answer from a worker was visible: ${this.subscriptionErrors[0]}`
    }
    const isRemote = this.api.isForeign || !this.api.connection.info?.jetstream
    return isRemote ? VISIBILITY_WARNINGS.noneFromRemoteWorkers : undefined
  }

  private createObservation(): Observation {
    const {open, overdue, unanswered, hasUnseenAnswers} = this.deliveries.countOpen()
    const whyUnreliable =
      this.explainUnreliableAnswers() ??
      (hasUnseenAnswers ? VISIBILITY_WARNINGS.someUnseen : undefined)
    return {
      info: this.info,
      elapsed: performance.now() - this.started,
      deliveries: this.deliveries.deliveryCount,
      answers: this.answerCounts,
      hasSeenAnswer: this.hasSeenAnswer,
      hasForeignAnswers: this.deliveries.hasForeignAnswers,
      workerLoad: this.deliveries.workerLoad,
      overdueDetails: this.deliveries.describeOverdue(),
      open,
      overdue: whyUnreliable ? 0 : overdue,
      unanswered: whyUnreliable ? 0 : unanswered,
      // An interruption does not void the counts: the deliveries from before it are forgotten.
      notVisible:
        whyUnreliable ?? (this.wasInterrupted ? VISIBILITY_WARNINGS.interrupted : undefined),
      isDeleted: this.isDeleted,
    }
  }
}
