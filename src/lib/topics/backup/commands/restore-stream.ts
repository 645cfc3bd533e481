import {join} from 'node:path'
import {
  Args,
  emptyMeansNotGiven,
  Flags,
  ignoredAll,
  repeatable,
  textFlag,
  textOrNoneFlag,
} from '#core/flags/flags.ts'
import {readConfigFile} from '#core/jetstream/change/config-file.ts'
import {DryRun} from '#core/jetstream/change/refusals/dry-run.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import type {Text} from '#core/output/sanitize.ts'
import {checkQuorum, RestoredStream, waitForCluster} from '../confirm.ts'
import {readDescription, readDescriptions} from '../folder.ts'
import {overrideConfig} from '../override.ts'
import {findExisting, ReplacedError} from '../plan/existing.ts'
import {checkRestore, planRestore, readAccount} from '../plan/plan.ts'
import {restoreWithProgress} from '../restore.ts'
import {RestoreCommand, restoreFlags} from './restore.ts'

/** `backup restore stream` and `stream restore`. */
export abstract class RestoreStreamCommand extends RestoreCommand {
  static override args = {
    file: Args.string({description: 'Folder with the backup', required: true}),
  }
  static override flags = {
    all: ignoredAll,
    progress: Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Show the size and rate at the end, and progress on a terminal',
    }),
    name: textFlag('NAME', 'Restore under this name (needs a backup from nats-server 2.15)'),
    subjects: repeatable('SUBJECTS', 'Subjects of the restored stream, separated by commas'),
    config: textFlag('FILE', 'Use the configuration in this JSON file instead of the saved one'),
    cluster: textOrNoneFlag('CLUSTER', 'Place the stream in this cluster'),
    tag: repeatable('TAG', 'Place the stream on servers with this tag', emptyMeansNotGiven),
    ...restoreFlags,
  }

  async run() {
    const {args, flags} = await this.parse(RestoreStreamCommand)
    this.changes.continueIfStdoutCloses()
    const {name, subjects, cluster, tag: tags, replicas, progress} = flags
    const folder = args.file
    const configFromFile =
      flags.config === undefined
        ? undefined
        : readConfigFile(flags.config, STREAM_FIELDS, this.reporter).config
    const saved = readDescription(folder)
    const config = overrideConfig(saved.config, {
      file: configFromFile,
      name,
      subjects,
      cluster,
      tags,
      replicas,
    })
    const backup = {...saved, config}

    const api = await this.jetstream()
    const existing = await findExisting(api, backup)
    if (existing) throw existing.error

    const account = await readAccount(api)
    const plan = await planRestore(
      api,
      {folder, backup, savedName: saved.config.name},
      {withConsumers: flags.consumers, progress, ...account},
    )
    if (flags['dry-run']) await checkRestore(await DryRun.begin(api), plan)

    // The backups beside this one are likely to be restored next.
    const beside = Number(config.num_replicas) > 1 ? readDescriptions(join(folder, '..')) : []
    const others = {saved: beside, existing: account.streams}
    const finalWarning = await this.reviewCopies([plan], others, flags, () => ['stream', folder])
    const announcement = await this.announcePlans(`restore Stream ${config.name}`, [plan], flags)

    const {reporter, interrupt: signal} = this
    const log = (text: Text) => this.log(text)
    return this.withWarningsLast(async () => {
      const output = {log, reporter, signal, progress, announcement}
      const info = await restoreWithProgress(api, plan, output)
      if (finalWarning) reporter.warn(finalWarning)
      const restored = [new RestoredStream(plan, info)]
      const [replaced] = await waitForCluster(api, restored, {signal, reporter}, info)
      if (replaced) throw new ReplacedError(replaced)
      checkQuorum(restored, info)
      this.changes.logOutcomeLast(`Stream ${config.name} was restored`)
      return info
    })
  }
}
