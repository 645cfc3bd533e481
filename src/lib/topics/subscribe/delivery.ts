// `openPipeline` opens everything that `subscribe` needs to process messages, whether they come
// from subjects or from a stream. The sink takes the messages: it is a backup, a worker that runs
// --command for each, or the output. The caller passes messages to the sink until one of the
// `limits` is reached or `stop` is aborted, and hands the promise of that work to `finish`.
// The trigger is the shell command of --trigger, which runs once the subscription exists.

import type {Printing} from '#core/codecs/printing.ts'
import type {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {OutputClosed} from '#core/output/stdout.ts'
import type {BackupSink, CaptureResult} from './backup.ts'
import {readCommand} from './command-flags.ts'
import {checkEnd, checkExpected} from './expect.ts'
import {mayAcknowledge, printedKind, type SubscribeFlags, skipsDecoding} from './flags.ts'
import type {SubscribeEnvironment} from './host.ts'
import {planLimits} from './limits.ts'
import type {LimitOptions} from './reception-limits.ts'
import type {ReportResult} from './report.ts'
import {openSink} from './sinks.ts'
import type {Worker} from './worker.ts'
import {frameToMessage, type MessageSink} from './writers.ts'

/** How long to wait at the end until the server has confirmed the acknowledgements. */
const ACK_TIMEOUT_MS = 5000
const ACK_TIMEOUT_AFTER_INTERRUPT_MS = 300
/** How long an interrupted command may take to write its backup to the disk. */
const BACKUP_GRACE_MS = 30_000

export type MessagePipeline = {
  sink: MessageSink
  /** Which messages count, and when to end. Receiving starts its `trigger` and updates `tally`. */
  limits: LimitOptions
  /** Aborted by an interrupt, or when the command of --trigger fails. */
  stop: AbortSignal
  /** Waits for the last message and acknowledgement. Returns the result of a report or backup. */
  finish(receiving: Promise<void>): Promise<CaptureResult | ReportResult | undefined>
}

type PipelineParts = Pick<MessagePipeline, 'sink' | 'limits' | 'stop'> & {
  host: SubscribeEnvironment
  flags: SubscribeFlags
  output: OutputStream
  filter: Printing['filter']
  acknowledger?: Acknowledger
  backup?: BackupSink
  worker?: Worker
  /** Only a backup and a report have a result. */
  getResult?(): CaptureResult | ReportResult
}

/** Opens what takes the messages: the output, a backup or a program, and their acknowledgement. */
export async function openPipeline(
  host: SubscribeEnvironment,
  subjects: string[],
  flags: SubscribeFlags,
): Promise<MessagePipeline> {
  const {interrupt} = host
  const printing = await host.codecs.printing(
    skipsDecoding(flags) ? {...flags, decode: 'none'} : flags,
    printedKind(flags),
  )
  const output = new OutputStream()
  const acknowledger = mayAcknowledge(flags) ? await openAcknowledger(host, flags) : undefined
  const {filter} = printing
  const limits: LimitOptions = {
    ...(await planLimits(host, flags)),
    isWanted: filter && ((frame, delivered) => filter.matches(frameToMessage(frame), delivered)),
  }
  const {trigger} = limits

  const stop = trigger ? AbortSignal.any([interrupt, trigger.failed]) : interrupt
  const backup = await openBackup(host, subjects, flags, acknowledger)
  const worker = await openWorker(host, flags, stop)
  const backupOrWorker = backup ?? worker
  const {sink, result: getResult} = backupOrWorker
    ? {sink: backupOrWorker, result: backup && (() => backup.result)}
    : await openSink(flags, printing, output, host, acknowledger)

  const parts: PipelineParts = {
    host,
    flags,
    sink,
    limits,
    stop,
    filter,
    output,
    acknowledger,
    backup,
    worker,
    getResult,
  }
  return {sink, limits, stop, finish: (receiving) => finish(receiving, parts)}
}

/**
 * Waits for the last message, and then stops the backup, the worker and the trigger, also after a
 * failure. If several things go wrong, the first of these is reported:
 *
 * 1. A failure to receive, write or acknowledge messages.
 * 2. A failure of --trigger.
 * 3. Too few messages for --expect.
 * 4. An interrupt before the end that --terminate-at-end asks for.
 *
 * `throwIfTriggerOrExpectFailed` has the exceptions to this order.
 */
async function finish(receiving: Promise<void>, parts: PipelineParts) {
  const {host, flags, sink, limits, backup, worker, getResult} = parts
  try {
    await waitForMessages(receiving, parts)
    await limits.trigger?.finish()
  } catch (error) {
    await throwIfTriggerOrExpectFailed(error, parts)
    throw error
  } finally {
    sink.close?.()
    backup?.salvage()
    await Promise.all([worker?.stop(), limits.trigger?.stop()])
  }

  const result = getResult?.()
  // Unlike `interrupt`, `interruption.reason` is also set while --drain-timeout is running.
  checkExpected(flags, limits, host.interruption.reason, result)
  checkEnd(flags, limits, host.interruption.reason, result)
  return result
}

/** Resolves when the last message is written, and all acknowledgements are confirmed. */
function waitForMessages(receiving: Promise<void>, parts: PipelineParts): Promise<void> {
  const {host, flags, limits, filter, output, acknowledger, worker, getResult} = parts
  const written = Promise.race([receiving.finally(() => filter?.finish()), output.failed])
  // A command that only prints ends as soon as the reader of stdout exits, even without another
  // message. One that does more goes on until a write fails. An acknowledger decides this itself.
  const hasResult = getResult !== undefined
  const doesMoreThanPrint =
    hasResult || worker || savesToFiles(flags) || flags.expect || limits.trigger
  if (!acknowledger) return doesMoreThanPrint ? written : output.untilReaderExits(written)

  const timeout = () => (host.interrupt.aborted ? ACK_TIMEOUT_AFTER_INTERRUPT_MS : ACK_TIMEOUT_MS)
  return acknowledger.finish(written, {timeout, reporter: host.reporter})
}

/**
 * A closed stdout counts as success, so it must not hide a failure of --trigger or --expect. And if
 * a failed trigger has stopped the reception, it is the cause of the error.
 */
async function throwIfTriggerOrExpectFailed(error: unknown, parts: PipelineParts): Promise<void> {
  const {host, flags, limits, stop} = parts
  const isOutputClosed = error instanceof OutputClosed
  if (isOutputClosed || stop.aborted) await limits.trigger?.finish()
  if (isOutputClosed) checkExpected(flags, limits, host.interruption.reason)
}

async function openBackup(
  {interruption, reporter}: SubscribeEnvironment,
  subjects: string[],
  flags: SubscribeFlags,
  acknowledger?: Acknowledger,
) {
  if (flags.backup === undefined) return undefined

  const {BackupSink} = await import('./backup.ts')
  interruption.grace = BACKUP_GRACE_MS
  return new BackupSink({folder: flags.backup, subjects, acknowledger, reporter})
}

async function openWorker(
  {connections, interruption, reporter}: SubscribeEnvironment,
  flags: SubscribeFlags,
  stop: AbortSignal,
) {
  const command = readCommand(flags)
  if (!command) return undefined

  const {Worker} = await import('./worker.ts')
  return new Worker({
    ...command,
    env: () => connections.exportSettings(),
    interruption,
    abandonSignal: stop,
    reporter,
  })
}

async function openAcknowledger({jetstream}: SubscribeEnvironment, flags: SubscribeFlags) {
  const {Acknowledger} = await import('#core/jetstream/consume/acknowledger.ts')
  const {createNoAckLookup} = await import('#core/jetstream/consume/look-up.ts')
  const api = await jetstream()
  // Finds the consumers that need no acknowledgements, and so never confirm one.
  const needsNoAck = createNoAckLookup(api)
  // A fixed number of messages is acknowledged once written, even if the reader of stdout exits.
  const isRequested = Boolean(flags.count ?? flags.expect)
  const isSaved = savesToFiles(flags)
  return new Acknowledger(api.connection, {
    kind: '+ACK',
    acksOnceWritten: isRequested,
    writesToFiles: isSaved,
    needsNoAck,
  })
}

/** `--dump -` writes to stdout. */
const savesToFiles = ({dump, backup}: SubscribeFlags) =>
  (dump !== undefined && dump !== '-') || backup !== undefined
