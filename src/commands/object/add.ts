import {NatsCommand} from '../../lib/core/command.ts'
import {examples, lossFlags} from '../../lib/core/flags/flags.ts'
import type {StreamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {BUCKET_FIELDS} from '../../lib/core/jetstream/bucket/fields.ts'
import {bucketArg, newBucketFlags} from '../../lib/core/jetstream/bucket/flags.ts'
import {OBJECT} from '../../lib/core/jetstream/bucket/kind.ts'
import {describeAdded} from '../../lib/core/jetstream/change/review.ts'
import {addStream} from '../../lib/core/jetstream/change/save-stream.ts'
import {toWantedBucket} from '../../lib/core/jetstream/change/wanted.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import type {Difference} from '../../lib/core/jetstream/config/fields.ts'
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
  static override commonFlags = ['max-bucket-size', 'ttl', 'replicas', 'storage', 'compress']
  static override flags = withFieldNames(BUCKET_FIELDS, {...newBucketFlags, ...lossFlags})
  static override takesPrintedValues = true
  static override argumentAdvice = {invalid: '`nats object put BUCKET FILE` adds a file'}

  async run(): Promise<
    ({bucket: string} & StreamInfo) | {bucket: string; differences: Difference[]}
  > {
    const {args, flags} = await this.parse(ObjectAdd)
    const config = newObjectConfig(args.bucket, flags)
    const api = await this.jetstream()
    const added = await addStream(this.changes, api, toWantedBucket(OBJECT, config, flags), flags)

    const {info} = added
    this.log(renderObjectStoreInfo(info))
    this.changes.conclude(describeAdded(`Bucket ${args.bucket}`, added))
    return {bucket: args.bucket, ...info}
  }
}
