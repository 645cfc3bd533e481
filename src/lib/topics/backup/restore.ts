// A restore has three phases. `plan/` finds out what it will do, before anything is sent. This file
// uploads the archive, waits for the server's result, and removes the partial stream after a
// failure. confirm.ts then waits until the cluster has the stream.

import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {minus} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {findFailedRequest, type JetStreamApi, withRequest} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {beginRestore} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {infoFromAnyReplica, readStreamInfo, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {counted, duration, formatNumber} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Text} from '#core/output/sanitize.ts'
import {flush} from '#core/output/stdout.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'
import {ArchiveSource} from './archive/source.ts'
import type {BackupDescription} from './folder.ts'
import {describeRemoval, isReplacedByPeers, ReplacedError} from './plan/existing.ts'
import type {RestorePlan} from './plan/plan.ts'
import {readHeaderChanges} from './plan/sources.ts'
import {REPLICAS_HINT} from './plan/target.ts'
import {undoRestore} from './undo.ts'
import {Upload} from './upload.ts'

/**
 * Maximum number of consecutive requests without a response after the server has the whole archive.
 */
const MAX_MISSED = 3

type RestoreOutput = {
  log(text: Text): void
  reporter: Reporter
  /** Aborts the restore. */
  signal: AbortSignal
  progress?: boolean
  announcement: Announcement
}

/**
 * Restores a stream from a backup (STREAM.RESTORE) and reports the progress. If it fails, the
 * partial stream is removed.
 *
 * @throws ApiError if the server refuses; CliError for a damaged archive (1), a lost connection
 *   (5), no progress for `--timeout` (6), or if a partial stream may remain (9)
 */
export async function restoreWithProgress(
  api: JetStreamApi,
  plan: RestorePlan,
  output: RestoreOutput,
) {
  const {backup} = plan
  const {config} = backup
  const started = performance.now()

  // A closed stdout must be detected while the restore can be undone.
  const log = (text: Text) => {
    output.log(text)
    flush()
  }

  const info = await transfer(api, plan, {...output, log})

  // The Go client rounds to seconds.
  const seconds = Math.round((performance.now() - started) / 1000)
  log(`Restored stream "${config.name}" in ${duration(seconds * 1000)}\n`)
  log(renderStreamInfo(info))

  const missing = minus(backup.state.messages, info.state.messages)
  if (missing > 0 && !plan.damage) {
    const numbers = `${formatNumber(missing)} of the ${counted(backup.state.messages, 'message')} in the backup`
    output.reporter.warn(
      `Stream ${config.name}: its limits or its retention policy removed ${numbers}`,
    )
  }

  return info
}

async function transfer(
  api: JetStreamApi,
  plan: RestorePlan,
  {log, reporter, signal, progress: showProgress, announcement}: RestoreOutput,
): Promise<StreamInfo> {
  const {folder, file, backup, sources} = plan
  const {name} = backup.config
  await using source = await ArchiveSource.open(file)
  const {size} = source
  signal.throwIfAborted()
  const upload = new Upload(api, await openUpload(api, backup, announcement))
  const interrupt = () => upload.fail(signal.reason)
  signal.addEventListener('abort', interrupt)

  let progress: Progress | undefined
  const send = async () => {
    signal.throwIfAborted()
    source.headerChanges = await readHeaderChanges(api, sources, reporter)
    const chunks = upload.countChunks(size)
    log(`Starting restore of Stream "${name}" from file "${folder}"\n`)
    reporter.notice(`Starting restore of "${name}" from ${file.path} using ${chunks} chunks`)
    if (showProgress) progress = new Progress(size, 'bytes')
    await upload.send(source, (sent) => progress?.update(sent))
    progress?.finish()
    if (progress) log(` done! [${progress.summary()}]\n`)
    reporter.notice(
      `Sent ${chunks} chunks, server will now restore the snapshot, this might take a long time`,
    )
    return finishRestore(api, upload, plan)
  }

  try {
    return await Promise.race([send(), upload.failed])
  } catch (error) {
    upload.stopSending()
    progress?.finish()
    const reportRetry = ({message}: Error) =>
      reporter.inform(`Cannot delete the partially restored stream "${name}" yet: ${message}`)

    if (error instanceof ReplacedError) throw error

    const removed = await undoRestore(api, upload, backup, signal, reportRetry).catch((problem) => {
      const {message} = describeError(error)
      const {message: reason} = describeError(problem)
      throw new CliError(`${message}; stream "${name}" may be partially restored: ${reason}`, {
        exitCode: ExitCode.Partial,
        hint: `check \`${shellLine`nats stream info ${name}`}\`; ${describeRemoval(backup, true)}`,
        cause: error,
      })
    })
    if (removed) reporter.inform(`Deleted the partially restored stream "${name}"`)
    // An error that arrived as the verdict has no request yet, which its hints need.
    if (error instanceof ApiError && !findFailedRequest(error)) {
      withRequest(error, {api, change: {action: 'restore', stream: name}, payload: backup})
    }
    throw error
  } finally {
    signal.removeEventListener('abort', interrupt)
    upload.close()
  }
}

/** Requests a subject to send the archive to. */
async function openUpload(
  api: JetStreamApi,
  backup: BackupDescription,
  announcement: Announcement,
): Promise<string> {
  const {name} = backup.config
  const {deliver_subject} = await beginRestore(api, backup, announcement).catch((error) => {
    if (error instanceof ApiError && error.errCode === ErrorCode.StreamReplicasNotSupported) {
      error.hint ??= REPLICAS_HINT
    }
    if (!(error instanceof CliError) || error.exitCode !== ExitCode.Timeout) throw error
    const hint = `a server may be down, and the restore may have started: check \`${shellLine`nats stream info ${name}`}\` before you retry`
    throw new CliError(error.message, {exitCode: error.exitCode, hint, cause: error})
  })
  if (typeof deliver_subject !== 'string') {
    throw new CliError('the server did not return a subject for uploading the archive')
  }

  return deliver_subject
}

/**
 * Waits for the stream after the whole archive is sent. This can take any time, and the connection
 * may be lost meanwhile, but the server must respond to requests.
 */
async function finishRestore(
  api: JetStreamApi,
  upload: Upload,
  plan: RestorePlan,
): Promise<StreamInfo> {
  const {polled, stopPolling} = pollStream(api, upload, plan)
  try {
    upload.sendEnd()
    const ended = Promise.race([polled, upload.concluded.promise, upload.failed])
    const polledInfo = await explainIfLate(
      api.connection,
      'the server has not finished the restore',
      ended,
    )
    if (polledInfo) return polledInfo

    const {verdict} = upload
    if (verdict instanceof Error) throw verdict
    if (verdict && verdict !== 'gone') return readStreamInfo(verdict)

    // The result may have been lost with the connection. Polling can still find the stream.
    const restored = await waitAtMost(
      MAX_MISSED * api.timeout,
      Promise.race([polled, upload.failed]),
    )
    if (!restored) throw new CliError('the server aborted the restore')
    return restored
  } finally {
    stopPolling()
  }
}

/**
 * Requests the stream once in each `--timeout`, in case the verdict is lost. It fails the upload if
 * the cluster has replaced the stream, or if `MAX_MISSED` requests in a row get no response.
 *
 * @returns `polled`, which resolves one `--timeout` after the stream was found complete, so that a
 *   late verdict can still come first
 */
function pollStream(api: JetStreamApi, upload: Upload, plan: RestorePlan) {
  const {config, state} = plan.backup
  let missed = 0
  const {promise: polled, resolve: resolvePolled} = Promise.withResolvers<StreamInfo>()

  const timer = setInterval(async () => {
    try {
      const info = await infoFromAnyReplica(api, config.name)
      if (isReplacedByPeers(info, plan)) {
        upload.fail(new ReplacedError(plan.backup))
      } else if (info.state.last_seq >= state.last_seq) {
        setTimeout(resolvePolled, api.timeout, info).unref()
      }
      missed = 0
    } catch (error) {
      missed = error instanceof ApiError ? 0 : missed + 1
      if (missed > 0) checkLiveness(api.connection)
      if (missed === MAX_MISSED) upload.fail(error)
    }
  }, api.timeout)
  return {polled, stopPolling: () => clearInterval(timer)}
}
