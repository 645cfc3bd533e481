// A download is written to a temporary file, which replaces the target once it is verified.
// Normally that file is removed after a failure. With --continue it is a `PartFile`, which is kept
// for the next download. Pipes and devices cannot be replaced, and are written directly.

import {createHash} from 'node:crypto'
import {constants, rmSync, type Stats, writeSync} from 'node:fs'
import {type FileHandle, open, realpath, utimes} from 'node:fs/promises'
import {dirname, posix, resolve} from 'node:path'
import {CliError, describeError, ExitCode, UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {quote} from '#core/base/text.ts'
import {parseTime} from '#core/base/units.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {statIfExists} from '#core/os/files.ts'
import {chooseDraft, replaceWithDraft} from '#core/os/output-file.ts'
import {findFileNameProblem, findNullDevice} from '#core/os/platform.ts'
import {bytes} from '#core/output/human.ts'
import {OutputClosed} from '#core/output/stdout.ts'
import {getCheckedChunkSubject} from './chunks.ts'
import {findObject} from './find.ts'
import {MTIME_METADATA_KEY, type ObjectMeta, type StoredMeta} from './meta.ts'
import {PartFile} from './part.ts'
import {
  type ChunkSink,
  CorruptError,
  DeletedError,
  findResumePoint,
  type ReadHooks,
  ReplacedError,
  readObject,
  writeOutput,
} from './read.ts'

/** Maximum number of downloads if the object is replaced during each one. */
const MAX_ATTEMPTS = 3
const {O_CREAT, O_RDWR} = constants
const NEW_FILE_MODE = 0o666
const READ_BYTES = 1024 * 1024

type GetOptions = {
  ignoreDigest?: boolean
  /** --continue: resumes an interrupted download, and keeps the part file after an interruption. */
  resume?: boolean
}

/** Where to write an object: an absolute path, with the status of the existing file. */
export type DownloadTarget = {path: string; stats: Stats | undefined}

/**
 * Finds the file for an object.
 *
 * @param output the path given by the user; by default, the last part of the object's name in the
 *   working directory
 * @throws UsageError for an invalid name, or a folder; CliError if the folder of the file does not
 *   exist
 */
export function findTarget(name: string, output: string | undefined): DownloadTarget {
  const fileName = output ?? posix.basename(name)
  if (output === undefined) {
    const fault = findFileNameProblem(fileName)
    if (['', '.', '..', '/'].includes(fileName) || fileName.includes('\0') || fault) {
      throw new UsageError(
        `${quote(fileName)} is not a valid file name${fault ? `: it ${fault}` : ''}`,
        'choose a file name with --output',
      )
    }
  }

  if (fileName.includes('\0')) {
    throw new UsageError(`--output: ${quote(fileName)} is not a valid file name`)
  }
  const device = findNullDevice(fileName)
  if (device) return {path: device, stats: undefined}

  const path = resolve(fileName)
  const stats = statIfExists(path)
  if (stats?.isDirectory()) {
    throw new UsageError(`${path} is a folder`, 'name the file with --output')
  }
  if (!stats && !statIfExists(dirname(path))?.isDirectory()) {
    throw new CliError(`cannot write ${path}: there is no folder ${dirname(path)}`)
  }

  return {path, stats}
}

/**
 * Downloads an object to a file. An existing file is replaced only when the object is complete and
 * verified. If the object is replaced during the download, it starts over.
 *
 * @returns the object that was written
 * @throws CliError with the path if it cannot be written; as findObject and readObject
 */
export async function getFile(
  api: JetStreamApi,
  initial: StoredMeta,
  target: DownloadTarget,
  options: GetOptions,
  hooks: ReadHooks,
): Promise<StoredMeta> {
  const {path, stats} = target
  const {ignoreDigest} = options
  // A target without `stats` is a new file, unless it is the null device of Windows.
  const isRegularFile = stats ? stats.isFile() : path !== findNullDevice('NUL')
  let stored = initial

  for (let attempt = 1; ; attempt++) {
    try {
      if (isRegularFile) {
        await downloadViaTemporaryFile(api, stored, target, options, hooks)
      } else {
        const file = await open(path, 'w')
        const read = (sink: ChunkSink) => readObject(api, stored, sink, {ignoreDigest}, hooks)
        await writeOutput(read, file.fd).finally(() => file.close())
      }
      return stored
    } catch (error) {
      if (!(error instanceof ReplacedError) || attempt === MAX_ATTEMPTS || !isRegularFile) {
        throw toWriteError(path, error)
      }
      hooks.reporter.inform(`Starting over: ${error.message}`)
      stored = await findObject(api, stored.meta.bucket, stored.meta.name)
    }
  }
}

async function downloadViaTemporaryFile(
  api: JetStreamApi,
  stored: StoredMeta,
  target: DownloadTarget,
  options: GetOptions,
  hooks: ReadHooks,
) {
  const {meta} = stored
  const {resume = false, ignoreDigest} = options

  // A symbolic link is kept, and its target replaced.
  const path = await ifSuccessful(realpath(target.path), target.path)
  // Checks the nuid, which becomes part of a file name.
  getCheckedChunkSubject(meta)
  const draft = chooseDraft(path, NEW_FILE_MODE)
  const partFile = resume ? choosePartFile(path, draft.path, meta, hooks) : undefined
  const temporaryPath = partFile?.path ?? draft.path

  // A signal can end the program without running `catch`.
  const onExit = () => (partFile ? partFile.release() : rmSync(temporaryPath, {force: true}))
  process.once('exit', onExit)
  try {
    const file = await open(temporaryPath, partFile ? O_RDWR | O_CREAT : 'wx', draft.mode)
    try {
      const resumed = partFile && (await resumePart(api, stored, file, hooks))
      let position = resumed?.progress.size ?? 0
      // Writing in another thread would need a copy, which takes longer.
      const write = (chunk: Uint8Array) => {
        const start = position
        while (position < start + chunk.length) {
          const rest = chunk.subarray(position - start)
          // Bun ignores a position without a length.
          position += writeSync(file.fd, rest, 0, rest.length, position)
        }
      }
      await readObject(api, stored, {write}, {resumed, ignoreDigest}, hooks)
      if (partFile) await file.truncate(position)
    } finally {
      await file.close()
    }

    // A later download takes over the part file of a running one by renaming it.
    if (partFile && !statIfExists(temporaryPath)) {
      throw new CliError(`another download is now writing to ${path}`, {
        exitCode: ExitCode.Conflict,
      })
    }
    await restoreTime(temporaryPath, meta)
    replaceWithDraft(temporaryPath, path)
    partFile?.removeAll()
  } catch (error) {
    const isContentUseless = [CorruptError, ReplacedError, DeletedError].some(
      (type) => error instanceof type,
    )
    const kept = isContentUseless ? undefined : partFile?.release()
    if (kept) {
      hooks.reporter.inform(`Kept ${bytes(kept.size)} in ${kept.path}: use --continue to resume`)
    } else {
      rmSync(temporaryPath, {force: true})
    }
    throw error
  } finally {
    process.removeListener('exit', onExit)
  }
}

/** The file for --continue; undefined if the folder is read-only, or the object has no nuid. */
function choosePartFile(
  path: string,
  draftPath: string,
  {nuid}: ObjectMeta,
  {reporter}: ReadHooks,
) {
  // `chooseDraft` selects another folder only if that of the target is read-only.
  if (dirname(draftPath) !== dirname(path)) {
    reporter.inform(`--continue has no effect: ${dirname(path)} is read-only`)
    return undefined
  }
  return nuid ? new PartFile(path, nuid, reporter) : undefined
}

/** Finds where a partial download continues, and hashes it up to there; undefined if empty. */
async function resumePart(
  api: JetStreamApi,
  stored: StoredMeta,
  file: FileHandle,
  hooks: ReadHooks,
) {
  const {size} = await file.stat()
  if (size === 0) return undefined

  const progress = await findResumePoint(api, stored, size, hooks)
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(READ_BYTES)
  for (let at = 0; at < progress.size;) {
    hooks.signal.throwIfAborted()
    const {bytesRead} = await file.read(buffer, 0, Math.min(READ_BYTES, progress.size - at), at)
    if (bytesRead === 0) throw new CliError('the partial download was truncated')
    hash.update(buffer.subarray(0, bytesRead))
    at += bytesRead
  }

  hooks.reporter.inform(`Resuming after ${bytes(progress.size)} of ${bytes(stored.meta.size)}`)
  return {progress, hash}
}

/** Sets the modification time of the uploaded file, if it is known. */
async function restoreTime(path: string, {metadata}: ObjectMeta): Promise<void> {
  const text = metadata?.[MTIME_METADATA_KEY] ?? ''
  const time = parseTime(text)
  if (!time) return
  // A Date only has milliseconds, so the fraction of the second is taken from the text.
  const fraction = Number(/\.\d+/.exec(text)?.[0] ?? 0)
  const seconds = Math.floor(time.getTime() / 1000) + fraction
  await ifSuccessful(utimes(path, new Date(), seconds))
}

/**
 * Replaces the path in a system error, which may be that of a temporary file, by the path that the
 * user knows.
 */
function toWriteError(path: string, error: unknown): unknown {
  if (error instanceof OutputClosed) {
    return new CliError(`cannot write ${path}: its reader has exited`)
  }

  const {code} = error as NodeJS.ErrnoException
  if (error instanceof CliError || !code || !/^E[A-Z]+$/.test(code)) return error

  const {message, exitCode} = describeError(error)
  // Node ends its messages with the system call and its paths: `, rename 'a' -> 'b'`.
  const reason = message.replace(/, \w+( '.*')?( -> '.*')?$/, '')
  return new CliError(`cannot write ${path}: ${reason}`, {exitCode, cause: error})
}
