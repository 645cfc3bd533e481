import {confirmation, examples, withGroups} from '../../lib/core/flags/flags.ts'
import type {JetStreamApi} from '../../lib/core/jetstream/api/api.ts'
import type {Announcement} from '../../lib/core/jetstream/api/destructive/announcement.ts'
import type {StreamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {BUCKET_FIELDS} from '../../lib/core/jetstream/bucket/fields.ts'
import {bucketArg} from '../../lib/core/jetstream/bucket/flags.ts'
import {bucketInfo, KV, toBucketName} from '../../lib/core/jetstream/bucket/kind.ts'
import type {EditPreview} from '../../lib/core/jetstream/change/edit.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {counted} from '../../lib/core/output/human.ts'
import {BucketEditCommand} from '../../lib/topics/bucket/edit-command.ts'
import {changeKvConfig, editFlags, kvGroups, renderKvInfo} from '../../lib/topics/kv/config.ts'
import {countedEntries} from '../../lib/topics/kv/record.ts'

export default class KvEdit extends BucketEditCommand {
  readonly impact = 'deletes'
  static override summary = "Edit a bucket's configuration"
  static override description =
    'Only the given settings change. If that deletes values, it reports how many, and asks on a terminal. --source adds to the existing sources. With --no-mirror the bucket keeps the mirrored keys, stored under new revisions.'
  static override examples = examples('CONFIG --history 10 --ttl 30d')
  static override args = {bucket: bucketArg}
  static override commonFlags = ['history', 'ttl', 'max-bucket-size', 'replicas', 'dry-run']
  static override flags = withFieldNames(
    BUCKET_FIELDS,
    withGroups(kvGroups, {...editFlags, ...confirmation}),
  )
  static override takesPrintedValues = true

  async run(): Promise<({bucket: string} & StreamInfo) | (EditPreview & {dry_run: true})> {
    const {args, flags} = await this.parse(KvEdit)
    const api = await this.jetstream()
    const before = await bucketInfo(api, KV, args.bucket)
    const config = changeKvConfig(before.config, args.bucket, flags)
    const wanted = {config, bucket: KV}
    const {info: changed, announcement} = await this.editBucket(api, before, wanted, flags)
    const isDetached = flags['no-mirror'] && before.mirror && announcement
    const info = isDetached ? await this.adoptKeys(api, before, announcement) : changed

    this.log(renderKvInfo(info))
    this.changes.conclude(
      `Bucket ${args.bucket} ${announcement ? 'was updated' : 'was not changed'}`,
    )
    return {bucket: args.bucket, ...info}
  }

  /** Stores the mirrored keys under the name of this bucket. */
  private async adoptKeys(
    api: JetStreamApi,
    before: StreamInfo,
    announcement: Announcement,
  ): Promise<StreamInfo> {
    const {adoptKeys} = await import('../../lib/topics/kv/detach.ts')
    const {interrupt: signal, warn} = this
    const bucket = toBucketName(KV, before.config.name)!
    const {stored, removed} = await adoptKeys(api, before, {signal, warn, announcement})
    if (stored > 0) this.notice(`Stored ${countedEntries(stored)} again, as keys of ${bucket}`)

    if (removed > 0) {
      this.changes.reportDeletion(
        `Removed ${counted(removed, 'message')} under the name of the origin`,
      )
    }

    const {lag = 0} = before.mirror!
    if (lag > 0) this.warn(`WARNING: ${counted(lag, 'message')} of the origin had not been copied`)
    return bucketInfo(api, KV, bucket)
  }
}
