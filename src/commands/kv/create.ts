import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {encodeFlags} from '#core/message/encoding.ts'
import {newKeyArg, ttlFlag, valueArg} from '#topics/kv/arguments.ts'
import {isLiteral, readValue} from '#topics/kv/input.ts'
import {createWithTtl} from '#topics/kv/ttl.ts'
import {encodeValue} from '#topics/kv/write.ts'

export default class KvCreate extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create a key, and fail if it exists'
  static override description =
    'A deleted or expired key can be created again. If the key has a value, the exit code is 8 and the error shows its revision. The TTL applies to this value only, not to later values of the key. In a bucket with a history greater than 1, servers since 2.11.2 raise it to at least the marker TTL of the bucket.'
  static override examples = examples(
    'CONFIG app.lock host-1',
    'CONFIG app.session token --ttl 30s',
  )
  static override args = {bucket: bucketArg, key: newKeyArg, value: valueArg}
  static override flags = {ttl: ttlFlag('Let the key expire'), ...encodeFlags}
  static override argumentAdvice = {missing: '`nats kv add BUCKET` creates a bucket'}

  /** Also printed with exit code 8: `revision` is then the existing one. */
  async run() {
    const {args, flags} = await this.parse(KvCreate)
    const {key} = args
    const encoder = await this.codecs.encoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)

    const given = await readValue(bucket, args, this.reporter, {onlyCreates: true})
    const {value, headers} = encodeValue(bucket, key, given, encoder)
    const options = {ttl: flags.ttl, headers}
    const revision = await createWithTtl(bucket, key, value, options, this.reporter)

    if (isLiteral(args.value)) this.log(given.toString())
    return {bucket: bucket.name, key, revision}
  }
}
