import {NatsCommand} from '#core/command.ts'
import {examples, sequenceArg} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {encodeFlags} from '#core/message/encoding.ts'
import {possibleKeyArg, RENEWAL_NOTE, ttlFlag, valueArg} from '#topics/kv/arguments.ts'
import {checkWritableKey, isLiteral, readValue} from '#topics/kv/input.ts'
import {putWithTtl} from '#topics/kv/ttl.ts'
import {encodeValue} from '#topics/kv/write.ts'

export default class KvUpdate extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Update a key if its revision matches'
  static override description =
    `If the key has another revision, the exit code is 8 and the error shows the current one. Use revision 0 for a key that was never set.

${RENEWAL_NOTE}`
  static override examples = examples('CONFIG app.theme light 2')
  static override args = {
    bucket: bucketArg,
    key: possibleKeyArg,
    value: {
      ...valueArg,
      required: true,
      description: "Value; read from stdin for -. For an empty one, write '' < /dev/null",
    },
    revision: sequenceArg({required: true, description: 'Expected revision, as shown by `kv get`'}),
  }

  static override flags = {ttl: ttlFlag('Let the key expire'), ...encodeFlags}

  /** Also printed with exit code 8: `revision` is then the existing one. */
  async run() {
    const {args, flags} = await this.parse(KvUpdate)
    const {key} = args
    const encoder = await this.codecs.encoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)
    await checkWritableKey(bucket, key)

    const given = await readValue(bucket, args, this.reporter)
    const {value, headers} = encodeValue(bucket, key, given, encoder)
    const options = {expected: args.revision, ttl: flags.ttl, headers}
    const revision = await putWithTtl(bucket, key, value, options, this.reporter)

    if (isLiteral(args.value)) this.log(given.toString())
    return {bucket: bucket.name, key, revision}
  }
}
