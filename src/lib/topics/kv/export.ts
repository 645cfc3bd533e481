import {closeSync, openSync, rmSync} from 'node:fs'
import {dirname} from 'node:path'
import {CliError} from '#core/base/errors.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {writeMessages} from '#core/jetstream/read/output.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {findPipeOrDevice, followLink} from '#core/os/files.ts'
import {chooseDraft, replaceWithDraft, watchReplacement} from '#core/os/output-file.ts'
import {removeAbandoned} from '#core/os/partial-file.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {entryFromFrame, toJsonLine} from './entry.ts'
import {keyFilter} from './key-filter.ts'
import {readRevisions, scanKeys} from './scan.ts'

type ExportOptions = ReadContext & {
  keys: string[]
  /** Export all revisions, including delete markers. */
  history?: boolean
  /** A file instead of stdout, which is created when the export is complete. */
  file?: string
}

/**
 * Writes the newest value of each key, or all revisions, as JSON lines, and returns their number.
 *
 * @throws as scanKeys
 */
export async function exportBucket(bucket: Bucket, options: ExportOptions): Promise<number> {
  const {file} = options
  if (file === undefined) return writeEntries(bucket, options, 1)
  const reportIfReplaced = watchReplacement(file, options.reporter)
  const count = await writeFileAtomically(file, (fd) => writeEntries(bucket, options, fd))
  reportIfReplaced()
  return count
}

async function writeEntries(bucket: Bucket, options: ExportOptions, fd: number): Promise<number> {
  const {keys, history, interrupt} = options
  const output = new OutputStream(fd)
  const {wanted} = keyFilter(bucket, keys)
  let count = 0

  // `wanted` is set if the server cannot select the keys. `readRevisions` then delivers all keys.
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = entryFromFrame(bucket, frame, delivered)
    if (!entry || wanted?.(entry.key) === false) return
    output.writeText(toJsonLine(entry))
    count++
  }

  await writeMessages<unknown>(output, message, (receiver) =>
    history ? readRevisions(bucket, keys, receiver, options) : scanKeys(bucket, receiver, options),
  )
  interrupt?.throwIfAborted()
  return count
}

/**
 * Writes to a temporary file and renames it when it is complete. Pipes and devices are written
 * directly.
 */
async function writeFileAtomically<T>(path: string, work: (fd: number) => Promise<T>): Promise<T> {
  const pipeOrDevice = findPipeOrDevice(path)
  const isOpenDescriptor = typeof pipeOrDevice === 'number'
  if (isOpenDescriptor) return work(pipeOrDevice)
  if (pipeOrDevice !== undefined) {
    const fd = openOutput(pipeOrDevice, 'w', path)
    return work(fd).finally(() => closeSync(fd))
  }

  const target = followLink(path)
  // This removes the drafts that killed exports have left beside the target.
  removeAbandoned(target)

  const draft = chooseDraft(target, 0o600).path
  const fd = openOutput(draft, 'wx', path)
  try {
    const result = await work(fd).finally(() => closeSync(fd))
    replaceWithDraft(draft, target)
    return result
  } catch (error) {
    rmSync(draft, {force: true})
    throw error
  }
}

/** @param path the path that the user has given, for errors */
function openOutput(written: string, flags: string, path: string): number {
  try {
    return openSync(written, flags, 0o600)
  } catch (error) {
    const {code, message} = error as NodeJS.ErrnoException
    const reason =
      code === 'ENOENT'
        ? `there is no folder ${dirname(path)}`
        : message.replace(/, open '.*'$/, '')
    throw new CliError(`cannot write ${path}: ${reason}`, {cause: error})
  }
}
