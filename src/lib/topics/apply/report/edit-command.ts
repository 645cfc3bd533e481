import {Exit, ExitCode} from '../../../core/base/errors.ts'
import {NatsCommand} from '../../../core/command.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {
  type Announcement,
  type LossFlags,
  toLossRecord,
} from '../../../core/jetstream/api/destructive/announcement.ts'
import type {StreamConfig, StreamInfo} from '../../../core/jetstream/api/streams.ts'
import {BUCKET_FIELDS} from '../../../core/jetstream/bucket/fields.ts'
import {DryRun} from '../../../core/jetstream/change/refusals/dry-run.ts'
import {checkConfig, differences} from '../../../core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '../../../core/jetstream/config/stream-fields.ts'
import {forecastLoss} from '../../../core/jetstream/loss/forecast.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import {describeChange} from './render.ts'

/** Base of the commands that edit buckets. */
export abstract class BucketEditCommand extends NatsCommand {
  /**
   * Announces what a new configuration of a bucket deletes.
   *
   * @throws Exit with --dry-run: 10 if anything differs, otherwise 0; as announceLoss
   */
  protected async announceEdit(
    api: JetStreamApi,
    {config: before}: StreamInfo,
    after: StreamConfig,
    flags: LossFlags,
  ): Promise<Announcement> {
    checkConfig(after, BUCKET_FIELDS, before)
    const update = {kind: 'stream', stream: before.name, action: 'update', before, after} as const
    const forecast = await forecastLoss(api, formatAssetTitle(update), update)
    if (!flags['dry-run']) {
      return this.changes.announceLoss(
        {effect: `edit ${forecast.title}`, forecasts: [forecast]},
        flags,
      )
    }

    const {loss} = forecast
    const found = differences(before, after, STREAM_FIELDS)
    const isChange = found.length > 0
    if (isChange) await (await DryRun.begin(api)).updateStream(before, after, BUCKET_FIELDS)

    const change = {...update, ...loss, differences: found, fixed: []}
    this.log(isChange ? `Would edit ${describeChange(change)}` : 'No difference in configuration')
    const result = {differences: found, ...toLossRecord(loss), dry_run: true}
    throw new Exit(isChange ? ExitCode.Different : ExitCode.Done, result)
  }
}
