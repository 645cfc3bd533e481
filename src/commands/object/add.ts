import {NatsCommand} from '../../lib/core/command.ts'
import {examples} from '../../lib/core/flags/flags.ts'
import type {StreamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {BUCKET_FIELDS} from '../../lib/core/jetstream/bucket/fields.ts'
import {bucketArg, newBucketFlags} from '../../lib/core/jetstream/bucket/flags.ts'
import {OBJECT} from '../../lib/core/jetstream/bucket/kind.ts'
import {createBucket} from '../../lib/core/jetstream/change/bucket.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import type {Difference} from '../../lib/core/jetstream/config/fields.ts'
import {forecastNewStream} from '../../lib/core/jetstream/loss/forecast.ts'
import {newObjectConfig} from '../../lib/topics/object/config.ts'
import {renderObjectStoreInfo} from '../../lib/topics/object/render.ts'

export default class ObjectAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create an object store'
  static override description =
    'An existing bucket with the same configuration is left unchanged. With a different configuration the exit code is 8.'
  static override examples = examples(
    'BACKUPS --max-bucket-size 1GB --ttl 90d',
    'ASSETS --compress --description "Files of the site"',
  )
  static override args = {bucket: bucketArg}
  static override flags = withFieldNames(BUCKET_FIELDS, newBucketFlags)
  static override takesPrintedValues = true
  static override argumentAdvice = {invalid: '`nats object put BUCKET FILE` adds a file'}

  async run(): Promise<
    ({bucket: string} & StreamInfo) | {bucket: string; differences: Difference[]}
  > {
    const {args, flags} = await this.parse(ObjectAdd)
    const config = newObjectConfig(args.bucket, flags)
    const api = await this.jetstream()
    const forecasts = [await forecastNewStream(api, config)]
    const announcement = await this.changes.announceLoss(
      {effect: `create bucket ${args.bucket}`, forecasts},
      {},
    )

    const info = await createBucket(api, OBJECT, config, announcement)

    this.log(renderObjectStoreInfo(info))
    return {bucket: args.bucket, ...info}
  }
}
