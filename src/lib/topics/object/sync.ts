// `object sync` works in two steps. `planUpload` or `planDownload` compares the files of a folder
// with the objects of a bucket, and lists the transfers and any deletions. `performActions` then
// performs them. A transfer that cannot be planned stays in the list, and is reported as failed.
import {createHash} from 'node:crypto'
import {createReadStream, lstatSync, type Stats} from 'node:fs'
import {readdir, rm, rmdir} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {quote} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {isMissing, makeFolder} from '#core/os/files.ts'
import {isPartial} from '#core/os/partial-file.ts'
import {fileKey, findFileNameProblem} from '#core/os/platform.ts'
import {bytes} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {readDigest} from './digest.ts'
import type {IsExcluded} from './exclude.ts'
import {findObject} from './find.ts'
import {
  checkObjectName,
  findStored,
  MTIME_METADATA_KEY,
  type ObjectMeta,
  type StoredMeta,
} from './meta.ts'

type LocalFile = {
  path: string
  size: number
  /** When it was last modified, in milliseconds since the epoch. */
  modified: number
}

type ListOptions = {
  isExcluded?: IsExcluded
  /** Gets the temporary files of downloads, which are skipped silently. */
  onPartialFile?(path: string): void
  /**
   * Gets what is neither a file nor a folder, and is skipped with a notice. That includes symbolic
   * links, which could lead out of the folder or form a cycle.
   */
  onSpecialFile?(name: string): void
}

/** The files in a folder and its subfolders, by their relative paths with `/`. */
export async function listFiles(
  folder: string,
  reporter: Reporter,
  {isExcluded, onPartialFile, onSpecialFile}: ListOptions = {},
): Promise<Map<string, LocalFile>> {
  const files = new Map<string, LocalFile>()
  const visit = async (prefix: string) => {
    const entries = await readdir(join(folder, prefix), {withFileTypes: true})
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const name = prefix + entry.name
      if (isExcluded?.(entry.isDirectory() ? `${name}/` : name)) continue

      const path = join(folder, name)
      if (entry.isDirectory()) {
        await visit(`${name}/`)
      } else if (isPartial(entry.name)) {
        onPartialFile?.(path)
      } else if (entry.isFile()) {
        const {size, mtimeMs: modified} = lstatSync(path)
        files.set(name, {path, size, modified})
      } else {
        reporter.inform(`Left out: ${path} is neither a file nor a folder`)
        onSpecialFile?.(name)
      }
    }
  }

  await visit('')
  return files
}

/** The name of an object cannot be a path in the folder. `object get --output` can save it. */
export class UnusableNameError extends CliError {}

/**
 * The path of an object in a folder.
 *
 * @throws CliError for a name that leads out of the folder, by itself or through a symbolic link
 */
function locateInFolder(folder: string, name: string): {path: string; stats: Stats | undefined} {
  const parts = name.split('/')
  const refuse = (why: string) =>
    new UnusableNameError(`${quote(name)} is not a valid path in the folder: ${why}`)
  if (parts.some((part) => ['', '.', '..'].includes(part))) {
    throw refuse('one of its parts is empty, . or ..')
  }
  if (name.includes('\0')) throw refuse('it contains a NUL character')

  // Windows does not allow some names.
  const fault = parts.map((part) => findFileNameProblem(part)).find(Boolean)
  if (fault) throw refuse(`a part of it ${fault}`)

  let path = folder
  for (const part of parts.slice(0, -1)) {
    path = join(path, part)
    const stats = lstatSync(path, {throwIfNoEntry: false})
    if (!stats) break
    if (!stats.isDirectory()) throw refuse(`${path} is not a folder`)
  }

  path = join(folder, name)
  const stats = lstatSync(path, {throwIfNoEntry: false})
  if (stats && !stats.isFile()) throw refuse(`${path} exists and is not a file`)
  return {path, stats}
}

/** `before` is the object that it replaces, or the marker of a deleted one. */
type Upload = {action: 'put'; file: string; before?: StoredMeta}
/** For a link, `source` is the object that it leads to. */
type Download = {action: 'get'; file: string; source: StoredMeta}
type ObjectDeletion = {action: 'delete'; before: StoredMeta}
/** The file is deleted only if it still has the modification time `modified`. */
type FileDeletion = {action: 'delete'; file: string; modified: number}

/** `action` is printed, so both deletions have the same one. `isFileDeletion` tells them apart. */
type PossibleAction = {name: string; size: number} & (
  | Upload
  | Download
  | ObjectDeletion
  | FileDeletion
)

/** A transfer whose planning has failed with the error `problem`, which no other action has. */
type ImpossibleAction = {action: 'put' | 'get'; name: string; size: number; problem: unknown}

export type SyncAction = PossibleAction | ImpossibleAction

const isFileDeletion = (planned: SyncAction): planned is PossibleAction & FileDeletion =>
  planned.action === 'delete' && 'file' in planned

export type SyncPlan = {actions: SyncAction[]; unchanged: number}

/** Plans how to make the bucket equal to the folder. */
export async function planUpload(
  files: Map<string, LocalFile>,
  objects: Map<string, StoredMeta>,
  {deleting}: {deleting: boolean},
): Promise<SyncPlan> {
  const plan: SyncPlan = {actions: [], unchanged: 0}
  for (const [name, local] of files) {
    const {path: file, size} = local
    const before = objects.get(name)
    try {
      if (before && (await hasSameContent(before.meta, local))) plan.unchanged++
      else plan.actions.push({action: 'put', name, size, file, before})
    } catch (problem) {
      plan.actions.push({action: 'put', name, size, problem})
    }
  }

  if (!deleting) return plan
  for (const [name, before] of objects) {
    if (!before.meta.deleted && !files.has(name)) {
      plan.actions.push({action: 'delete', name, size: Number(before.meta.size), before})
    }
  }

  return plan
}

/** Plans how to make the folder equal to the bucket. */
export async function planDownload(
  api: JetStreamApi,
  folder: string,
  files: Map<string, LocalFile>,
  objects: Map<string, StoredMeta>,
  {deleting}: {deleting: boolean},
): Promise<SyncPlan> {
  const plan: SyncPlan = {actions: [], unchanged: 0}
  // Names of the same file, such as `a` and `A` on macOS, have the same `fileKey`.
  const filesByKey = new Map([...files].map(([name, file]) => [fileKey(name), file]))

  /** The object that gets each file. If several names refer to one file, it is the first. */
  const objectNamesByKey = new Map<string, string>()
  for (const [name, stored] of objects) {
    if (stored.meta.deleted) continue

    const key = fileKey(name)
    try {
      const earlierName = objectNamesByKey.get(key)
      if (earlierName !== undefined) {
        throw new UnusableNameError(
          `${quote(name)} and ${quote(earlierName)} are the same file on this system`,
        )
      }

      objectNamesByKey.set(key, name)
      const {path} = locateInFolder(folder, name)
      const source = stored.meta.options?.link
        ? await findObject(api, stored.meta.bucket, name)
        : stored

      const file = filesByKey.get(key)
      if (file && (await hasSameContent(source.meta, file))) {
        plan.unchanged++
      } else {
        plan.actions.push({action: 'get', name, size: Number(source.meta.size), file: path, source})
      }
    } catch (problem) {
      plan.actions.push({action: 'get', name, size: Number(stored.meta.size), problem})
    }
  }

  if (!deleting) return plan
  for (const [name, {path: file, size, modified}] of files) {
    if (!objectNamesByKey.has(fileKey(name))) {
      plan.actions.push({action: 'delete', name, size, file, modified})
    }
  }

  return plan
}

async function hasSameContent(
  meta: ObjectMeta,
  {path, size}: Omit<LocalFile, 'modified'>,
): Promise<boolean> {
  const digest = readDigest(meta.digest)
  if (!digest || meta.deleted || meta.options?.link || meta.size !== size) return false
  const hash = createHash('sha256')
  for await (const block of createReadStream(path, {highWaterMark: 1024 * 1024})) hash.update(block)
  return hash.digest().equals(digest)
}

type SyncHooks = {
  announcement: Announcement
  signal: AbortSignal
  reporter: Reporter
  /** Reports each action, with the error if it failed. */
  onDone(action: SyncAction, error?: unknown): void
  /** Called instead of `onDone` if another client has done the same meanwhile. */
  onDoneByAnother?(): void
}
type FolderAndBucket = {folder: string; bucket: string}

/**
 * Performs the planned actions, several at a time. If one fails, the others continue.
 *
 * @throws only after an interruption, or if the connection is closed
 */
export async function performActions(
  api: JetStreamApi,
  folderAndBucket: FolderAndBucket,
  actions: SyncAction[],
  hooks: SyncHooks,
): Promise<void> {
  let fatalError: unknown
  // The callback never rejects, so that all transfers clean up before the connection is closed.
  await forEachConcurrently(actions, CONCURRENCY.scans, async (action) => {
    if (hooks.signal.aborted || fatalError) return
    try {
      if ('problem' in action) throw action.problem
      await performAction(api, folderAndBucket, action, hooks)
      hooks.onDone(action)
    } catch (error) {
      if (hooks.signal.aborted || api.connection.isClosed()) {
        fatalError ??= error
      } else if (await wasDoneByAnother(api, folderAndBucket, action, error)) {
        hooks.onDoneByAnother?.()
      } else {
        hooks.onDone(action, error)
      }
    }
  })
  if (fatalError) throw fatalError
  hooks.signal.throwIfAborted()
}

/** Whether an action has failed only because another client has done the same meanwhile. */
async function wasDoneByAnother(
  api: JetStreamApi,
  {bucket}: FolderAndBucket,
  action: SyncAction,
  error: unknown,
) {
  if (isFileDeletion(action)) return isMissing(error)
  if ((error as CliError).exitCode !== ExitCode.Conflict || 'problem' in action) return false
  try {
    const current = await findStored(api, bucket, action.name)
    if (!current?.meta) return false
    if (action.action === 'delete') return current.meta.deleted === true
    return await hasSameContent(current.meta, {path: action.file, size: action.size})
  } catch {
    return false
  }
}

async function performAction(
  api: JetStreamApi,
  {folder, bucket}: FolderAndBucket,
  planned: PossibleAction,
  {announcement, signal, reporter}: SyncHooks,
) {
  const {name} = planned
  if (planned.action === 'put') {
    const {file, before} = planned
    const [{putObject}, {openUploadSource}] = await Promise.all([
      import('./put.ts'),
      import('./source.ts'),
    ])
    await using source = await openUploadSource(file)

    const old: Partial<ObjectMeta> = before && !before.meta.deleted ? before.meta : {}
    // The modification time is that of the new file.
    const {[MTIME_METADATA_KEY]: _, ...metadata} = old.metadata ?? {}
    const object = {
      bucket,
      name: checkObjectName(name),
      description: old.description,
      headers: old.headers,
      metadata,
    }
    await putObject(api, source, {...object, before}, {announcement, signal, reporter})
  } else if (planned.action === 'get') {
    const {getFile} = await import('./get.ts')
    makeFolder(dirname(planned.file))
    // Located again, because the file may have become a link.
    await getFile(api, planned.source, locateInFolder(folder, name), {}, {signal, reporter})
  } else if (isFileDeletion(planned)) {
    const {file, modified} = planned
    if (lstatSync(file).mtimeMs !== modified) {
      throw new CliError('the file was changed in the meantime')
    }
    await removeFile(folder, file)
  } else {
    const {removeObject} = await import('./commit.ts')
    await removeObject(api, bucket, planned.before, announcement)
  }
}

/** Removes a file, and then all empty folders above it, up to `folder`. */
async function removeFile(folder: string, path: string): Promise<void> {
  await rm(path)
  try {
    for (let above = dirname(path); above !== folder; above = dirname(above)) await rmdir(above)
  } catch {
    // The folder is not empty.
  }
}

/** `2 put (1.5 KiB), 1 deleted, 3 unchanged`, and the number of failures. */
export function summarizeSync(
  done: SyncAction[],
  {
    failed,
    unchanged,
    isDry,
    down,
  }: {failed: number; unchanged: number; isDry: boolean; down: boolean},
): string {
  const transferred = done.filter(({action}) => action !== 'delete')
  const size = transferred.reduce((sum, action) => sum + action.size, 0)
  const parts = [
    `${transferred.length} ${down ? 'got' : 'put'} (${bytes(size)})`,
    `${done.length - transferred.length} deleted`,
    `${unchanged} unchanged`,
    ...(failed > 0 ? [`${failed} failed`] : []),
  ]
  return `${isDry ? 'Nothing was done; it would be ' : ''}${parts.join(', ')}`
}
