import {NatsCommand} from '../../lib/command.ts'
import {examples} from '../../lib/flags/flags.ts'
import {bucketArg} from '../../lib/jetstream/bucket/flags.ts'
import {Bucket} from '../../lib/jetstream/bucket/keys.ts'
import {newKeyArg, TTL_NOTE, valueArg} from '../../lib/kv/entry.ts'
import {encodeValue, putValue, readValue} from '../../lib/kv/write.ts'
import {encodeFlags} from '../../lib/message/encoding.ts'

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
