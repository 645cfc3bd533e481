import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {infoFromAnyReplica, readOrigin} from '#core/jetstream/api/streams.ts'
import {chosenBucketArg} from '#core/jetstream/bucket/flags.ts'
import {KV, pickBucket, readBucket} from '#core/jetstream/bucket/kind.ts'
import {streamWarnings} from '#core/jetstream/health/stream.ts'
import {renderKvInfo} from '#topics/kv/config.ts'

export default class KvInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Show a bucket's configuration and state"
  static override aliases = ['kv:view', 'kv:status']
  static override examples = examples('CONFIG')
  static override args = {bucket: chosenBucketArg}

  async run() {
    const {args} = await this.parse(KvInfo)
    const api = await this.jetstream()
    const bucket = await pickBucket(api, KV, args.bucket)

    const info = await readBucket(api, KV, bucket, infoFromAnyReplica)

    this.log(renderKvInfo(info))
    const {origin} = await readOrigin(api, info.config.mirror)
    const warnings = streamWarnings(info, origin)
    for (const warning of warnings) this.reporter.warnUnlessJson(warning)
    return {bucket, ...info}
  }
}
