import {rmSync} from 'node:fs'
import {resolve} from 'node:path'
import {CliError, describeError, Exit, ExitCode, UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags, force, repeatable} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {LossFlags} from '#core/jetstream/api/destructive/announcement.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {isFolder} from '#core/os/file-types.ts'
import {refuseStdout} from '#core/os/files.ts'
import {isAbandoned} from '#core/os/partial-file.ts'
import {bytes, counted, shortList} from '#core/output/human.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {
  type Contents,
  readContents,
  throwIfBrokenMetadata,
  withoutMinimalRequests,
} from '#topics/object/contents.ts'
import {compileExcludes} from '#topics/object/exclude.ts'
import {
  listFiles,
  performActions,
  planDownload,
  planUpload,
  type SyncAction,
  type SyncPlan,
  summarizeSync,
  UnusableNameError,
} from '#topics/object/sync.ts'
import {predictBucketRefusals} from '#topics/object/sync-check.ts'

export default class ObjectSync extends NatsCommand<
  Pick<SyncAction, 'action' | 'name' | 'size'> & {dry_run?: boolean; error?: string}
> {
  readonly impact = 'writes'
  override readonly impactOfFlags = {down: 'reads', delete: 'deletes'} as const
  static override summary = 'Synchronize a folder and an object store'
  static override description =
    `Uploads the files of DIR, or downloads the objects with --down. Objects are named after the paths relative to DIR. Files with the same size and digest are skipped.

Patterns of --exclude are written as in .gitignore: '*.tmp' and node_modules match at any depth, /build and 'docs/**/*.pdf' from DIR on.

Symbolic links are skipped, and an upload keeps their objects. Objects whose names lead out of the folder are not downloaded. If some files fail, the others are still transferred and the exit code is 9.`
  static override examples = examples(
    'site FILES',
    `site FILES --delete --exclude '*.tmp'`,
    'copy FILES --down',
  )
  static override args = {
    dir: Args.string({required: true, description: 'Folder with the files'}),
    bucket: bucketArg,
  }
  static override flags = {
    down: Flags.boolean({summary: 'Download the objects to the folder'}),
    delete: Flags.boolean({summary: 'Delete files or objects that are missing on the other side'}),
    exclude: repeatable('PATTERN', 'Do not transfer or delete files and objects that match'),
    'dry-run': Flags.boolean({
      summary: 'Show what would change; the exit code is 10 if anything would',
    }),
    force: {...force, summary: "With --delete: don't ask"},
  }

  /** One line per object. */
  async run() {
    const {args, flags} = await this.parse(ObjectSync)
    this.changes.continueIfStdoutCloses()
    const {down, 'dry-run': isDry} = flags
    const bucket = args.bucket
    if (down) refuseStdout(args.dir, 'a folder')
    const folder = resolve(args.dir)
    if (!down && !isFolder(folder)) throw new UsageError(`there is no folder ${args.dir}`)
    const isExcluded = compileExcludes(flags.exclude ?? [], args.dir)

    const api = await this.jetstream()
    const {reporter, interrupt: signal} = this
    const contents = await readContents(
      flags.delete ? withoutMinimalRequests(api) : api,
      bucket,
      reporter,
    )
    // If some metadata cannot be read, an upload does not begin. A download gets the other objects,
    // and fails at the end.
    if (!down) throwIfBrokenMetadata(bucket, contents)

    const plan = await this.planSync(api, contents, {folder, isExcluded}, flags)
    const targetNoun = down ? 'file' : 'object'
    const target = down ? folder : `bucket ${bucket}`

    const succeeded: SyncAction[] = []
    const errors: unknown[] = []
    const report = (action: SyncAction, error?: unknown) => {
      if (error === undefined) succeeded.push(action)
      else errors.push(error)
      this.reportAction(action, error, {bucket, isDry})
    }

    if (isDry) {
      await reportDryRun(api, bucket, plan.actions, {down, report})
    } else {
      const question = flags.force ? undefined : composeQuestion(plan, targetNoun, target, flags)
      if (question && canAsk()) this.showDeletions(plan, flags)
      const change = {
        effect: `synchronize ${target}`,
        streams: [toStreamName(OBJECT, bucket)],
        ...question,
      }

      const announcement = await this.changes.confirmLossIfAny(change, flags)
      await performActions(api, {folder, bucket}, plan.actions, {
        announcement,
        signal,
        reporter,
        onDone: report,
        onDoneByAnother: () => plan.unchanged++,
      })

      const deleted = succeeded.filter(isDeletion).length
      if (deleted > 0) {
        this.changes.logDeletionToStderr(`Deleted ${counted(deleted, targetNoun)} in ${target}`)
      }
    }

    const failed = errors.length
    this.log(summarizeSync(succeeded, {failed, unchanged: plan.unchanged, isDry, down}))
    throwIfBrokenMetadata(bucket, contents)
    if (failed > 0) {
      throw new CliError(`${failed} of ${plan.actions.length} failed`, {
        exitCode: ExitCode.Partial,
        cause: errors[0],
      })
    }
    if (isDry && plan.actions.length > 0) throw new Exit(ExitCode.Different)
  }

  /** Compares the folder with the bucket. A real download also removes abandoned partial files. */
  private async planSync(
    api: JetStreamApi,
    contents: Contents,
    {folder, isExcluded}: {folder: string; isExcluded: ReturnType<typeof compileExcludes>},
    flags: {down?: boolean; delete?: boolean; 'dry-run'?: boolean},
  ): Promise<SyncPlan> {
    const {reporter} = this
    // Any file could belong to an object whose metadata cannot be read.
    const deleting = Boolean(flags.delete) && contents.broken.length === 0
    if (flags.delete && !deleting) {
      reporter.inform('Skipping --delete, because some objects cannot be read')
    }

    const onPartialFile = (path: string) => {
      if (flags.down && !flags['dry-run'] && isAbandoned(path)) rmSync(path, {force: true})
    }
    const specialFiles = new Set<string>()
    const onSpecialFile = (name: string) => specialFiles.add(name)
    const files = isFolder(folder)
      ? await listFiles(folder, reporter, {isExcluded, onPartialFile, onSpecialFile})
      : new Map()
    // For `a/b/c`, this tries `a`, `a/b` and `a/b/c`.
    const isAtOrBelowSpecialFile = (name: string) =>
      name.split('/').some((_, i, parts) => specialFiles.has(parts.slice(0, i + 1).join('/')))
    // An upload ignores the objects of symbolic links, so that --delete keeps them.
    const isIgnored = (name: string) =>
      isExcluded(name) || (!flags.down && isAtOrBelowSpecialFile(name))
    // An upload has to know the markers of deleted objects too, because it expects their revisions.
    const objects = new Map(
      [...contents.deleted, ...contents.live]
        .filter(({meta}) => !isIgnored(meta.name))
        .map((stored) => [stored.meta.name, stored]),
    )
    return flags.down
      ? planDownload(api, folder, files, objects, {deleting})
      : planUpload(files, objects, {deleting})
  }

  private reportAction(
    {action, name, size}: SyncAction,
    error: unknown,
    {bucket, isDry}: {bucket: string; isDry?: boolean},
  ): void {
    const problem = error === undefined ? undefined : describeError(error).message
    this.emit({action, name, size, dry_run: isDry || undefined, error: problem})
    if (problem === undefined) {
      this.log(`${isDry ? 'would ' : ''}${action} ${name} (${bytes(size)})`)
      return
    }

    this.inform(`${isDry ? 'Would fail' : 'Failed'}: ${action} ${name}: ${problem}`)
    if (error instanceof UnusableNameError) {
      this.inform(shellLine`To get it: nats object get --output FILE -- ${bucket} ${name}`)
    }
  }

  private showDeletions({actions}: SyncPlan, flags: LossFlags): void {
    const lines = actions
      .filter(isDeletion)
      .map(({name, size}) => `delete ${name} (${bytes(size)})`)
    this.changes.show(shortList(lines).join('\n'), flags)
  }
}

const isDeletion = ({action}: SyncAction) => action === 'delete'

/**
 * The question about the deletions of a plan; undefined if it has none. Without a terminal, an
 * `optional` question is skipped, and a `required` one fails. --delete asks for the deletions, so
 * only deleting everything requires an answer: the other side may be empty by mistake.
 */
function composeQuestion(
  {actions, unchanged}: SyncPlan,
  targetNoun: string,
  target: string,
  flags: {exclude?: string[]},
): {question: string; asks: 'required' | 'optional'} | undefined {
  const deletions = actions.filter(isDeletion).length
  if (deletions === 0) return undefined

  const deletesEverything = unchanged === 0 && deletions === actions.length
  if (!deletesEverything) {
    return {question: `Delete ${counted(deletions, targetNoun)} in ${target}?`, asks: 'optional'}
  }

  const except = flags.exclude ? ' (apart from what is excluded)' : ''
  const question = `Delete everything in ${target}, as the other side is empty${except}?`
  return {question, asks: 'required'}
}

/** Reports each action of a dry run, with the error that it would have. */
async function reportDryRun(
  api: JetStreamApi,
  bucket: string,
  actions: SyncAction[],
  {down, report}: {down?: boolean; report(action: SyncAction, error?: unknown): void},
): Promise<void> {
  const refused = down ? undefined : await predictBucketRefusals(api, bucket, actions)
  for (const action of actions) {
    report(action, 'problem' in action ? action.problem : refused?.get(action))
  }
}
