// A pipeline has one sink: a backup, a worker, or the output. The caller receives into it, and the
// reception updates `limits`, which this file only checks at the end. A signal or a failed trigger
// aborts `stop`. However receiving ends, `finish` stops the backup, the worker and the trigger, and
// it returns a result only after the last message is written and the acknowledger has finished.

import type {Printing} from '#core/codecs/printing.ts'
import type {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {OutputClosed} from '#core/output/stdout.ts'
import type {BackupSink, CaptureResult} from './backup.ts'
import {readCommand} from './command-flags.ts'
import {checkEnd, checkExpected} from './expect.ts'
import {hidesBodies, mayAcknowledge, printedKind, type SubscribeFlags} from './flags.ts'
import type {SubscribeEnvironment} from './host.ts'
import {planLimits} from './limits.ts'
import type {LimitOptions} from './reception-limits.ts'
import type {ReportResult} from './report.ts'
import {openSink} from './sinks.ts'
import type {Worker} from './worker.ts'
import {frameToMessage, type MessageSink} from './writers.ts'

/** How long to wait for confirmed acknowledgements, normally and after an interruption. */
const SETTLE_MS = 5000
const INTERRUPTED_MS = 300
/** How long an interrupted command may take to write its backup to the disk. */
const BACKUP_GRACE_MS = 30_000

export type MessagePipeline = {
  sink: MessageSink
  /** Which messages count and when to end. It also has the trigger, and the count so far. */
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
  /** Absent if the sink only outputs messages. A worker has this function, but no result. */
  result?(): CaptureResult | ReportResult | undefined
}

/** Opens what takes the messages: the output, a backup or a program, and their acknowledgement. */
export async function openPipeline(
  host: SubscribeEnvironment,
  subjects: string[],
  flags: SubscribeFlags,
): Promise<MessagePipeline> {
  const {interrupt} = host
  const printing = await host.codecs.printing(
    hidesBodies(flags) ? {...flags, decode: 'none'} : flags,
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
  const {sink, result} = backupOrWorker
    ? {sink: backupOrWorker, result: () => backup?.result}
    : await openSink(flags, printing, output, host, acknowledger)

  const parts = {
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
    result,
  }
  return {sink, limits, stop, finish: (receiving) => finish(receiving, parts)}
}

/**
 * If several things go wrong, the first of these is reported:
 *
 * 1. A failure to receive, write or acknowledge messages.
 * 2. A failure of --trigger.
 * 3. Too few messages for --expect.
 * 4. An interrupt before the end that --terminate-at-end asks for.
 *
 * `throwIfTriggerOrExpectFailed` handles the cases in which 2 or 3 is reported instead of 1.
 */
async function finish(receiving: Promise<void>, parts: PipelineParts) {
  const {host, flags, sink, limits, backup, worker, result} = parts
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

  // Unlike `interrupt`, `interruption.reason` is also set while --drain-timeout is running.
  checkExpected(flags, limits, host.interruption.reason, result?.())
  checkEnd(flags, limits, host.interruption.reason, result?.())
  return result?.()
}

/** Resolves when the last message is written, and all acknowledgements are confirmed. */
function waitForMessages(receiving: Promise<void>, parts: PipelineParts): Promise<void> {
  const {host, flags, limits, filter, output, acknowledger, result} = parts
  const written = Promise.race([receiving.finally(() => filter?.finish()), output.failed])
  // A command that only prints ends as soon as the reader of stdout exits, even without another
  // message. One that does more goes on until a write fails. An acknowledger decides this itself.
  const doesMoreThanPrint = result || savesMessages(flags) || flags.expect || limits.trigger
  if (!acknowledger) return doesMoreThanPrint ? written : output.untilReaderExits(written)

  const timeout = () => (host.interrupt.aborted ? INTERRUPTED_MS : SETTLE_MS)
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
    stop,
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
  const isSaved = savesMessages(flags)
  return new Acknowledger(api.connection, {
    kind: '+ACK',
    isRequested,
    isSaved,
    needsNoAck,
  })
}

const savesMessages = ({dump = '-', backup}: SubscribeFlags) => dump !== '-' || backup !== undefined
