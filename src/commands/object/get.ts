import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, force, textFlag} from '#core/flags/flags.ts'
import {bucketArg, ignoreDigest, progress} from '#core/jetstream/bucket/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {removeAbandoned} from '#core/os/partial-file.ts'
import {bytes, duration} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import {findObject} from '#topics/object/find.ts'
import {findTarget, getFile} from '#topics/object/get.ts'
import {readObject, writeOutput} from '#topics/object/read.ts'

export default class ObjectGet extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Download an object'
  static override description =
    `An existing file is replaced only when the object is complete and verified. The file gets the modification time of the uploaded file, if it is known.

With --continue an interrupted download is kept in FILE.*.part and resumed the next time, unless the object was replaced.`
  static override examples = examples(
    'FILES report.pdf --output copy.pdf -f',
    'FILES report.pdf -O - | head -1',
  )
  static override args = {
    bucket: bucketArg,
    file: Args.string({required: true, description: 'Name of the object'}),
  }
  static override flags = {
    output: textFlag(
      'FILE',
      'Output file; - for stdout (default: the last part of the object name)',
      {
        char: 'O',
      },
    ),
    continue: Flags.boolean({
      summary:
        'Resume an interrupted download, and keep the partial file if this one is interrupted',
    }),
    'ignore-digest': ignoreDigest,
    progress,
    force: {...force, summary: 'Replace an existing file without asking'},
  }
  static override argumentAdvice = {invalid: 'name the file to write with --output'}

  /** `elapsed` is in nanoseconds. */
  async run() {
    const {args, flags} = await this.parse(ObjectGet)
    const {output, continue: resume} = flags
    const bucket = args.bucket
    if (output === '-' && resume) {
      throw new UsageError('--continue cannot be used with --output -')
    }
    if (output === '-' && flags.json) {
      throw new UsageError('--json and --output - would both write to stdout')
    }

    const target = isStdout(output) ? undefined : findTarget(args.file, output)
    const api = await this.jetstream()
    const found = await findObject(api, bucket, args.file, {mayBePath: true})
    const options = {ignoreDigest: flags['ignore-digest'], resume}
    const {reporter, interrupt: signal} = this
    if (!target) {
      const started = performance.now()
      await writeOutput((sink) => readObject(api, found, sink, options, {signal, reporter}))
      const elapsed = Math.round((performance.now() - started) * 1e6)
      return {...found.meta, revision: found.revision, file: output!, elapsed}
    }

    if (target.stats?.isFile()) {
      await this.changes.confirm(`Replace existing target file ${target.path}?`, flags)
    }

    removeAbandoned(target.path)
    const started = performance.now()
    const bar = flags.progress ? new Progress(found.meta.size, 'bytes') : undefined
    const hooks = {signal, reporter, progress: (size: number) => bar?.update(size)}
    const {meta, revision} = await getFile(api, found, target, options, hooks).finally(() =>
      bar?.finish(),
    )

    const elapsed = performance.now() - started
    this.log(`Wrote: ${bytes(meta.size)} to ${target.path} in ${duration(elapsed)}`)
    return {...meta, revision, file: target.path, elapsed: Math.round(elapsed * 1e6)}
  }
}
