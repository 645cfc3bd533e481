import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import {type Loss, lossOfAtMost, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {tryDryRunRequest} from '#core/jetstream/change/refusals/dry-run.ts'
import {checkWritable, findFreeBytes} from '#core/jetstream/change/refusals/writes.ts'
import {storedSize} from '#core/jetstream/loss/publication.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {listSubjectsIfCheap, MAX_SUBJECTS} from '#core/jetstream/read/subjects.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {bytes} from '#core/output/human.ts'
import type {NewEntry} from './record.ts'

// What a bucket would refuse or delete, for dry runs.

/** The header with the message ID that an import adds, at least. */
const ID_BYTES = 39
/** The first and last line of a header block. */
const EMPTY_BLOCK_BYTES = 12

/** Undefined if it cannot be read, or if the bucket is a mirror, whose origin gets the changes. */
const findConfig = ({info}: Bucket): StreamConfig | undefined =>
  info?.config.mirror ? undefined : info?.config

/** @throws CliError if the bucket would refuse the marker of a deleted or purged key */
export function checkMarker(bucket: Bucket, options: {isRollup?: boolean} = {}): void {
  const config = findConfig(bucket)
  if (config) checkWritable(config, options)
}

/** @throws CliError if the bucket does not allow removing revisions */
export function checkPurgeable({info}: Bucket): void {
  if (info) checkDeletable([info.config], 'deny_purge')
}

/** Finds out what an import does to a bucket. */
export class ImportCheck {
  private readonly bucket: Bucket
  /** The number of new revisions of each key; Infinity if it is purged. */
  private readonly revisions = new Map<string, number>()
  private hasUncounted = false
  private entries = 0
  private size = 0

  constructor(bucket: Bucket) {
    this.bucket = bucket
  }

  /** @throws CliError if the bucket would refuse the entry; 9 if others come before it */
  add({key, operation, value, headers}: NewEntry): void {
    const config = findConfig(this.bucket)
    const limit = Number(config?.max_msg_size ?? 0)
    if (limit > 0 && value.length > limit) {
      throw new CliError(`the value of key ${key} exceeds the maximum of ${bytes(limit)}`, {
        exitCode: this.entries > 0 ? ExitCode.Partial : ExitCode.Failed,
      })
    }
    checkMarker(this.bucket, {isRollup: operation === 'PURGE'})

    this.entries++
    const known = this.revisions.get(key)
    if (known === undefined && config) {
      const size = value.length + (encodeHeaders(headers)?.length ?? EMPTY_BLOCK_BYTES) + ID_BYTES
      this.size += storedSize(config, this.bucket.subject(key), size)
    }
    if (known === undefined && this.revisions.size === MAX_SUBJECTS) this.hasUncounted = true
    else this.revisions.set(key, operation === 'PURGE' ? Infinity : (known ?? 0) + 1)
  }

  /**
   * The earlier revisions that the entries replace.
   *
   * @throws CliError (9) if the values do not fit, even into the room of these revisions
   */
  async findLoss(): Promise<Loss> {
    const {api, info} = this.bucket
    if (!info || info.config.mirror) return NO_LOSS

    const loss = lossOfAtMost(await this.countReplaced(info.state.messages), 'earlier revisions')
    const released = loss.messages > 0 ? Number(info.state.bytes) : 0
    const free = Math.max(0, Math.floor(await findFreeBytes(api, info))) + released
    if (this.size <= free) return loss

    throw new CliError(`the values need ${bytes(this.size)}, but only ${bytes(free)} are free`, {
      exitCode: ExitCode.Partial,
    })
  }

  private async countReplaced(stored: Integer): Promise<Integer> {
    const {api, info} = this.bucket
    if (stored === 0 || this.hasUncounted || !info) return stored

    const subjects = await tryDryRunRequest(
      'which keys exist',
      listSubjectsIfCheap(api, info),
      api.reporter,
    )
    if (!subjects) return stored

    const history = Number(info.config.max_msgs_per_subject)
    const counts = new Map(subjects.map(({name, messages}) => [name, Number(messages)]))
    return [...this.revisions].reduce<Integer>((sum, [key, added]) => {
      const old = counts.get(this.bucket.subject(key)) ?? 0
      const excess = old + added - (history > 0 ? history : Number.MAX_SAFE_INTEGER)
      return plus(sum, minInteger(old, Math.max(excess, 0)))
    }, 0)
  }
}
