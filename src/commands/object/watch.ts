import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {ChangeWriter} from '#core/jetstream/read/output.ts'
import {isReadable, watchObjects} from '#topics/object/contents.ts'
import type {ObjectMeta, StoredMetaOrBroken} from '#topics/object/meta.ts'
import {describeContent} from '#topics/object/render.ts'

export default class ObjectWatch extends NatsCommand<
  ObjectMeta & {revision: Integer; time: string}
> {
  readonly impact = 'reads'
  static override summary = 'Watch an object store for changes'
  static override description =
    'Shows existing objects first, then every change until interrupted, also across server restarts.'
  static override examples = examples('FILES')
  static override args = {bucket: bucketArg}

  async run() {
    const {args} = await this.parse(ObjectWatch)
    const {interrupt, reporter, jsonOutput} = this
    const {bucket} = args
    const api = await this.jetstream()
    const writer = await ChangeWriter.open()

    const show = (stored: StoredMetaOrBroken) => {
      if (!isReadable(stored)) {
        reporter.inform(`The metadata on ${stored.subject} cannot be read`)
        return
      }

      const {meta, revision, time} = stored
      if (jsonOutput) return writer.output.writeText(`${toJson({...meta, revision, time})}\n`)

      const content = meta.deleted ? undefined : Buffer.from(describeContent(meta))
      writer.write(Date.parse(time), content ? 'PUT' : 'DEL', `${bucket} > ${meta.name}`, content)
    }

    await watchObjects(api, bucket, writer.output, show, {reporter, interrupt})
  }
}
