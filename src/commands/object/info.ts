import {NotFoundError} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {NoLeaderError} from '#core/jetstream/api/api-error.ts'
import {infoFromAnyReplica, isFromLeader} from '#core/jetstream/api/streams.ts'
import {chosenBucketArg} from '#core/jetstream/bucket/flags.ts'
import {OBJECT, pickBucket, readBucket} from '#core/jetstream/bucket/kind.ts'
import {streamWarnings} from '#core/jetstream/health/stream.ts'
import {findOrphanedChunks, throwIfBrokenMetadata} from '#topics/object/contents.ts'
import {findMeta} from '#topics/object/find.ts'
import {renderObject, renderObjectStoreInfo} from '#topics/object/render.ts'

export default class ObjectInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show an object or an object store'
  static override aliases = ['object:show', 'object:i']
  static override examples = examples('FILES', 'FILES report.pdf')
  static override args = {
    bucket: chosenBucketArg,
    file: Args.string({description: 'Name of the object'}),
  }

  /** `orphans` are chunks that belong to no object. They are present if the user may read them. */
  async run() {
    const {args} = await this.parse(ObjectInfo)
    const api = await this.jetstream()
    const bucket = await pickBucket(api, OBJECT, args.bucket)

    if (args.file !== undefined) {
      const stored = await findMeta(api, bucket, args.file, {mayBePath: true})
      if (stored.meta.deleted) {
        throw new NotFoundError(`object not found: ${bucket} > ${args.file} is deleted`)
      }
      this.log(renderObject(stored))
      return {...stored.meta, revision: stored.revision, time: stored.time}
    }

    // An ordinary election ends within the timeout.
    const info = await poll(() => readBucket(api, OBJECT, bucket, infoFromAnyReplica), {
      timeout: api.timeout,
      interval: 100,
      until: isFromLeader,
    })
    // `findOrphanedChunks` also returns all objects. With --minimal-requests, the requests of
    // `asOptional` are not sent, and throw as if they were refused.
    const reading = findOrphanedChunks(api.asOptional, bucket, this.reporter)
    const {contents, orphans} = await reading.catch((error) => {
      // Without a leader or the permission, the configuration is still shown, with the reason.
      if (!(error instanceof NoLeaderError) && !api.isDeniedOrNotImported(error)) throw error
      this.inform(`Cannot count the objects: ${error.message}`)
      return {contents: undefined, orphans: undefined}
    })

    const counts = contents && {
      objects: contents.live.length,
      deleted: contents.deleted.length,
      orphans,
    }

    const result = {bucket, ...counts, ...info}

    this.log(renderObjectStoreInfo(info, counts))
    for (const warning of streamWarnings(info)) this.reporter.warnUnlessJson(warning)
    if (orphans?.length) {
      this.notice(
        'Chunks without an object belong to running or interrupted uploads: `nats lint --check orphans` finds the interrupted ones',
      )
    }

    // Objects with broken metadata are missing in the counts, so the command still fails.
    if (contents) throwIfBrokenMetadata(bucket, contents, result)
    return result
  }
}
