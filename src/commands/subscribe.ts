import {NatsCommand} from '../lib/core/command.ts'
import {Args, examples} from '../lib/core/flags/flags.ts'
import type {Acknowledger} from '../lib/core/jetstream/consume/acknowledger.ts'
import {OutputClosed} from '../lib/core/output/stdout.ts'
import {OutputStream} from '../lib/core/output/stream.ts'
import {inboxPrefix} from '../lib/core/wire/internals.ts'
import {COMMAND_HELP, readCommand} from '../lib/topics/subscribe/command-flags.ts'
import {checkExpected} from '../lib/topics/subscribe/expect.ts'
import {
  checkRequest,
  contradictions,
  hidesBodies,
  mayAcknowledge,
  printedKind,
  readsStream,
  type SubscribeFlags,
  subscribeFlags,
} from '../lib/topics/subscribe/flags.ts'
import {
  type LimitOptions,
  Reception,
  type ReceptionOptions,
} from '../lib/topics/subscribe/reception.ts'
import {openSink} from '../lib/topics/subscribe/sinks.ts'
import {type MessageLine, type MessageSink, toMessage} from '../lib/topics/subscribe/writers.ts'

type Filter = NonNullable<LimitOptions['isWanted']>

/** How long to wait for confirmed acknowledgements, normally and after an interruption. */
const SETTLE_MS = 5000
const INTERRUPTED_MS = 300
/** How long an interrupted command may take to write its backup to the disk. */
const BACKUP_GRACE_MS = 30_000

export default class Subscribe extends NatsCommand<MessageLine> {
  readonly impact = 'reads'
  override readonly impactOfFlags = {durable: 'deletes', ack: 'deletes', queue: 'writes'} as const
  static override summary = 'Subscribe to subjects, or read a stream'
  static override description =
    `With --stream or a starting point (--all, --last, --since, …) it reads a stream: the given one, or the one that stores the subjects. Messages arrive in order and without duplicates, even if a server restarts, followed by new ones.

--backup stores the messages for \`nats stream cat\` and \`nats backup restore stream\`. Messages of a stream keep their sequences and times; others are numbered from 1, in a stream named CAPTURE.

--expect fails if no message arrives for --wait, by default for --timeout. --trigger gets the server and context of this command in its environment, and its output goes to stderr. --wait begins when it has ended; if it fails, so does this command.

${COMMAND_HELP}`
  static override aliases = ['sub']
  static override examples = examples(
    '"orders.>"',
    'orders.eu orders.us --queue workers --count 10',
    '"orders.>" --json | jq .subject',
    '"orders.>" --since 1h --terminate-at-end',
    '--stream ORDERS --terminate-at-end --backup capture',
    '--stream ORDERS --durable DISPATCH --ack --count 10',
    'orders.new --expect 1 --wait 5s --trigger "nats pub orders.new hello"',
    '--stream ORDERS --durable DISPATCH --command ./dispatch.sh',
  )
  static override args = {
    subjects: Args.string({
      multiple: true,
      description: 'Subjects to subscribe to; * and > are wildcards',
    }),
  }
  static override commonFlags = ['queue', 'count', 'raw', 'stream', 'since', 'all', 'json']
  static override flags = subscribeFlags
  static override contradictions = contradictions

  /**
   * `--headers-only` omits the body, `--subjects-only` also the headers. Reports and the result of
   * `--backup` are a single object.
   */
  async run() {
    const {args, flags} = await this.parse(Subscribe)
    const {interrupt} = this
    const {subjects = []} = args
    checkRequest(subjects, flags)

    const {timeout} = this.globals
    const hasEnd = flags.wait !== undefined || flags.expect || flags['terminate-at-end']
    if (timeout && !hasEnd) {
      this.notice(
        `--timeout is for the connection; to end after ${timeout} without a message, use --wait ${timeout}`,
      )
    }

    const printing = await this.codecs.printing(
      hidesBodies(flags) ? {...flags, decode: 'none'} : flags,
      printedKind(flags),
    )
    const output = new OutputStream()
    const acknowledger = mayAcknowledge(flags) ? await this.openAcknowledger(flags) : undefined
    const {filter} = printing
    const isWanted: Filter | undefined =
      filter && ((frame, delivered) => filter.matches(toMessage(frame), delivered))
    const limits = {...(await this.planLimits(flags)), isWanted}
    const {trigger} = limits

    const stop = trigger ? AbortSignal.any([interrupt, trigger.failed]) : interrupt
    const backup = await this.openBackup(subjects, flags, acknowledger)
    const worker = await this.openWorker(flags, stop)
    const own = backup ?? worker
    const {sink, result} = own
      ? {sink: own, result: () => backup?.result}
      : await openSink(flags, printing, output, this.warn, acknowledger)

    const reading = readsStream(flags)
      ? this.read(subjects, flags, sink, limits, stop)
      : this.receive(subjects, flags, sink, limits, stop)
    const work = Promise.race([reading.finally(() => filter?.finish()), output.failed])
    const settleTime = () => (interrupt.aborted ? INTERRUPTED_MS : SETTLE_MS)
    try {
      await (acknowledger?.finish(work, {timeout: settleTime, warn: this.warn}) ?? work)
      await trigger?.finish()
    } catch (error) {
      // These failures must not pass as success because the reader of stdout has exited.
      if (error instanceof OutputClosed || stop.aborted) await trigger?.finish()
      if (error instanceof OutputClosed) checkExpected(flags, limits, interrupt)
      throw error
    } finally {
      backup?.stop()
      await Promise.all([worker?.stop(), trigger?.stop()])
    }

    checkExpected(flags, limits, interrupt, result?.())
    return result?.()
  }

  private async planLimits(flags: SubscribeFlags): Promise<LimitOptions> {
    const {expect, count = expect ?? 0, 'ignore-subject': ignore = []} = flags
    const limits: LimitOptions = {ignore, count, wait: flags.wait}

    if (expect) {
      limits.tally = {received: 0}
      if (!flags['terminate-at-end']) limits.wait ??= (await this.settings()).timeout.value
    }

    if (flags.trigger !== undefined) {
      const {Trigger} = await import('../lib/topics/subscribe/trigger.ts')
      limits.trigger = new Trigger(
        flags.trigger,
        await this.connections.exportSettings(),
        this.interrupt,
      )
    }

    return limits
  }

  private async receive(
    given: string[],
    flags: SubscribeFlags,
    sink: MessageSink,
    limits: LimitOptions,
    stop: AbortSignal,
  ): Promise<void> {
    const nc = await this.connect()
    const prefix = inboxPrefix(nc)
    const plan: ReceptionOptions = {
      subjects: given.length > 0 ? given : [await newInbox(prefix)],
      queue: flags.queue,
      ...limits,
      replies: flags['match-replies'] ? `${prefix}.>` : undefined,
    }

    const ready = () => flags.raw || writesFiles(flags) || this.describe(plan, flags)
    await new Reception(plan, sink, {ready, warn: this.warn}).run(nc, stop)
  }

  private async read(
    subjects: string[],
    flags: SubscribeFlags,
    sink: MessageSink,
    limits: LimitOptions,
    stop: AbortSignal,
  ): Promise<void> {
    const {readStream} = await import('../lib/topics/subscribe/stream/read.ts')
    const log = {notice: writesFiles(flags) ? () => {} : this.notice, warn: this.warn}
    await readStream(await this.jetstream(), subjects, flags, sink, stop, log, limits)
  }

  private async openBackup(subjects: string[], flags: SubscribeFlags, acknowledger?: Acknowledger) {
    if (flags.backup === undefined) return undefined

    const {BackupSink} = await import('../lib/topics/subscribe/backup.ts')
    const {notice, warn} = this
    this.interruption.grace = BACKUP_GRACE_MS
    return new BackupSink({folder: flags.backup, subjects, acknowledger, notice, warn})
  }

  private async openWorker(flags: SubscribeFlags, interrupt: AbortSignal) {
    const command = readCommand(flags)
    if (!command) return undefined

    const {Worker} = await import('../lib/topics/subscribe/worker.ts')
    return new Worker({
      ...command,
      env: await this.connections.exportSettings(),
      interrupt,
      warn: this.warn,
    })
  }

  private async openAcknowledger({expect, count = expect}: SubscribeFlags) {
    const {Acknowledger} = await import('../lib/core/jetstream/consume/acknowledger.ts')
    const {createPolicyLookup} = await import('../lib/core/jetstream/consume/look-up.ts')
    const api = await this.jetstream()
    const needsNone = createPolicyLookup(api)
    return new Acknowledger(api.connection, {kind: '+ACK', counted: Boolean(count), needsNone})
  }

  private describe({subjects, replies, ignore}: ReceptionOptions, {ack}: SubscribeFlags): void {
    if (replies) this.notice(`Matching replies with inbox prefix ${replies}`)
    this.notice(
      `Subscribing on ${subjects.join(', ')}${ack ? ' with acknowledgement of JetStream messages' : ''}`,
    )
    if (ignore.length > 0) this.notice(`Ignored subjects: ${ignore.join(', ')}`)
  }
}

const writesFiles = ({dump}: SubscribeFlags): boolean => dump !== undefined && dump !== '-'

async function newInbox(prefix: string): Promise<string> {
  const {createInbox} = await import('../lib/topics/subscribe/inbox.ts')
  return createInbox(prefix)
}
