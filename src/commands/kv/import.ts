import {createReadStream, fstatSync, openSync} from 'node:fs'
import {addAbortSignal} from 'node:stream'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {minus, plus} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, Flags} from '#core/flags/flags.ts'
import {isLoss, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {openStdin} from '#core/message/stdin.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {ImportCheck} from '#topics/kv/check.ts'
import {BucketImport} from '#topics/kv/import.ts'
import {checkEntries, countedEntries} from '#topics/kv/record.ts'

export default class KvImport extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Import keys and values'
  static override description =
    `Reads the format of \`kv export\`; \`key\` and \`value\` are enough. DELETE and PURGE entries delete the key. Keys get new revisions, and their TTL restarts.

If the import stops early, it reports the line to continue from (--from-line).`
  static override examples = [
    'nats kv import CONFIG config.ndjson',
    'echo \'{"key":"app.theme","value":"dark"}\' | nats kv import CONFIG --skip-existing',
    'nats kv export CONFIG | nats --context other kv import CONFIG',
  ]
  static override args = {
    bucket: bucketArg,
    file: Args.string({description: 'File to read; stdin if omitted or -'}),
  }
  static override flags = {
    'skip-existing': Flags.boolean({
      summary: 'Skip keys that have a value, unless this import has stored it',
    }),
    'from-line': countFlag({default: 1, helpValue: 'LINE', summary: 'Start at this line'}),
    'dry-run': Flags.boolean({summary: 'Check every line without storing anything'}),
  }

  /**
   * `next_line` is the first line that was not imported. `--dry-run` prints only the number of
   * entries, and of the `messages` that they replace.
   */
  async run() {
    const {args, flags} = await this.parse(KvImport)
    const name = args.bucket
    const {file = '-'} = args
    const {'from-line': fromLine, 'skip-existing': skipExisting = false} = flags
    const {interrupt, reporter} = this
    const openInput = file === '-' ? openStdin : fileOpener(file)
    const bucket = await Bucket.open(await this.jetstream(), name)

    if (flags['dry-run']) {
      const check = new ImportCheck(bucket)
      const input = openInput(interrupt)
      const entries = await checkEntries(bucket, input, fromLine, reporter, (one) => check.add(one))
      const loss = skipExisting ? NO_LOSS : await check.findLoss()
      this.log(`${countedEntries(entries)} can be stored in ${name}`)
      // Replacing values is what an import is for, so the exit code stays 0.
      if (isLoss(loss)) {
        this.notice(`That replaces at most ${counted(loss.messages, 'earlier revision')}`)
      }
      return {bucket: name, entries, messages: loss.messages || undefined}
    }

    const result = await new BucketImport(bucket, {
      fromLine,
      skipExisting,
      signal: interrupt,
      reporter,
    }).importAll(openInput)

    const skipped =
      result.skipped > 0 ? `, skipped ${formatNumber(result.skipped)} that have a value` : ''
    this.log(`Stored ${countedEntries(result.stored)} in ${name}${skipped}`)
    await this.reportReplaced(bucket, result.stored)
    return result
  }

  /**
   * The input is read only once, so the revisions that it replaces can only be counted afterwards.
   */
  private async reportReplaced(
    {api, stream, leaderInfo: before}: Bucket,
    stored: number,
  ): Promise<void> {
    if (!before || before.state.messages === 0 || before.config.mirror) return
    const {state} = await streamInfo(api, stream)
    const replaced = minus(plus(before.state.messages, stored), state.messages)
    if (replaced > 0) {
      this.changes.logDeletionToStderr(`Replaced ${counted(replaced, 'earlier revision')}`)
    }
  }
}

/**
 * Opens a file, so that a missing one is reported before connecting. The returned function reads
 * it.
 */
function fileOpener(file: string) {
  try {
    const fd = openSync(file, 'r')
    if (fstatSync(fd).isDirectory()) throw new CliError(`${quote(file)} is a folder`)
    return (signal: AbortSignal) =>
      addAbortSignal(signal, createReadStream(file, {fd, highWaterMark: 1 << 18}))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    throw new CliError(`there is no file ${quote(file)}`, {
      exitCode: ExitCode.NotFound,
      cause: error,
    })
  }
}
