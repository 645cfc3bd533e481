import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {encodeFlags} from '#core/message/encoding.ts'
import {possibleKeyArg, RENEWAL_NOTE, ttlFlag, valueArg} from '#topics/kv/arguments.ts'
import {checkWritableKey, isLiteral, readValue} from '#topics/kv/input.ts'
import {putWithTtl} from '#topics/kv/ttl.ts'
import {encodeValue} from '#topics/kv/write.ts'

export default class KvPut extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Set a value'
  static override description = RENEWAL_NOTE
  static override examples = examples('CONFIG app.theme dark', 'CONFIG app.order < order.json')
  static override args = {bucket: bucketArg, key: possibleKeyArg, value: valueArg}
  static override flags = {ttl: ttlFlag('Let the key expire'), ...encodeFlags}

  async run() {
    const {args, flags} = await this.parse(KvPut)
    const {key} = args
    const encoder = await this.codecs.encoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)
    await checkWritableKey(bucket, key)

    const given = await readValue(bucket, args, this.reporter)
    const {value, headers} = encodeValue(bucket, key, given, encoder)
    const options = {ttl: flags.ttl, headers}
    const revision = await putWithTtl(bucket, key, value, options, this.reporter)

    if (isLiteral(args.value)) this.log(given.toString())
    return {bucket: bucket.name, key, revision}
  }
}
