import {createHash} from 'node:crypto'
import {CliError} from '../../base/errors.ts'
import {quote} from '../../base/text.ts'
import type {StreamConfig} from '../../jetstream/streams.ts'
import {ArchiveInput, Damage} from './archive/input.ts'
import {type ReadOptions, readArchive} from './archive/reader.ts'
import {checkMessageSize} from './archive/validate.ts'
import {findOldestKept} from './expiry.ts'
import type {BackupDescription} from './folder.ts'

/** A tar file ends with two blocks of zeros. */
const TAR_END = Buffer.alloc(1024)

export type CheckedArchive = {
  pushConsumers: string[]
  /** The number of messages that are older than `max_age`; unknown for the older format. */
  expired?: number
}

/**
 * Reads a whole archive, so that a restore does not fail half-way.
 *
 * @throws CliError if it is damaged, or differs from the digest in the description
 */
export async function checkArchive(
  {path, isNew}: {path: string; isNew: boolean},
  {config, archive}: BackupDescription,
  {signal, progress}: {signal?: AbortSignal; progress(bytes: number): void},
): Promise<CheckedArchive> {
  const hash = createHash('sha256')
  let size = 0
  const onRead = (piece: Buffer) => {
    signal?.throwIfAborted()
    if (archive) hash.update(piece)
    size += piece.length
    progress(size)
  }

  const checked = await (isNew ? checkEntries(path, config, onRead) : checkTar(path, onRead))
  if (archive && archive.digest !== `SHA-256=${hash.digest('base64url')}`) {
    throw new CliError('the archive was modified after the backup: its digest differs')
  }

  return checked
}

async function checkEntries(
  path: string,
  config: StreamConfig,
  onRead: ReadOptions['onRead'],
): Promise<CheckedArchive> {
  const oldestKept = findOldestKept(config)
  const pushConsumers: string[] = []
  let expired = 0

  for await (const entry of readArchive(path, {onRead, reuseBuffers: true})) {
    if (entry.kind === 'consumer' && entry.config.deliver_subject) pushConsumers.push(entry.name)
    if (entry.kind !== 'message') continue

    checkMessageSize(entry, config)
    if (entry.time < oldestKept) expired++
  }

  return {pushConsumers, expired}
}

/** Only servers know the files in the older format, so this checks the checksums and the end. */
async function checkTar(path: string, onRead: ReadOptions['onRead']): Promise<CheckedArchive> {
  const input = await ArchiveInput.open(path, onRead)
  try {
    await input.start()
    let end = Buffer.alloc(0)
    while (!(await input.isOver())) {
      const tail = input.take(input.available).subarray(-TAR_END.length)
      end = Buffer.concat([end, tail]).subarray(-TAR_END.length)
    }

    if (!end.equals(TAR_END)) throw new Damage('it is truncated')
    return {pushConsumers: []}
  } catch (error) {
    if (!(error instanceof Damage)) throw error
    throw new CliError(`${quote(path)} is damaged: ${error.message}`, {
      hint: 'use another copy of the backup, or back up the stream again',
    })
  } finally {
    await input.close()
  }
}
