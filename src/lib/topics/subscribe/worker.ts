// --command runs a program for each message of a consumer, and acknowledges by its exit code. A job
// is a message that waits for the program, or has it running. Jobs run one at a time.
// A worker can end early in two ways:
// - It drains, after SIGTERM with --drain-timeout: it asks for no more messages, and finishes all
//   jobs, including those of messages that are on their way.
// - It abandons the jobs, after an interrupt or a call of `stop`: it kills the program, and
//   acknowledges no further message.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Variables} from '#core/connection/inheritance.ts'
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
import {describeFailure, ifValidAsVariable, toVariables} from '#core/message/program.ts'
import {headerLines} from '#core/message/record.ts'
import {waitForOutput} from '#core/os/pipe-queue.ts'
import {Interrupted, type Interruption} from '#core/os/signals.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type ChildExit, runChild} from './child.ts'
import {type MessageCommand, TERMINATE_CODE} from './command-flags.ts'
import {ProgramOutput} from './program-output.ts'
import {frameToMessage, type MessageDetails, type MessageSink} from './writers.ts'

type WorkerOptions = MessageCommand & {
  /** The connection settings, for the program. A reconnect can renew their secrets. */
  env: () => Promise<Variables>
  interruption: Interruption
  /** Makes the worker abandon its jobs. The default is `interruption.signal`. */
  abandonSignal?: AbortSignal
  reporter: Reporter
}

const STDOUT_FD = 1
const LAST_DELIVERY = 'that was its last delivery'

type Job = Pick<Delivered, 'sequence' | 'deliveries'> & {message: Message; reply: string}

/** Call `useConsumer`, pass the messages, wait with `end`, and in any case call `stop`. */
export class Worker implements MessageSink {
  private readonly options: WorkerOptions
  private readonly output = new ProgramOutput()
  private consumer!: {api: JetStreamApi; info: ConsumerInfo}

  /** The current job, followed by those that a push consumer has sent ahead. */
  private readonly jobs: Job[] = []
  /** The first of `jobs`, but only while its program runs. */
  private runningJob: Job | undefined
  /** The jobs whose exit code was used, including the failed ones. */
  private finishedJobs = 0
  private failedJobs = 0
  /**
   * Resolves when all jobs are acknowledged; undefined while there are none. It stays rejected
   * after an error, so that no further program starts.
   */
  working: Promise<void> | undefined

  /** Tells `Pull` or `Push` to drain. `useConsumer` sets it for --drain-timeout. */
  drain: AbortSignal | undefined
  private readonly stopCalled = new AbortController()
  /** Aborted by `options.abandonSignal` or `stopCalled`. */
  private readonly abandoned: AbortSignal

  constructor(options: WorkerOptions) {
    this.options = options
    this.abandoned = AbortSignal.any([
      options.abandonSignal ?? options.interruption.signal,
      this.stopCalled.signal,
    ])
    // Report at once, and not when the program has ended: a second signal ends this process sooner.
    this.abandoned.addEventListener('abort', () => {
      this.reportAbandonedJobs()
      this.addDrainHint()
    })
  }

  /** @throws as requireSingleAcks */
  useConsumer(api: JetStreamApi, info: ConsumerInfo): void {
    requireSingleAcks(info)
    this.consumer = {api, info}

    const {interruption, drainTimeout, reporter} = this.options
    this.drain = interruption.allowDraining(drainTimeout)
    this.drain?.addEventListener('abort', () => reporter.inform('Draining...'))
  }

  message(frame: Frame, {from}: MessageDetails): void {
    if (from) this.addJob(frame, from.delivered)
  }

  /** Queues a job. Its body is copied, because a frame is valid only during this call. */
  addJob(frame: Frame, {sequence, deliveries}: Delivered): void {
    const message = {...frameToMessage(frame), data: Buffer.from(frame.body)}
    this.jobs.push({message, reply: frame.reply, sequence, deliveries})
    this.working ??= this.processJobs()

    // An error is reported by whoever awaits `working`: `Pull`, `Push` or `end`.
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

    const failedOfAll = `${formatNumber(this.failedJobs)} of ${counted(this.finishedJobs, 'message')}`
    throw new CliError(`--command: ${this.options.argv[0]} failed for ${failedOfAll}`, {
      exitCode: ExitCode.Partial,
    })
  }

  /** Ends a running program, and does not acknowledge its message. */
  async stop(): Promise<void> {
    this.stopCalled.abort()
    if (this.working) await ifSuccessful(this.working)
    this.output.close()
  }

  /** Names the job that is killed, and the waiting ones that will not be delivered again. */
  private reportAbandonedJobs(): void {
    const {argv, reporter} = this.options
    for (const job of this.jobs) {
      const isKilled = job === this.runningJob
      const isLast = this.isLastDelivery(job)
      if (!isKilled && !isLast) continue

      const what = isKilled ? `${argv[0]} was killed` : 'not finished'
      const outcome = isLast ? LAST_DELIVERY : 'it will be delivered again'
      reporter.inform(`${describeJob(job)}: ${what}; ${outcome}`)
    }
  }

  /** If an interrupt abandons jobs, its error ends the command, and gets a hint about draining. */
  private addDrainHint(): void {
    const {reason} = this.abandoned
    if (this.jobs.length > 0 && reason instanceof Interrupted) {
      reason.hint = describeDraining(this.options.drainTimeout)
    }
  }

  /** Runs and acknowledges jobs until none is left, including those that arrive meanwhile. */
  private async processJobs(): Promise<void> {
    const {jobs, abandoned} = this
    const {api, info} = this.consumer
    // The server regularly gets "in progress" for all of `jobs`, so their ack wait does not expire.
    const listReplies = () => jobs.map(({reply}) => reply)
    const stopSendingInProgress = reportProgress(api.connection, info.config, listReplies)

    try {
      for (let job = jobs[0]; job; job = jobs[0]) {
        const exit = await this.runProgram(job)
        const acknowledgement = this.reportExitAndChooseAck(job, exit)

        // Remove the job first: a later "in progress" would replace the delay of --nak-delay.
        jobs.shift()
        const isConfirmed = await sendConfirmed(
          api.connection,
          job.reply,
          acknowledgement,
          abandoned,
        )
        if (isConfirmed) continue
        this.options.reporter.inform(
          `The acknowledgement of message ${job.sequence} was not confirmed: it may be delivered again`,
        )
      }
    } finally {
      stopSendingInProgress()
    }

    this.working = undefined
  }

  /**
   * @throws if there is no exit code that says something about the message: the job was abandoned,
   *   the program cannot be started, or its output was closed
   */
  private async runProgram(job: Job): Promise<ChildExit> {
    const {abandoned, output} = this
    const {argv, env} = this.options
    const [program] = argv
    const {message, sequence, deliveries} = job
    const hint = `message ${sequence} was not acknowledged`
    await waitForOutput(abandoned)
    const connectionVariables = await env()
    abandoned.throwIfAborted()

    const variables = {
      ...connectionVariables,
      ...toVariables(message),
      NATS_REQUEST_HEADERS: ifValidAsVariable(headerLines(message.headers ?? []).join('\n')),
      NATS_REQUEST_SEQUENCE: String(sequence),
      NATS_REQUEST_DELIVERIES: String(deliveries),
    }
    const stdout = output.stdoutCopy ?? STDOUT_FD

    let exit: ChildExit
    this.runningJob = job
    try {
      exit = await runChild(argv, {env: variables, input: message.data, stdout, stop: abandoned})
    } catch (error) {
      throw new CliError(`--command: cannot start ${program}: ${(error as Error).message}`, {hint})
    } finally {
      this.runningJob = undefined
    }

    // A program that we have sent SIGTERM may exit with 0, although it has not finished.
    abandoned.throwIfAborted()

    // Each further message would fail in the same way, and use up its deliveries.
    if (await output.hasLostReader(exit)) {
      throw new CliError(`--command: the pipe for the output of ${program} was closed`, {hint})
    }
    return exit
  }

  /** Counts a job, reports a failure of its program, and returns the acknowledgement to send. */
  private reportExitAndChooseAck(job: Job, {code, signal}: ChildExit): string {
    this.finishedJobs++
    const failure = describeFailure(code, signal)
    if (!failure) return '+ACK'

    const {argv, nakDelay, reporter} = this.options
    this.failedJobs++
    const isTerminated = code === TERMINATE_CODE
    const outcome = isTerminated ? 'terminated' : this.describeNak(job)
    reporter.inform(`${describeJob(job)}: ${argv[0]}: ${failure}; ${outcome}`)
    return isTerminated ? '+TERM' : encodeNak(nakDelay)
  }

  private describeNak(job: Job): string {
    if (this.isLastDelivery(job)) return LAST_DELIVERY
    // With a backoff, the delay also depends on the number of deliveries and the server's version.
    if (this.consumer.info.config.backoff?.length) return 'it will be redelivered'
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
    message: (frame: Frame, delivered: Delivered) => worker.addJob(frame, delivered),
    get busy() {
      return worker.working
    },
  }

  const {interruption, count} = options
  const readOptions = {...options, interrupt: interruption.signal, drain: worker.drain}
  try {
    if (isPush(info.config)) {
      await new Push(api, info, receiver, readOptions).run()
    } else {
      const pull = new Pull(api, info, receiver, {...readOptions, timeout: api.timeout, batch: 1})
      await pull.run()
      // A signal before `count` messages is an error. For a push consumer it is the normal end.
      if (pull.received < count && interruption.reason) throw interruption.reason
    }

    await worker.end()
  } finally {
    await worker.stop()
  }
}
