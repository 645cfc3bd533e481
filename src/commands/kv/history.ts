import {NatsCommand} from '../../lib/command.ts'
import {examples} from '../../lib/flags.ts'
import {bucketArg} from '../../lib/jetstream/bucket/flags.ts'
import {Bucket} from '../../lib/jetstream/bucket/keys.ts'
import {type EntryRecord, patternArg, toRecord} from '../../lib/kv/entry.ts'
import {type HistoryRow, historyRow, renderHistory} from '../../lib/kv/render.ts'
import {readHistory} from '../../lib/kv/scan.ts'

export default class KvHistory extends NatsCommand<EntryRecord> {
  readonly impact = 'reads'
  static override summary = 'Show the history of a key'
  static override examples = examples('CONFIG app.theme', 'CONFIG "app.>" --json')
  static override args = {bucket: bucketArg, key: patternArg}

  async run() {
    const {args} = await this.parse(KvHistory)
    const {key} = args
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)

    const rows: HistoryRow[] = []
    await readHistory(bucket, key, {
      entry: (entry) => {
        if (!this.jsonOutput) rows.push(historyRow(entry))
        this.emit(toRecord(entry))
      },
      warn: this.warn,
    })

    this.log(() => renderHistory(bucket.name, key, rows))
  }
}
