import {PRINT_CONTRADICTIONS, printEntryFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, sequenceFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {ChangeWriter} from '#core/jetstream/read/output.ts'
import {patternsArg} from '#topics/kv/arguments.ts'
import {checkPattern, type Entry, type EntryRecord, toJsonLine} from '#topics/kv/entry.ts'
import {decodeEntry, formatEntry} from '#topics/kv/print.ts'
import {watchKeys} from '#topics/kv/watch.ts'

export default class KvWatch extends NatsCommand<EntryRecord> {
  readonly impact = 'reads'
  static override summary = 'Watch a bucket for changes'
  static override description =
    'Shows current values first, then every change until interrupted, also across server restarts. Expired keys are shown only if the bucket has a --marker-ttl, with the reason MaxAge.'
  static override examples = examples(
    'CONFIG',
    'CONFIG "app.*" --updates',
    'CONFIG app.theme --history --no-deletes --json',
  )
  static override args = {bucket: bucketArg, key: patternsArg}
  static override commonFlags = ['history', 'updates', 'deletes', 'revision', 'json']
  static override flags = withDefaultsInHelp(
    {
      history: Flags.boolean({
        summary: 'Show all stored revisions first, not only the newest values',
      }),
      deletes: Flags.boolean({allowNo: true, summary: 'Show deleted keys'}),
      updates: Flags.boolean({summary: 'Show only new changes'}),
      revision: sequenceFlag({helpValue: 'REVISION', summary: 'Start at this revision'}),
      ...printEntryFlags,
    },
    {deletes: 'true'},
  )
  static override contradictions = [{updates: ['history', 'revision']}, PRINT_CONTRADICTIONS]

  async run() {
    const {args, flags} = await this.parse(KvWatch)
    const {updates, history, revision, deletes = true} = flags
    const {bucket: name, key: keys = []} = args
    for (const key of keys) checkPattern(key)
    const {reporter, interrupt, jsonOutput} = this
    const {format, decoder} = await this.codecs.printing(flags, 'entry')
    const bucket = await Bucket.open(await this.jetstream(), name)
    const writer = await ChangeWriter.open()

    const show = (found: Entry) => {
      const entry = decodeEntry(found, decoder)
      const {key, operation, marker, created, value} = entry
      const isPut = operation === 'PUT'
      if (!isPut && !deletes) return
      if (format) return writer.output.write(formatEntry(format, entry))
      if (jsonOutput) return writer.output.writeText(toJsonLine(entry))

      const place = `${name} > ${key}${marker ? ` (${marker})` : ''}`
      writer.write(created, operation, place, isPut ? value : undefined)
    }

    const from = updates ? 'updates' : (revision ?? (history ? 'history' : 'newest'))
    await watchKeys(bucket, writer.output, show, {keys, from, reporter, interrupt})
    decoder?.finish()
  }
}
