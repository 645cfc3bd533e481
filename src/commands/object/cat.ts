import type {Integer} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {bucketArg, ignoreDigest} from '#core/jetstream/bucket/flags.ts'
import {findObject} from '#topics/object/find.ts'
import type {ObjectMeta} from '#topics/object/meta.ts'
import {type ChunkSink, readObject, writeOutput} from '#topics/object/read.ts'

export default class ObjectCat extends NatsCommand<ObjectMeta & {revision: Integer}> {
  readonly impact = 'reads'
  static override summary = 'Print objects to stdout'
  static override description =
    `Each object is verified after it is printed. Exit code 9 means that the output is damaged. With --json only the metadata of each verified object is printed.`
  static override examples = examples('FILES report.pdf', 'FILES report.pdf --json')
  static override args = {
    bucket: bucketArg,
    name: Args.string({required: true, multiple: true, description: 'Names of the objects'}),
  }
  static override flags = {'ignore-digest': ignoreDigest}

  /** One line per verified object. The contents are not printed. */
  async run() {
    const {args, flags} = await this.parse(ObjectCat)
    const api = await this.jetstream()
    const {reporter, interrupt: signal} = this

    const read = async (sink: ChunkSink) => {
      for (const name of args.name) {
        const found = await findObject(api, args.bucket, name, {mayBePath: true})
        await readObject(
          api,
          found,
          sink,
          {ignoreDigest: flags['ignore-digest']},
          {signal, reporter},
        )
        this.emit({...found.meta, revision: found.revision})
      }
    }
    await (this.jsonOutput ? read({write: () => {}}) : writeOutput(read))
  }
}
