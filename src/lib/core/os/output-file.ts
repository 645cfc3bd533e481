// Downloads and reports replace a file that other programs may own, hold open or have mounted. The
// new content is first written to a draft, so that the target stays as it is until the content is
// complete.

import {
  accessSync,
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  futimesSync,
  openSync,
  readSync,
  rmSync,
  type Stats,
  statSync,
  truncateSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {basename, dirname, join} from 'node:path'
import {CliError, describeError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  findPipeOrDevice,
  followLink,
  makeFolder,
  statIfExists,
  writeToPipeOrDevice,
  writeWhole,
} from './files.ts'
import {partialPath, removeAbandoned} from './partial-file.ts'
import {renameFile} from './platform.ts'
import {writeToDescriptor} from './write.ts'

const COPY_BYTES = 1024 * 1024
/** In place of an owner or group, this tells `chown` to keep it. */
const UNCHANGED = -1

/** A file for new content, until that is complete. */
export type Draft = {
  path: string
  /** The mode to create it with. Others must not read what the target hides from them. */
  mode: number
}

/**
 * Chooses a draft beside the target, or a temporary one if only the target itself can be written.
 *
 * @param mode of a new file
 */
export function chooseDraft(target: string, mode: number): Draft {
  if (!statIfExists(target)) return {path: partialPath(target), mode}
  const neighbour = isOnlyFileWritable(target) ? join(tmpdir(), basename(target)) : target
  return {path: partialPath(neighbour), mode: 0o600}
}

/** Whether a file can be written, but its folder cannot. */
export const isOnlyFileWritable = (target: string): boolean =>
  !isWritable(dirname(target)) && isWritable(target)

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/**
 * Replaces a file with its complete draft, usually by renaming the draft. The file keeps its mode,
 * and its owner and group if this user may set them. The content is copied instead in two cases:
 * - A rename cannot work, because the folder is not writable or the file is a mount point.
 * - The file is empty, and copying is safe. The program that created it may hold it open, and would
 *   miss a rename.
 *
 * @throws CliError that names the file with the content if copying fails
 */
export function replaceWithDraft(draftPath: string, target: string): void {
  const stats = statIfExists(target)
  // `chooseDraft` uses another folder only in this case.
  const isFolderReadOnly = dirname(draftPath) !== dirname(target)
  if (isFolderReadOnly) {
    moveByCopying(draftPath, target)
    return
  }

  // Copying would also change the other hard links of the file, which a rename leaves alone.
  const isEmptyWithOneName = stats?.size === 0 && stats.nlink === 1
  if (isEmptyWithOneName && isWritable(target) && !isStdoutOrStderr(stats)) {
    try {
      copyContent(draftPath, target)
      rmSync(draftPath)
      return
    } catch {
      // The volume may have room for only one copy. Undo the copy, and rename the draft instead.
      truncateSync(target)
    }
  }

  if (stats) copyOwnerAndMode(stats, draftPath)
  try {
    renameFile(draftPath, target)
  } catch (error) {
    const isMountPoint = (error as NodeJS.ErrnoException).code === 'EBUSY'
    if (!isMountPoint || !isWritable(target)) throw error
    moveByCopying(draftPath, target)
  }
}

/**
 * Whether stdout or stderr is redirected to this file. They write at their own position, so status
 * lines would overwrite content that is copied into it (`--output /dev/stdout > FILE`).
 */
const isStdoutOrStderr = ({dev, ino}: Stats): boolean =>
  [1, 2].map((output) => fstatSync(output)).some((own) => own.dev === dev && own.ino === ino)

function copyOwnerAndMode({uid, gid, mode}: Stats, path: string): void {
  // Only root may give a file away, and some file systems have neither owners nor modes. The group
  // and mode are set first, while the file still belongs to this user.
  ignoreErrors(() => chownSync(path, UNCHANGED, gid))
  ignoreErrors(() => chmodSync(path, mode & 0o7777))
  ignoreErrors(() => chownSync(path, uid, UNCHANGED))
  // A new owner clears the bits setuid and setgid.
  ignoreErrors(() => chmodSync(path, mode & 0o7777))
}

function ignoreErrors(act: () => void): void {
  try {
    act()
  } catch {}
}

/** Copies the draft into the target, and removes the draft. If copying fails, the draft is kept. */
function moveByCopying(draftPath: string, target: string): void {
  try {
    copyContent(draftPath, target)
  } catch (cause) {
    // The draft gets another name, because `removeAbandoned` would delete it in the next run.
    const keptPath = join(dirname(draftPath), `nats-${crypto.randomUUID()}`)
    ignoreErrors(() => renameFile(draftPath, keptPath))
    const hint = statIfExists(keptPath) ? `the complete content is in ${keptPath}` : undefined
    throw new CliError(`cannot write ${target}: ${describeError(cause).message}`, {
      cause,
      hint,
    })
  }
  rmSync(draftPath)
}

/** `copyFileSync` would change the mode of the target, and remove it after a failure. */
function copyContent(draftPath: string, target: string): void {
  using files = new DisposableStack()
  const from = files.adopt(openSync(draftPath, 'r'), closeSync)
  const to = files.adopt(openSync(target, constants.O_WRONLY), closeSync)
  const buffer = Buffer.allocUnsafe(COPY_BYTES)
  for (let length = readSync(from, buffer); length > 0; length = readSync(from, buffer)) {
    writeToDescriptor(to, buffer.subarray(0, length))
  }

  const {size, atimeMs, mtimeMs} = fstatSync(from)
  ftruncateSync(to, size)
  fsyncSync(to)
  ignoreErrors(() => futimesSync(to, atimeMs / 1000, mtimeMs / 1000))
}

/**
 * Writes a report that has no secrets. A symbolic link is kept, and its target replaced. A pipe or
 * device gets a plain write.
 *
 * @param mode of a new file
 */
export function writeReport(path: string, text: string | Uint8Array, mode: number): void {
  const pathOrFd = findPipeOrDevice(path)
  if (pathOrFd !== undefined) {
    writeToPipeOrDevice(pathOrFd, text)
    return
  }

  const target = followLink(path)
  const draft = chooseDraft(target, mode)
  removeAbandoned(target)
  try {
    writeWhole(draft.path, text, {flags: 'wx', mode: draft.mode, sync: true})
    replaceWithDraft(draft.path, target)
  } catch (error) {
    rmSync(draft.path, {force: true})
    const failed = error as NodeJS.ErrnoException
    // Errors name the file that the user knows, or its missing folder.
    if (failed.path === draft.path) failed.path = failed.code === 'ENOENT' ? dirname(target) : path
    throw error
  }
}

/**
 * Like `writeReport`, but creates missing folders, and reports a replaced file. Only this user may
 * read a new file. An existing one keeps its mode.
 */
export function writePrivateReport(path: string, text: string, reporter: Reporter): void {
  const reportReplaced = watchReplacement(path, reporter)
  makeFolder(dirname(path), 0o700)
  writeReport(path, text, 0o600)
  reportReplaced()
}

/**
 * Call this before writing a file that the user named, and the returned function afterwards. It
 * reports if a file with content was replaced.
 */
export function watchReplacement(path: string, reporter: Reporter): () => void {
  const isReplacing = hasContent(path)
  return () => {
    if (isReplacing) reporter.inform(`Replaced the existing file ${path}`)
  }
}

function hasContent(path: string): boolean {
  try {
    return findPipeOrDevice(path) === undefined && statSync(path).size > 0
  } catch {
    // If the path is invalid, writing fails with a better error.
    return false
  }
}
