// What a bucket would refuse or delete, for dry runs. A dry run must not refuse what would work, so
// the estimates here are low for the room that is needed, and high for the room that is free.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import {type Loss, lossOfAtMost, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {type LeaderInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {tryDryRunRequest} from '#core/jetstream/change/refusals/dry-run.ts'
import {checkWritable, findFreeBytes} from '#core/jetstream/change/refusals/writes.ts'
import {storedSize} from '#core/jetstream/loss/publication.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {listSubjectsIfCheap, MAX_SUBJECTS} from '#core/jetstream/read/subjects.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {bytes} from '#core/output/human.ts'
import type {NewEntry} from './record.ts'

/** The shortest header that an import adds: `Nats-Msg-Id: `, 22 for a nuid, `.1` and CRLF. */
const MIN_ID_HEADER_BYTES = 39
/** The first and last line of a header block. */
const EMPTY_BLOCK_BYTES = 12

/** Undefined if it cannot be read, or if the bucket is a mirror, whose origin gets the changes. */
const findConfigForWrites = ({info}: Bucket): StreamConfig | undefined =>
  info?.config.mirror ? undefined : info?.config

/**
 * @param options.isRollup whether the entry is a purge marker, which replaces a history
 * @throws CliError if the bucket would refuse a new value or marker, such as a sealed one
 */
export function checkAcceptsWrites(bucket: Bucket, options: {isRollup?: boolean} = {}): void {
  const config = findConfigForWrites(bucket)
  if (config) checkWritable(config, options)
}

/** @throws CliError if the bucket does not allow removing revisions */
export function checkPurgeable({info}: Bucket): void {
  if (info) checkDeletable([info.config], 'deny_purge')
}

/** Finds out what an import does to a bucket: `add` each entry, and then call `findLoss`. */
export class ImportCheck {
  private readonly bucket: Bucket
  /** The number of new revisions of each key; Infinity if it is purged. */
  private readonly addedRevisions = new Map<string, number>()
  /** Whether keys are missing in `addedRevisions`, which holds at most MAX_SUBJECTS. */
  private hasTooManyKeys = false
  private entryCount = 0
  private minNeededBytes = 0

  constructor(bucket: Bucket) {
    this.bucket = bucket
  }

  /** @throws CliError if the bucket would refuse the entry; 9 if others come before it */
  add({key, operation, value, headers}: NewEntry): void {
    const config = findConfigForWrites(this.bucket)
    const limit = Number(config?.max_msg_size ?? 0)
    if (limit > 0 && value.length > limit) {
      throw new CliError(`the value of key ${key} exceeds the maximum of ${bytes(limit)}`, {
        exitCode: this.entryCount > 0 ? ExitCode.Partial : ExitCode.Failed,
      })
    }
    checkAcceptsWrites(this.bucket, {isRollup: operation === 'PURGE'})

    this.entryCount++
    const addedBefore = this.addedRevisions.get(key)
    // Only the first entry of a key counts, because later ones may take its place.
    if (addedBefore === undefined && config) {
      const size =
        value.length + (encodeHeaders(headers)?.length ?? EMPTY_BLOCK_BYTES) + MIN_ID_HEADER_BYTES
      this.minNeededBytes += storedSize(config, this.bucket.subject(key), size)
    }
    if (addedBefore === undefined && this.addedRevisions.size === MAX_SUBJECTS) {
      this.hasTooManyKeys = true
    } else {
      this.addedRevisions.set(key, operation === 'PURGE' ? Infinity : (addedBefore ?? 0) + 1)
    }
  }

  /**
   * The earlier revisions that the entries replace.
   *
   * @throws CliError (9) if the values do not fit, even into the room of these revisions
   */
  async findLoss(): Promise<Loss> {
    const {api, stream, info: settings, leaderInfo} = this.bucket
    if (!settings || settings.config.mirror) return NO_LOSS

    const info = leaderInfo ?? (await streamInfo(api, stream))
    const loss = lossOfAtMost(await this.countReplacedAtMost(info), 'earlier revisions')
    // The sizes of the replaced revisions are unknown, so they may be all that the bucket stores.
    const maxReleased = loss.messages > 0 ? Number(info.state.bytes) : 0
    const free = Math.max(0, Math.floor(await findFreeBytes(api, info))) + maxReleased
    if (this.minNeededBytes <= free) return loss

    throw new CliError(
      `the values need ${bytes(this.minNeededBytes)}, but only ${bytes(free)} are free`,
      {exitCode: ExitCode.Partial},
    )
  }

  /** The result is the number of all revisions if they cannot be counted. */
  private async countReplacedAtMost(info: LeaderInfo): Promise<Integer> {
    const {api} = this.bucket
    const allRevisions = info.state.messages
    if (allRevisions === 0 || this.hasTooManyKeys) return allRevisions

    const subjects = await tryDryRunRequest(
      'which keys exist',
      listSubjectsIfCheap(api, info),
      api.reporter,
    )
    if (!subjects) return allRevisions

    const history = Number(info.config.max_msgs_per_subject)
    const counts = new Map(subjects.map(({name, messages}) => [name, Number(messages)]))
    return [...this.addedRevisions].reduce<Integer>((sum, [key, added]) => {
      const old = counts.get(this.bucket.subject(key)) ?? 0
      // Not Infinity for an unlimited history: for a purged key, the difference would be NaN.
      const excess = old + added - (history > 0 ? history : Number.MAX_SAFE_INTEGER)
      return plus(sum, minInteger(old, Math.max(excess, 0)))
    }, 0)
  }
}
