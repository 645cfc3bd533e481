import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Variables} from '#core/connection/variables.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {Pull} from '#core/jetstream/consume/pull.ts'
import {Push} from '#core/jetstream/consume/push.ts'
import {
  encodeNak,
  reportProgress,
  requireSingleAcks,
  sendConfirmed,
} from '#core/jetstream/consume/replies.ts'
import {describeDraining} from '#core/message/drain.ts'
import type {Message} from '#core/message/headers.ts'
import {describeFailure, fitVariable, toVariables} from '#core/message/program.ts'
import {headerLines} from '#core/message/record.ts'
import {waitForOutput} from '#core/os/pipe-queue.ts'
import {Interrupted, type Interruption} from '#core/os/signals.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import {PipeReader} from '#core/output/pipe/pipe-reader.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type ChildExit, runChild} from './child.ts'
import {type MessageCommand, TERMINATE_CODE} from './command-flags.ts'
import {type Details, frameToMessage, type MessageSink} from './writers.ts'

type WorkerOptions = MessageCommand & {
  /** The connection settings, for the program. A reconnect can renew their secrets. */
  env: () => Promise<Variables>
  interruption: Interruption
  /** Has the effect of an interruption. */
  stop?: AbortSignal
  reporter: Reporter
}

/** The exit code of a shell whose command has died of SIGPIPE. */
const SIGPIPE_CODE = 141
/** Time for the system to report that the reader of a pipe has exited. */
const READER_MS = 20
const LAST_DELIVERY = 'that was its last delivery'

type Job = Pick<Delivered, 'sequence' | 'deliveries'> & {message: Message; reply: string}

/** `--command`: runs a program for one message at a time, and acknowledges by its exit code. */
export class Worker implements MessageSink {
  private readonly options: WorkerOptions
  private readonly stopped = new AbortController()
  private readonly abandoned: AbortSignal
  private consumer!: {api: JetStreamApi; info: ConsumerInfo}
  /** The message of the running program, and those that a push consumer has sent ahead. */
  private readonly jobs: Job[] = []
  /** The readers of stdout and stderr, which the program shares. */
  private readonly readers = [new PipeReader(1), new PipeReader(2)] as const
  /** Where the system does not report the exit of a reader, a write of our own has to show it. */
  private readonly copy = this.readers[0].needsProbe ? new OutputStream() : undefined
  private isRunning = false
  private finishedJobs = 0
  private failedJobs = 0
  /** Stays rejected after an error, so that no further program starts. */
  working: Promise<void> | undefined
  /** With --drain-timeout, once there is a consumer. The source must then take no new messages. */
  drain: AbortSignal | undefined

  constructor(options: WorkerOptions) {
    this.options = options
    this.abandoned = AbortSignal.any([
      options.stop ?? options.interruption.signal,
      this.stopped.signal,
    ])
    // A second signal would leave no time to do this after the program has ended.
    this.abandoned.addEventListener('abort', () => this.reportUnfinished())
  }

  /** @throws as requireSingleAcks */
  useConsumer(api: JetStreamApi, info: ConsumerInfo): void {
    requireSingleAcks(info)
    this.consumer = {api, info}

    const {interruption, drainTimeout, reporter} = this.options
    this.drain = interruption.allowDraining(drainTimeout)
    this.drain?.addEventListener('abort', () => reporter.inform('Draining...'))
  }

  message(frame: Frame, {from}: Details): void {
    if (from) this.add(frame, from.delivered)
  }

  add(frame: Frame, {sequence, deliveries}: Delivered): void {
    const message = {...frameToMessage(frame), data: Buffer.from(frame.body)}
    this.jobs.push({message, reply: frame.reply, sequence, deliveries})
    this.working ??= this.processJobs()

    // The source or `end` reports the error.
    this.working.catch(() => {})
  }

  /**
   * Waits for the messages that have arrived.
   *
   * @throws CliError (9) if the program failed for some; the reason of an interruption that left
   *   one unprocessed
   */
  async end(): Promise<void> {
    await this.working
    if (this.failedJobs === 0) return

    const share = `${formatNumber(this.failedJobs)} of ${counted(this.finishedJobs, 'message')}`
    throw new CliError(`--command: ${this.options.argv[0]} failed for ${share}`, {
      exitCode: ExitCode.Partial,
    })
  }

  /** Ends a running program, and does not acknowledge its message. */
  async stop(): Promise<void> {
    this.stopped.abort()
    await this.working?.catch(() => {})
    for (const reader of this.readers) reader.close()
  }

  private reportUnfinished(): void {
    const {argv, drainTimeout, reporter} = this.options
    for (const [index, job] of this.jobs.entries()) {
      const isKilled = index === 0 && this.isRunning
      const isLast = this.isLastDelivery(job)
      if (!isKilled && !isLast) continue

      const what = isKilled ? `${argv[0]} was killed` : 'not finished'
      const outcome = isLast ? LAST_DELIVERY : 'it will be delivered again'
      reporter.inform(`${describeJob(job)}: ${what}; ${outcome}`)
    }

    const {reason} = this.abandoned
    if (this.jobs.length > 0 && reason instanceof Interrupted) {
      reason.hint = describeDraining(drainTimeout)
    }
  }

  private async processJobs(): Promise<void> {
    const {jobs} = this
    const {api, info} = this.consumer
    const listReplies = () => jobs.map(({reply}) => reply)
    const stopSendingInProgress = reportProgress(api.connection, info.config, listReplies)

    try {
      for (let job = jobs[0]; job; job = jobs[0]) {
        const acknowledgement = await this.run(job)

        // Another "in progress" would replace the delay of a negative acknowledgement.
        jobs.shift()
        if (await sendConfirmed(api.connection, job.reply, acknowledgement, this.abandoned)) {
          continue
        }
        this.options.reporter.inform(
          `The acknowledgement of message ${job.sequence} was not confirmed: it may be delivered again`,
        )
      }
    } finally {
      stopSendingInProgress()
    }

    this.working = undefined
  }

  /** Runs the program, and returns the acknowledgement for its exit code. */
  private async run(job: Job): Promise<string> {
    const {argv, env, nakDelay, reporter} = this.options
    const [program] = argv
    const {message, sequence, deliveries} = job
    const hint = `message ${sequence} was not acknowledged`
    await waitForOutput(this.abandoned)
    const connectionVariables = await env()
    this.abandoned.throwIfAborted()

    const variables = {
      ...connectionVariables,
      ...toVariables(message),
      NATS_REQUEST_HEADERS: fitVariable(headerLines(message.headers ?? []).join('\n')),
      NATS_REQUEST_SEQUENCE: String(sequence),
      NATS_REQUEST_DELIVERIES: String(deliveries),
    }
    const stdout = this.copy ?? 1
    const options = {env: variables, input: message.data, stdout, stop: this.abandoned} as const
    this.isRunning = true
    const {code, signal} = await runChild(argv, options)
      .catch((error: Error) => {
        throw new CliError(`--command: cannot start ${program}: ${error.message}`, {hint})
      })
      .finally(() => {
        this.isRunning = false
      })

    // A program may exit with 0 after SIGTERM.
    this.abandoned.throwIfAborted()

    // Each further message would fail in the same way, and use up its deliveries.
    if (await this.hasLostReader({code, signal})) {
      throw new CliError(`--command: the pipe for the output of ${program} was closed`, {hint})
    }

    this.finishedJobs++
    const failure = describeFailure(code, signal)
    if (!failure) return '+ACK'

    this.failedJobs++
    const isFinal = code === TERMINATE_CODE
    const outcome = isFinal ? 'terminated' : this.describeNak(job)
    reporter.inform(`${describeJob(job)}: ${program}: ${failure}; ${outcome}`)
    return isFinal ? '+TERM' : encodeNak(nakDelay)
  }

  /** Programs report a closed pipe in many ways: Python with exit code 120, Node with 1. */
  private async hasLostReader({code, signal}: ChildExit): Promise<boolean> {
    const isSigpipe = signal === 'SIGPIPE' || code === SIGPIPE_CODE
    if (isSigpipe && this.readers[1].needsProbe) return true

    const watched = this.readers.filter(({isWatched}) => isWatched && code !== 0)
    try {
      await this.copy?.taken()
      await Promise.all(watched.map((reader) => reader.stays(READER_MS)))
      return false
    } catch {
      return true
    }
  }

  private describeNak(job: Job): string {
    if (this.isLastDelivery(job)) return LAST_DELIVERY
    return `redelivery in ${goDuration(this.options.nakDelay)}`
  }

  private isLastDelivery({deliveries = 1}: Job): boolean {
    const max = Number(this.consumer.info.config.max_deliver)
    return max > 0 && deliveries >= max
  }
}

const describeJob = ({sequence, message}: Job) => `Message ${sequence} on "${message.subject}"`

/**
 * Runs a program for `count` messages of a pull consumer, or for those of a push consumer until it
 * is interrupted.
 *
 * @throws as Pull.run, Push.run and Worker.end
 */
export async function processMessages(
  api: JetStreamApi,
  info: ConsumerInfo,
  options: WorkerOptions & {count: number; group?: string},
): Promise<void> {
  const worker = new Worker(options)
  worker.useConsumer(api, info)
  const receiver = {
    message: (frame: Frame, delivered: Delivered) => worker.add(frame, delivered),
    get busy() {
      return worker.working
    },
  }

  const {interruption, count} = options
  const source = {...options, interrupt: interruption.signal, drain: worker.drain}
  try {
    if (isPush(info.config)) {
      await new Push(api, info, receiver, source).run()
    } else {
      const pull = new Pull(api, info, receiver, {...source, timeout: api.timeout, batch: 1})
      await pull.run()
      if (pull.received < count && interruption.reason) throw interruption.reason
    }

    await worker.end()
  } finally {
    await worker.stop()
  }
}
