import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {PRINT_CONTRADICTIONS, printEntryFlags} from '#core/codecs/flags.ts'
import type {Printing} from '#core/codecs/printing.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, sequenceFlag} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {hasWildcard} from '#core/message/subject.ts'
import {patternArg} from '#topics/kv/arguments.ts'
import {type EntryRecord, renderEntry, toRecord} from '#topics/kv/entry.ts'
import {decodeEntry, formatEntry} from '#topics/kv/print.ts'
import {readShownValue} from '#topics/kv/read.ts'

export default class KvGet extends NatsCommand<EntryRecord> {
  readonly impact = 'reads'
  static override summary = 'Get a value'
  static override description =
    `Values that are not UTF-8 are shown in base64; --raw prints the exact bytes.

For a key with wildcards the newest value of each matching key is shown; with --json, one per line.`
  static override examples = examples(
    'CONFIG app.theme',
    'CONFIG app.theme --revision 1 --raw',
    'CONFIG "app.*" --json',
  )
  static override args = {bucket: bucketArg, key: patternArg}
  static override commonFlags = ['raw', 'revision', 'decode', 'json']
  static override flags = {
    revision: sequenceFlag({helpValue: 'REVISION', summary: 'Revision to get; 0 for the newest'}),
    raw: Flags.boolean({summary: 'Print only the value'}),
    ...printEntryFlags,
  }
  static override contradictions = [PRINT_CONTRADICTIONS]

  async run() {
    const {args, flags} = await this.parse(KvGet)
    const {bucket, key} = args
    const {revision, raw} = flags
    const printing = await this.codecs.printing(flags, 'entry')
    if (hasWildcard(key)) return this.getMany(bucket, key, flags, printing)

    const {entry: found, doubt} = await readShownValue(
      await this.jetstream(),
      bucket,
      key,
      revision,
    )

    const {format, decoder} = printing
    const entry = decodeEntry(found, decoder)
    if (format) this.log(formatEntry(format, entry))
    else if (raw) this.log(entry.value)
    else this.log(() => renderEntry(entry))

    decoder?.finish(toRecord(entry))
    if (doubt) {
      throw new CliError(doubt, {
        exitCode: ExitCode.Partial,
        result: toRecord(entry),
      })
    }
    return toRecord(entry)
  }

  private async getMany(
    name: string,
    pattern: string,
    {revision, raw}: {revision?: unknown; raw?: boolean},
    printing: Printing,
  ) {
    if (raw || revision !== undefined) {
      throw new UsageError(
        `--${raw ? 'raw' : 'revision'} needs a single key, but ${pattern} has wildcards`,
        raw
          ? 'use --json to get the exact values of several keys'
          : 'use `nats kv history` to see the revisions of several keys',
      )
    }

    const {writeValues} = await import('#topics/kv/list.ts')
    const bucket = await Bucket.open(await this.jetstream(), name)
    await writeValues(bucket, pattern, printing, this.reporter)
  }
}
