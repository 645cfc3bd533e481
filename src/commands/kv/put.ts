import {NatsCommand} from '../../lib/core/command.ts'
import {examples} from '../../lib/core/flags/flags.ts'
import {bucketArg} from '../../lib/core/jetstream/bucket/flags.ts'
import {Bucket} from '../../lib/core/jetstream/bucket/keys.ts'
import {encodeFlags} from '../../lib/core/message/encoding.ts'
import {newKeyArg, TTL_NOTE, valueArg} from '../../lib/topics/kv/entry.ts'
import {encodeValue, putValue, readValue} from '../../lib/topics/kv/write.ts'

export default class KvPut extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Set a value'
  static override description = TTL_NOTE
  static override examples = examples('CONFIG app.theme dark', 'CONFIG app.order < order.json')
  static override args = {bucket: bucketArg, key: newKeyArg, value: valueArg}
  static override flags = encodeFlags

  async run() {
    const {args, flags} = await this.parse(KvPut)
    const {key} = args
    const encoder = await this.codecs.encoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)

    const given = await readValue(bucket, args.value, this.notice)
    const {value, headers} = encodeValue(bucket, key, given, encoder)
    const revision = await putValue(bucket, key, value, {headers})

    if (args.value) this.log(args.value)
    return {bucket: bucket.name, key, revision}
  }
}
