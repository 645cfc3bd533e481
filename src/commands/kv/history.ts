import {decodeFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {patternArg} from '#topics/kv/arguments.ts'
import {type EntryRecord, toRecord} from '#topics/kv/entry.ts'
import {decodeEntry} from '#topics/kv/print.ts'
import {type HistoryRow, historyRow, renderHistory} from '#topics/kv/render.ts'
import {readHistory} from '#topics/kv/scan.ts'

export default class KvHistory extends NatsCommand<EntryRecord> {
  readonly impact = 'reads'
  static override summary = 'Show the history of a key'
  static override examples = examples('CONFIG app.theme', 'CONFIG "app.>" --json')
  static override args = {bucket: bucketArg, key: patternArg}
  static override flags = decodeFlags

  async run() {
    const {args, flags} = await this.parse(KvHistory)
    const {key} = args
    const decoder = await this.codecs.decoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)

    const rows: HistoryRow[] = []
    await readHistory(bucket, key, {
      entry: (entry) => {
        const decoded = decoder && decodeEntry(entry, decoder)
        if (this.jsonOutput) this.emit(toRecord(decoded ?? entry))
        else rows.push(historyRow(entry, decoded))
      },
      reporter: this.reporter,
    })

    this.log(() => renderHistory(bucket.name, key, rows))
    decoder?.finish()
  }
}
