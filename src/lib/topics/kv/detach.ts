import {createReadStream, existsSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {addAbortSignal} from 'node:stream'
import {CliError} from '../../core/base/errors.ts'
import type {Integer} from '../../core/base/integers.ts'
import {shellLine} from '../../core/base/text.ts'
import type {JetStreamApi} from '../../core/jetstream/api/api.ts'
import type {Announcement} from '../../core/jetstream/api/destructive/announcement.ts'
import {purgeStream} from '../../core/jetstream/api/destructive/requests.ts'
import type {StreamInfo} from '../../core/jetstream/api/streams.ts'
import {Bucket} from '../../core/jetstream/bucket/keys.ts'
import {exportBucket} from './export.ts'
import {BucketImport} from './import.ts'

/**
 * Renames the keys of a former mirror, which are stored under the name of the origin. They are
 * stored again as keys of this bucket; then the old messages are removed.
 *
 * @param before the bucket when it was a mirror
 * @returns the numbers of stored entries and of removed messages; 0 if the keys have the right
 *   names already
 * @throws CliError with the commands that complete the renaming, if not all entries could be
 *   stored; nothing is removed then
 */
export async function adoptKeys(
  api: JetStreamApi,
  before: StreamInfo,
  {
    signal,
    warn,
    announcement,
  }: {signal: AbortSignal; warn: (text: string) => void; announcement: Announcement},
): Promise<{stored: number; removed: Integer}> {
  const mirrored = Bucket.of(api, before)
  const {name, stream, prefix} = mirrored
  const own = await Bucket.open(api, name)
  if (own.prefix === prefix) return {stored: 0, removed: 0}

  const history = Number(before.config.max_msgs_per_subject ?? 1) > 1
  const subject = `${prefix}>`
  const file = join(tmpdir(), `nats-kv-${name}-${crypto.randomUUID()}.ndjson`)
  try {
    await exportBucket(mirrored, {keys: [], history, file, warn, interrupt: signal})
    // Values written since it stopped mirroring are newer than the mirrored ones.
    const options = {fromLine: 1, skipExisting: !history, signal, warn}
    const {stored} = await new BucketImport(own, options).importAll((ended) =>
      addAbortSignal(ended, createReadStream(file)),
    )
    const removed = await purgeStream(api, stream, {filter: `${prefix}>`}, announcement)
    rmSync(file)
    return {stored, removed}
  } catch (error) {
    const {message, exitCode} = error as CliError
    throw new CliError(
      `what ${name} has copied is still under ${prefix}>, not under its own keys: ${message}`,
      {
        exitCode,
        hint: existsSync(file)
          ? `see it with \`${shellLine`nats stream cat ${stream} --subject ${subject}`}\`; store it again: ${shellLine`nats kv import ${name} ${file}`}; then remove it there: ${shellLine`nats stream purge ${stream} --subject ${subject}`}`
          : `it can be read there: ${shellLine`nats stream cat ${stream} --subject ${subject}`}`,
        cause: error,
      },
    )
  }
}
