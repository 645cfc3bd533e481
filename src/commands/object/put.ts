import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {toObject} from '#core/base/objects.ts'
import {NatsCommand} from '#core/command.ts'
import {
  Args,
  bytesFlag,
  force,
  header,
  metadataMap,
  repeatable,
  textFlag,
  textOrNoneFlag,
} from '#core/flags/flags.ts'
import type {LossPlan} from '#core/jetstream/api/destructive/announcement.ts'
import {bucketArg, progress} from '#core/jetstream/bucket/flags.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {parseHeaders} from '#core/message/headers.ts'
import {valuesByName} from '#core/message/record.ts'
import {isStdinPipe, openStdin, readsStdin} from '#core/message/stdin.ts'
import {bytes as formatBytes} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {checkObjectName, findStored, nameOfFile} from '#topics/object/meta.ts'
import {putObject, resolveChunkSize} from '#topics/object/put.ts'
import {renderObject} from '#topics/object/render.ts'
import {openUploadSource, pipeSource} from '#topics/object/source.ts'

export default class ObjectPut extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Upload a file'
  static override description =
    `The object is named after the path as typed. Without FILE, or with -, stdin is stored.

An existing object is replaced atomically, but not by an empty pipe. If two uploads use one name at the same time, one of them fails with exit code 8. A failed or interrupted upload removes its chunks, or says how to.`
  static override examples = [
    'nats object put FILES report.pdf -f',
    'tar -c site | nats object put FILES --name site.tar --description "The site" -H "Owner: web"',
  ]
  static override args = {
    bucket: bucketArg,
    file: Args.string({description: 'File to read; stdin if omitted or -'}),
  }
  static override flags = {
    name: textFlag('NAME', 'Name of the object; required for stdin'),
    description: textOrNoneFlag('TEXT', 'Description of the object'),
    header,
    metadata: repeatable('KEY=VALUE', 'Metadata of the object'),
    'chunk-size': bytesFlag({summary: 'Chunk size (default 128k)'}),
    progress,
    force: {...force, summary: 'Replace an existing object without asking'},
  }

  /** Also printed with exit code 8: `revision` is then the existing one. */
  async run() {
    const {args, flags} = await this.parse(ObjectPut)
    const {description} = flags
    const bucket = args.bucket
    const file = readsStdin(args.file, false) ? undefined : args.file
    const givenName = flags.name ?? (file === undefined ? undefined : nameOfFile(file))
    if (givenName === undefined) throw new UsageError('--name is needed to store stdin')

    // With NATS_COMPAT=go, --name is normalized like a path, too.
    const name = checkObjectName(followsGoClient() ? nameOfFile(givenName) : givenName)
    const headers = flags.header && toObject(valuesByName(parseHeaders(flags.header)))
    const metadata = metadataMap(flags.metadata ?? [])

    await using source =
      file === undefined
        ? pipeSource('stdin', openStdin(), {isPipe: isStdinPipe()})
        : await openUploadSource(file)

    const api = await this.jetstream()
    const chunkSize = resolveChunkSize(api, flags['chunk-size'])
    // `before` can also be a delete marker or broken metadata. The upload expects its revision,
    // but only a readable object counts as replaced.
    const before = await findStored(api, bucket, name, {mayBeNew: true})
    const replaced =
      before?.meta && !before.meta.deleted ? {...before, meta: before.meta} : undefined
    if (replaced && !flags.force && canAsk()) {
      this.changes.showOnStdout(`${renderObject(replaced)}\n`)
    }
    // Only a replacement is confirmed, and needs --force without a terminal. A new object needs
    // an announcement too, because a failed upload removes its chunks.
    const plan: LossPlan = {
      effect: `store ${bucket} > ${name}`,
      question: `Replace existing file ${bucket} > ${name}?`,
      streams: [toStreamName(OBJECT, bucket)],
      asks: replaced && 'required',
    }
    const announcement = await this.changes.confirmLossIfAny(plan, flags)

    const bar =
      flags.progress && source.size !== undefined ? new Progress(source.size, 'bytes') : undefined
    const object = {bucket, name, description, headers, metadata, chunkSize, before}
    const {reporter, interrupt: signal} = this
    const hooks = {
      announcement,
      signal,
      reporter,
      progress: (stored: number) => bar?.update(stored),
    }
    const stored = await putObject(api, source, object, hooks).finally(() => bar?.finish())

    if (replaced) {
      this.changes.logDeletionToStderr(
        `Replaced ${bucket} > ${name} (${formatBytes(replaced.meta.size)})`,
      )
    }
    this.log(`\n${renderObject(stored)}`)
    this.changes.logOutcomeLast(`Stored ${bucket} > ${name}`)
    return {...stored.meta, revision: stored.revision}
  }
}
