import {toTextOrBase64} from '#core/base/decode-text.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {decodeFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, force, sequenceArg} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {keyArg, TTL_NOTE} from '#topics/kv/arguments.ts'
import {describesValue, type Entry} from '#topics/kv/entry.ts'
import {decodeEntry} from '#topics/kv/print.ts'
import {getValue, newestEntry} from '#topics/kv/read.ts'
import {type HistoryRow, historyRow, renderHistory} from '#topics/kv/render.ts'
import {readHistory} from '#topics/kv/scan.ts'
import {putValue} from '#topics/kv/write.ts'

export default class KvRevert extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Restore an earlier value'
  static override description =
    `If the key changes in the meantime, nothing is written and the exit code is 8.

${TTL_NOTE} A deleted key gets the TTL of the restored value.`
  static override examples = examples('CONFIG app.theme 1 --force')
  static override args = {
    bucket: bucketArg,
    key: keyArg,
    revision: sequenceArg({
      required: true,
      description: 'Revision to restore, as shown by `kv history`',
    }),
  }
  static override flags = {force: Flags.boolean({...force, allowNo: true}), ...decodeFlags}

  async run() {
    const {args, flags} = await this.parse(KvRevert)
    const {key} = args
    if (args.revision === 0) throw new UsageError('the revision must be at least 1')

    const decoder = await this.codecs.decoder(flags)
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)
    if (bucket.info?.config.max_msgs_per_subject === 1) {
      throw new CliError('cannot revert key in a bucket where history=1', {
        hint: `keep more: ${shellLine`nats kv edit ${bucket.name} --history 5`}`,
      })
    }

    const old = await getValue(bucket, key, args.revision)
    const {value, headers = []} = old
    const newest = await newestEntry(bucket, key)
    // If the TTL of the old value expired, a present value without a TTL would come back.
    const lastValue = newest?.operation === 'PUT' ? newest : old
    const ttl = lastValue.headers?.filter(([name]) => name === 'Nats-TTL') ?? []

    if (!flags.force) {
      const shown = toTextOrBase64(decodeEntry(old, decoder).value)
      this.changes.showOnStdout(`Revision: ${args.revision}\n\n${shown}\n`)
    }

    await this.changes.confirm(`Really revert to revision ${args.revision}`, flags)

    const revision = await putValue(bucket, key, value, {
      expected: newest?.revision ?? 0,
      isOwnCondition: true,
      headers: [...headers.filter(describesValue), ...ttl],
    })

    const rows: HistoryRow[] = []
    if (!this.jsonOutput) {
      // A history ends where the bucket was opened, so the first `Bucket` lacks the new revision.
      const reopened = await Bucket.open(bucket.api, bucket.name)
      const add = (entry: Entry) =>
        rows.push(historyRow(entry, decoder && decodeEntry(entry, decoder)))
      await readHistory(reopened, key, {entry: add, reporter: this.reporter})
    }

    this.log(() => renderHistory(bucket.name, key, rows))
    this.changes.logOutcomeLast(`Reverted ${bucket.name} > ${key} to revision ${args.revision}`)
    return {bucket: bucket.name, key, revision, reverted_to: args.revision}
  }
}
