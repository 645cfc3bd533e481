import type {GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {listedBucketArg} from '#core/jetstream/bucket/flags.ts'
import {OBJECT} from '#core/jetstream/bucket/kind.ts'
import {listBuckets} from '#core/jetstream/bucket/render.ts'
import {styled} from '#core/output/sanitize.ts'
import {readContents, throwIfBrokenMetadata} from '#topics/object/contents.ts'
import {renderContents} from '#topics/object/render.ts'

export default class ObjectLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List object stores, or the objects in one'
  static override aliases = ['object:list']
  static override examples = examples('', 'FILES --names')
  static override args = {bucket: listedBucketArg}
  static override flags = {names: Flags.boolean({char: 'n', summary: 'Print only names'})}
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  async run() {
    const {args, flags} = await this.parse(ObjectLs)
    return args.bucket === undefined ? this.buckets(flags) : this.objects(args.bucket, flags)
  }

  private async buckets(flags: {names?: boolean}) {
    return listBuckets(await this.jetstream(), OBJECT, flags, (text) => this.log(text))
  }

  private async objects(bucket: string, {names}: {names?: boolean}) {
    const contents = await readContents(await this.jetstream(), bucket, this.reporter)
    const {live} = contents
    const found = live.map(({meta}) => meta.name)
    const result = names ? found : live.map(({meta, revision, time}) => ({...meta, revision, time}))

    if (!names) this.log(live.length > 0 ? styled`${renderContents(live)}\n` : 'No entries found')
    else if (found.length > 0) this.log(found.join('\n'))
    throwIfBrokenMetadata(bucket, contents, result)
    return result
  }
}
