import {NatsCommand} from '#core/command.ts'
import {examples, lossFlags} from '#core/flags/flags.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {BUCKET_FIELDS} from '#core/jetstream/bucket/fields.ts'
import {bucketArg, newBucketFlags} from '#core/jetstream/bucket/flags.ts'
import {OBJECT} from '#core/jetstream/bucket/kind.ts'
import {describeAdded} from '#core/jetstream/change/review.ts'
import {addStream} from '#core/jetstream/change/save-stream.ts'
import {toWantedBucket} from '#core/jetstream/change/wanted.ts'
import {withFieldNames} from '#core/jetstream/config/field-names.ts'
import type {Difference} from '#core/jetstream/config/fields.ts'
import {newObjectConfig} from '#topics/object/config.ts'
import {renderObjectStoreInfo} from '#topics/object/render.ts'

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
    this.changes.logOutcomeLast(describeAdded(`Bucket ${args.bucket}`, added))
    return {bucket: args.bucket, ...info}
  }
}
