import {NatsCommand} from '#core/command.ts'
import {examples, force} from '#core/flags/flags.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {bucketInfo, OBJECT} from '#core/jetstream/bucket/kind.ts'
import {updateStream} from '#core/jetstream/change/send.ts'
import {renderObjectStoreInfo} from '#topics/object/render.ts'

export default class ObjectSeal extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Make an object store read-only'
  static override description =
    'Sealing cannot be undone. The server removes the TTL of the bucket.'
  static override examples = examples('FILES --force')
  static override args = {bucket: bucketArg}
  static override flags = {force}

  async run() {
    const {args, flags} = await this.parse(ObjectSeal)
    const {bucket} = args
    const api = await this.jetstream()
    const before = await bucketInfo(api, OBJECT, bucket)
    const question = `Really seal Bucket ${bucket}, sealed buckets can not be unsealed or modified`
    const streams = [before.config.name]
    const announcement = await this.changes.confirmLoss(
      {effect: `seal Bucket ${bucket}`, question, streams},
      flags,
    )

    const {config} = before
    if (!config.sealed) {
      await updateStream(api, config, {config: {...config, sealed: true}}, announcement)
    }
    const info: StreamInfo = config.sealed ? before : await bucketInfo(api, OBJECT, bucket)

    this.changes.logOutcomeLast(`${bucket} has been sealed`, (line) => this.log(line))
    this.log(renderObjectStoreInfo(info))
    return {bucket, ...info}
  }
}
