// `publish --jetstream` sends many messages before their answers arrive. An answer is an
// acknowledgement or a refusal. Without --keep-going the first refusal stops the sending, but the
// messages in flight can still be stored. A schedule would delete the messages of its subject, so
// `ScheduleGuard` has the server refuse it if there are any, and decides whether to send it again.

import {CliError, ExitCode, toCliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {delay, untilAborted} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {readServerTime} from '#core/jetstream/api/clock.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {streamNames} from '#core/jetstream/api/streams.ts'
import {getMessageId} from '#core/jetstream/publish/in-flight.ts'
import {type PubAck, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import {announceStdin} from '#core/message/body-notes.ts'
import type {Composer, NumberedOutgoing} from '#core/message/composer.ts'
import {parseHeaders} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {openStdin} from '#core/message/stdin.ts'
import {outputBusy, waitForOutput} from '#core/os/pipe-queue.ts'
import {counted, duration, formatNumber, formatTimeOfDay} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {publishBatch, WAIT_AFTER_INTERRUPT_MS} from './batch.ts'
import {
  createPacer,
  hasPauses,
  isGuardedSchedule,
  MAX_LOGGED_MESSAGES,
  needsScheduleGuard,
  type PublishFlags,
  withSchedule,
} from './flags.ts'
import {publishNeeds} from './needs.ts'
import {Refusals, type Unit} from './refusals.ts'
import {ScheduleGuard} from './schedule-guard.ts'

const MESSAGE_ID_HINT =
  'with an ID (-H "Nats-Msg-Id:{{ID}}"), this command repeats such messages itself; a second run has new IDs, and can store them twice'

/** The JSON of a message: its acknowledgement, or why it is not stored. */
export type PublishRecord = Partial<PubAck> & {
  subject?: string
  /** The number of the message, in the unit of the input. */
  line?: number
  record?: number
  message?: number
  error?: {code?: number; err_code?: number; description: string}
}

/** Where status lines and the JSON of each message go. */
export type StoreOutput = {
  reporter: Reporter
  /** Absent without --json. */
  emit?(record: PublishRecord): void
}

/** `reconnectTimeout` is in milliseconds. */
type StoreOptions = {output: StoreOutput; signal: AbortSignal; reconnectTimeout: number}

/**
 * Publishes to streams, and reports every acknowledgement, or a summary of many.
 *
 * @throws CliError if not everything is stored, after a warning with the number of stored messages
 */
export async function publishToStream(
  api: JetStreamApi,
  composer: Composer,
  flags: PublishFlags,
  options: StoreOptions,
): Promise<void> {
  const {output, signal} = options
  await checkFeatures(api, publishNeeds(flags, parseHeaders(flags.header)))
  if (composer.fromStdin) announceStdin(output.reporter, flags.quiet)
  if (flags.count === Infinity && !flags.quiet) {
    output.reporter.notice('Publishing until interrupted')
  }
  const clockOffset = await measureClockOffset(api, flags)
  if (!flags.atomic) return new StoreRun(api, composer, flags, {...options, clockOffset}).run()

  let sent = 0
  const {id, messages, ack} = await publishBatch(api, {
    composer,
    count: flags.count,
    unit: chooseUnit(composer, flags),
    signal,
    addHeaders: (headers) => withSchedule(headers, flags, Date.now() + clockOffset),
    onSent({data, subject}: Outgoing) {
      if (!flags.quiet && ++sent <= MAX_LOGGED_MESSAGES) {
        output.reporter.notice(`Adding ${data.length} bytes to batch on subject "${subject}"`)
      }
    },
  })
  output.emit?.({...toAckRecord(ack), batch: id, count: messages})
  if (!flags.quiet) {
    output.reporter.notice(`Wrote batch ID: ${id} Messages: ${messages} Sequence: ${ack.seq}`)
  }
}

/** For --schedule-after: how far (ms) the server's clock is ahead. The destination is in the same stream. */
async function measureClockOffset(api: JetStreamApi, flags: PublishFlags): Promise<number> {
  if (flags['schedule-after'] === undefined) return 0
  const [stream] = await ifSuccessful(streamNames(api.asOptional, flags['schedule-dest']), [])
  return stream ? (await readServerTime(api, stream)) - Date.now() : 0
}

const chooseUnit = (composer: Composer, {count}: PublishFlags): Unit =>
  composer.unit ?? (count > 1 ? 'message' : undefined)

/** Publishes all messages of a command line, with many in flight. */
class StoreRun {
  private readonly composer: Composer
  private readonly flags: PublishFlags
  private readonly output: StoreOutput
  private readonly signal: AbortSignal
  /** What the number of a message counts, such as lines of stdin; undefined for one message. */
  private readonly unit: Unit
  /** Whether it is one body with so many copies that only a summary is printed. */
  private readonly isBulk: boolean
  private readonly progress: Progress | undefined
  private readonly maxPayload: number
  private readonly clockOffset: number
  private readonly publisher: StreamPublisher<NumberedOutgoing>
  private readonly refusals: Refusals
  /** Undefined without --schedule-… flags. */
  private readonly scheduleGuard: ScheduleGuard | undefined
  private readonly stopAtRefusal = new AbortController()
  // `onStored` updates the next four fields, for the report at the end.
  /** The messages that are stored, plus the `duplicates`. */
  private acknowledged = 0
  /** Acknowledged messages that the stream discarded because of their id. */
  private duplicates = 0
  /** Messages that were stored although an earlier one was refused. */
  private storedAfterRefusal = 0
  /** The last sequence in each stream. */
  private readonly lastSequences = new Map<string, Integer>()
  /** Status lines wait here, so that those of answers that arrive together are one write. */
  private unprintedLines: string[] = []

  constructor(
    api: JetStreamApi,
    composer: Composer,
    flags: PublishFlags,
    {output, signal, reconnectTimeout, clockOffset}: StoreOptions & {clockOffset: number},
  ) {
    this.clockOffset = clockOffset
    this.composer = composer
    this.flags = flags
    this.output = output
    this.signal = signal
    this.unit = chooseUnit(composer, flags)
    this.refusals = new Refusals(this.unit)
    // Each record of --ndjson has its own headers.
    const mayHaveSchedules = flags.ndjson || needsScheduleGuard(flags)
    this.scheduleGuard = mayHaveSchedules ? new ScheduleGuard(api, output.reporter) : undefined
    this.isBulk = composer.hasOneBody && flags.count > MAX_LOGGED_MESSAGES
    this.progress = this.isBulk && !flags.quiet ? new Progress(flags.count) : undefined
    this.maxPayload = getServerInfo(api.connection).max_payload

    this.publisher = new StreamPublisher(api, {
      signal,
      reconnectTimeout,
      outOfOrder: flags['keep-going'] === true,
      onStored: (item, ack, isDiscarded) => this.onStored(item, ack, isDiscarded),
      onRefused: (item, error) => {
        if (this.scheduleGuard?.isConflict(item, error)) void this.resendSchedule(item, error)
        else this.onRefused(item, error)
      },
      // Called after the answers that arrived together. It has nothing to do with atomic batches.
      afterAnswers: () => this.printLines(),
    })
  }

  async run(): Promise<void> {
    const {signal, publisher} = this
    const started = performance.now()

    /** An error of the input or the connection. A refusal is not one. */
    let sendingError: unknown
    try {
      await this.sendAllInput()
    } catch (error) {
      // After a refusal or an interrupt, the end of the input is not an error.
      if (!this.stopAtRefusal.signal.aborted && !signal.aborted) sendingError = error
    }

    await this.waitForSchedules()
    // An interrupt ends `answeredAll` at once, unless it gets a time limit.
    await publisher.answeredAll()
    if (signal.aborted) await publisher.answeredAll(WAIT_AFTER_INTERRUPT_MS)
    this.printLines()
    publisher.close()
    this.progress?.finish()
    this.warnOfDuplicates()
    this.reportAndThrowIfIncomplete(sendingError)

    if ((this.isBulk || this.acknowledged > MAX_LOGGED_MESSAGES) && !this.flags.quiet) {
      this.output.reporter.notice(this.formatSummary(performance.now() - started))
    }
  }

  private async sendAllInput(): Promise<void> {
    const {composer, flags} = this
    const interruptedOrRefused = AbortSignal.any([this.signal, this.stopAtRefusal.signal])
    const getDelay = createPacer(flags)
    // An invalid line or record counts as refused. It has a number, but no subject or body.
    const refuseInvalidInput = (error: CliError, number: number) =>
      this.onRefused({number, subject: '', data: new Uint8Array()}, error)

    const input = composer.readBodies(() => openStdin(interruptedOrRefused), this.maxPayload)
    for await (const bodies of input) {
      const messages = composer.createMessages(bodies, flags.count, refuseInvalidInput)
      await this.sendMessages(messages, getDelay, interruptedOrRefused)
      if (interruptedOrRefused.aborted) return
    }
  }

  /** Waits only if necessary, because messages that are sent without a pause leave in one write. */
  private async sendMessages(
    messages: Iterable<NumberedOutgoing>,
    getDelay: ReturnType<typeof createPacer>,
    interruptedOrRefused: AbortSignal,
  ): Promise<void> {
    const {composer, flags, publisher, progress, scheduleGuard} = this
    // A few copies of one body are sent one by one, so that none is in flight at a refusal.
    const waitsForEachAnswer = hasPauses(flags) || (composer.hasOneBody && !this.isBulk)

    for (const message of messages) {
      const wait = getDelay(message)
      if (wait > 0) await delay(wait, interruptedOrRefused)
      if (scheduleGuard?.isPending(message.subject)) await this.waitForSchedules(message.subject)
      if (publisher.full) await publisher.ready()
      if (outputBusy()) await waitForOutput(interruptedOrRefused)
      if (interruptedOrRefused.aborted) return

      // Look at the user's headers before `withSchedule` adds its own.
      const isGuarded = scheduleGuard && isGuardedSchedule(message.headers, flags)
      message.headers = withSchedule(message.headers, flags, Date.now() + this.clockOffset)
      if (isGuarded) scheduleGuard.begin(message)
      publisher.send(message)
      if (waitsForEachAnswer) await this.waitForSchedules().then(() => publisher.answeredAll())
      progress?.update(this.acknowledged)
    }
  }

  private async waitForSchedules(subject?: string): Promise<void> {
    if (this.scheduleGuard) {
      await untilAborted(this.scheduleGuard.waitForFinalAnswers(subject), this.signal)
    }
  }

  /** Repeats a schedule after a conflict, unless the guard protects the subject's last message. */
  private async resendSchedule(schedule: NumberedOutgoing, conflict: ApiError): Promise<void> {
    try {
      await this.scheduleGuard!.prepareRetry(schedule, conflict)
      while (this.publisher.full && !this.signal.aborted) await this.publisher.ready()
      if (!this.signal.aborted) this.publisher.send(schedule)
    } catch (error) {
      this.onRefused(schedule, toCliError(error as Error))
      this.printLines()
    }
  }

  /**
   * @param ack undefined for a message of a batch (by its headers), which is stored when the batch
   *   is committed
   */
  private onStored(item: NumberedOutgoing, ack: PubAck | undefined, isDiscarded: boolean): void {
    const {subject, data, headers} = item
    this.scheduleGuard?.end(item, ack)
    this.acknowledged++
    const firstRefusal = this.refusals.first
    if (isDiscarded) this.duplicates++
    else if (firstRefusal && item.number > firstRefusal.number) this.storedAfterRefusal++
    if (ack) this.lastSequences.set(ack.stream, ack.seq)
    const batch = headers?.find(([name]) => name === 'Nats-Batch-Id')?.[1]
    this.output.emit?.({...(ack ? toAckRecord(ack) : {batch}), subject})
    if (this.flags.quiet || this.isBulk || this.acknowledged > MAX_LOGGED_MESSAGES) return
    this.unprintedLines.push(
      `Published ${data.length} bytes to "${subject}"`,
      ack ? describeAck(ack) : `Waiting for the commit of batch ${batch}`,
    )
  }

  private onRefused(item: NumberedOutgoing, error: CliError): void {
    const {subject, number} = item
    const {refusals, unit, flags} = this
    this.scheduleGuard?.end(item)
    if (error instanceof UnknownOutcomeError && !getMessageId(item)) error.hint ??= MESSAGE_ID_HINT
    refusals.add(number, error)
    // The JSON has the codes of the server, whose error is this one or its cause.
    const {cause = error} = error
    const serverCodes = cause instanceof ApiError ? {code: cause.code, err_code: cause.errCode} : {}
    const description = cause instanceof ApiError ? cause.description : error.message
    this.output.emit?.({
      ...(unit ? {[unit]: number} : {}),
      subject,
      error: {...serverCodes, description},
    })

    if (!flags['keep-going']) {
      this.stopAtRefusal.abort()
    } else if (refusals.count <= MAX_LOGGED_MESSAGES) {
      this.unprintedLines.push(refusals.describe(number, error))
    }
  }

  private get stored(): number {
    return this.acknowledged - this.duplicates
  }

  private warnOfDuplicates(): void {
    // Without a unit there is a single message, whose status line says that it is a duplicate.
    if (this.duplicates === 0 || !this.unit) return

    const howToRemove = this.flags.ndjson ? `: \`jq -c 'del(.headers["Nats-Msg-Id"])'\`` : ''
    this.output.reporter.warn(
      `${counted(this.duplicates, 'duplicate')} not stored: the Nats-Msg-Id is in the duplicate window of the stream. To store such messages anyway, remove that header${howToRemove}`,
    )
  }

  private printLines(): void {
    if (this.unprintedLines.length === 0) return
    const text = this.unprintedLines.join(`\n${formatTimeOfDay()} `)
    this.unprintedLines = []
    this.output.reporter.notice(text)
  }

  /**
   * Warns about everything that is not stored, or may not be.
   *
   * @throws the first of these that applies: an interrupt that left work undone, the refusal that
   *   stopped the run, `sendingError`, the refusals of --keep-going, or that the order has changed
   */
  private reportAndThrowIfIncomplete(sendingError: unknown): void {
    const {refusals, stored, signal, flags} = this
    const {reporter} = this.output
    const {pending: unanswered, reordered} = this.publisher
    const keepsGoing = flags['keep-going']
    const hasRefusals = refusals.count > 0
    // An interrupt is the normal end of --count=-1.
    const isInterruptHarmless =
      flags.count === Infinity && this.acknowledged > 0 && unanswered === 0
    const hasEndedNormally = !signal.aborted || isInterruptHarmless

    if (reordered > 0) {
      reporter.inform(
        `Out of order: ${counted(reordered, 'message')}, sent again after later ones were stored`,
      )
    }

    const isAllStored = hasEndedNormally && !hasRefusals && !sendingError
    if (isAllStored) {
      if (reordered === 0 || keepsGoing) return
      throw new CliError('all messages are stored, but out of order', {
        exitCode: ExitCode.Partial,
        hint: 'use --keep-going to allow this',
      })
    }

    // The error at the end names a single refusal, so that needs no list.
    const isNamedInError = refusals.count === 1 && !keepsGoing && !sendingError
    if (hasRefusals && !isNamedInError) {
      for (const text of refusals.describeByReason()) reporter.inform(text)
    }
    this.reportCounts()

    signal.throwIfAborted()
    if (hasRefusals && !keepsGoing) throw refusals.createStoppedError(stored)
    throw sendingError ?? refusals.createSummaryError(stored)
  }

  /** Says how far a run has come that did not store everything. */
  private reportCounts(): void {
    const {reporter} = this.output
    const {pending: unanswered} = this.publisher
    if (this.stored > 0 || this.signal.aborted) {
      reporter.inform(
        `Stored ${counted(this.stored, 'message')}${this.describeStoredAfterRefusal()}`,
      )
    }
    if (unanswered > 0) {
      reporter.inform(
        `Not acknowledged: ${counted(unanswered, 'message')} that may or may not be stored`,
      )
    }
  }

  /** Messages in flight can be stored after the refusal that has stopped the run. */
  private describeStoredAfterRefusal(): string {
    const {first} = this.refusals
    if (this.flags['keep-going'] || !first || this.storedAfterRefusal === 0) return ''
    return `, ${formatNumber(this.storedAfterRefusal)} of them after ${this.unit} ${formatNumber(first.number)}`
  }

  /** `Stored 30 messages in 2ms; 15,000/s. Stream: ORDERS Sequence: 30` */
  private formatSummary(elapsed: number): string {
    const {stored, duplicates, lastSequences} = this
    const rate = formatNumber(Math.round((stored / elapsed) * 1000))
    const where = [...lastSequences]
      .map(([stream, seq]) => ` Stream: ${stream} Sequence: ${seq}`)
      .join('')
    const discarded = duplicates > 0 ? ` Duplicates: ${formatNumber(duplicates)}` : ''
    return `Stored ${counted(stored, 'message')} in ${duration(elapsed)}; ${rate}/s.${where}${discarded}`
  }
}

const toAckRecord = ({stream, seq, domain, duplicate, val}: PubAck) => ({
  stream,
  seq,
  ...(domain ? {domain} : {}),
  ...(duplicate ? {duplicate} : {}),
  ...(val === undefined ? {} : {val}),
})

function describeAck({stream, seq, domain, duplicate, val}: PubAck): string {
  const parts = [`Stored in Stream: ${stream} Sequence: ${seq}`]
  if (domain) parts.push(`Domain: ${domain}`)
  if (duplicate) parts.push('Duplicate: true')
  if (val !== undefined) parts.push(`Counter Value: ${val}`)
  return parts.join(' ')
}
