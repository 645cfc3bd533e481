import {NatsCommand} from '#core/command.ts'
import {examples, Flags, textFlag} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {counted} from '#core/output/human.ts'
import {patternsArg} from '#topics/kv/arguments.ts'
import {checkPattern, type EntryRecord} from '#topics/kv/entry.ts'
import {exportBucket} from '#topics/kv/export.ts'

export default class KvExport extends NatsCommand<EntryRecord> {
  readonly impact = 'reads'
  static override summary = 'Export keys and values as JSON lines'
  static override description =
    'Each line has a key with its newest value, revision and time. `kv import` reads this format. The export is complete even if a server restarts.'
  static override examples = examples(
    'CONFIG > config.ndjson',
    'CONFIG "app.*" --history --output config.ndjson',
    'CONFIG | nats --context other kv import CONFIG --dry-run',
  )
  static override args = {bucket: bucketArg, key: patternsArg}
  static override flags = {
    history: Flags.boolean({summary: 'Export all stored revisions, including deleted keys'}),
    output: textFlag('FILE', 'Output file, created when the export is complete; - for stdout'),
  }

  async run() {
    const {args, flags} = await this.parse(KvExport)
    const {bucket: name, key: keys = []} = args
    const {history, output} = flags
    const file = output === '-' ? undefined : output
    const {reporter, interrupt} = this
    for (const key of keys) checkPattern(key)
    const bucket = await Bucket.open(await this.jetstream(), name)
    const count = await exportBucket(bucket, {keys, history, file, reporter, interrupt})
    this.notice(
      `Exported ${counted(count, history ? 'revision' : 'key')} of ${name}${file ? ` to ${file}` : ''}`,
    )
  }
}
