import {NatsCommand} from '#core/command.ts'
import {confirmationFlags, durationFlag, examples, withDefaultsInHelp} from '#core/flags/flags.ts'
import {describePurged, type PurgedCount} from '#core/jetstream/api/destructive/purged-count.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {counted} from '#core/output/human.ts'
import {checkPurgeable} from '#topics/kv/check.ts'
import {compact, previewCompact} from '#topics/kv/compact.ts'

const MARKER_AGE_MS = 30 * 60_000

export default class KvCompact extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove the history of deleted keys'
  static override description =
    'Delete markers younger than --older-than are kept, so that clients that reconnect still see the deletion.'
  static override examples = examples('CONFIG --force')
  static override args = {bucket: bucketArg}
  static override flags = {
    ...confirmationFlags,
    ...withDefaultsInHelp(
      {
        'older-than': durationFlag({
          summary: 'Also remove delete markers older than this; 0s removes all',
        }),
      },
      {'older-than': '30m'},
    ),
  }

  async run(): Promise<{bucket: string; keys: number; purged?: PurgedCount; dry_run?: boolean}> {
    const {args, flags} = await this.parse(KvCompact)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)
    const options = {age: flags['older-than'] ?? MARKER_AGE_MS, reporter: this.reporter}
    const describe = ({purged, keys}: {purged: PurgedCount; keys: number}) =>
      `${describePurged(purged, 'message')} of ${counted(keys, 'deleted key')}`
    if (flags['dry-run']) {
      const found = await previewCompact(bucket, options)
      const isChange = found.purged !== 0
      if (isChange) checkPurgeable(bucket)
      return this.changes.preview(
        `remove ${describe(found)}`,
        {bucket: bucket.name, ...found},
        isChange,
      )
    }
    const question = `Purge all historic values and audit trails for deleted keys in bucket ${bucket.name}?`
    const effect = `compact bucket ${bucket.name}`
    const announcement = await this.changes.confirmLoss(
      {effect, question, streams: [bucket.stream]},
      flags,
    )

    const removed = await compact(bucket, options, announcement)

    this.changes.logDeletionToStderr(`Removed ${describe(removed)}`)
    return {bucket: bucket.name, ...removed}
  }
}
