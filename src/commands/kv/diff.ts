import {Exit, ExitCode} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {checkBucket} from '#core/jetstream/bucket/kind.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {patternsArg} from '#topics/kv/arguments.ts'
import {type DiffCounts, diffBuckets, type KeyDifference} from '#topics/kv/diff.ts'
import {checkPattern} from '#topics/kv/entry.ts'

export default class KvDiff extends NatsCommand<KeyDifference> {
  readonly impact = 'reads'
  static override summary = 'Compare two buckets'
  static override description =
    `Use CONTEXT/BUCKET for a bucket that is reached with a saved context. The connection flags apply to buckets without one.

Prints keys that are missing from one bucket and keys whose values differ. The exit code is 10 if there are any. Keys that are written during the comparison may be listed. It uses about 50 bytes of memory per key.`
  static override examples = examples('CONFIG other/CONFIG', 'CONFIG prod/CONFIG "app.*" --json')
  static override args = {
    first: Args.string({required: true, description: 'BUCKET or CONTEXT/BUCKET'}),
    second: Args.string({required: true, description: 'BUCKET or CONTEXT/BUCKET to compare with'}),
    key: patternsArg,
  }

  /** `revisions` are those in the first and second bucket, `null` if the key is missing. */
  async run() {
    const {args} = await this.parse(KvDiff)
    const {first, second} = args
    const keys = (args.key ?? []).map(checkPattern)
    for (const name of [first, second]) checkBucket(stripContext(name))
    const one = await this.openBucket(first)
    const other = await this.openBucket(second)

    const output = new OutputStream()
    const text = ({key, difference}: KeyDifference) =>
      difference === 'value'
        ? `differs: ${key}`
        : `only in ${difference === 'only_first' ? first : second}: ${key}`
    const counts = await diffBuckets(one, other, {
      keys,
      output,
      reporter: this.reporter,
      report: (difference) =>
        output.writeText(`${this.jsonOutput ? toJson(difference) : text(difference)}\n`),
    })

    this.notice(summary(counts, first, second))
    if (counts.value + counts.only_first + counts.only_second > 0) {
      throw new Exit(ExitCode.Different)
    }
  }

  private async openBucket(name: string): Promise<Bucket> {
    const slash = name.lastIndexOf('/')
    const api =
      slash < 0
        ? await this.jetstream()
        : await this.jetstream(await this.settings(name.slice(0, slash)))
    return Bucket.open(api, stripContext(name))
  }
}

const stripContext = (name: string) => name.slice(name.lastIndexOf('/') + 1)

function summary(
  {equal, value, only_first, only_second}: DiffCounts,
  first: string,
  second: string,
): string {
  const only = `${formatNumber(only_first)} only in ${first}, ${formatNumber(only_second)} only in ${second}`
  return `${counted(equal, 'key')} the same, ${formatNumber(value)} with other values, ${only}`
}
