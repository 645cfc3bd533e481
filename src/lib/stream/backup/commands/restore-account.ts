import {join} from 'node:path'
import {mapConcurrently} from '../../../base/concurrent.ts'
import {NotFoundError} from '../../../base/errors.ts'
import {NatsCommand} from '../../../command.ts'
import {Args, filterFlag, lossFlags} from '../../../flags/flags.ts'
import type {JetStreamApi} from '../../../jetstream/api.ts'
import {forecastNewStream} from '../../../jetstream/loss/forecast.ts'
import {type StreamConfig, streamNames} from '../../../jetstream/streams.ts'
import {counted} from '../../../output/human.ts'
import type {Text} from '../../../output/sanitize.ts'
import {tagsFlag} from '../../../system/flags.ts'
import {asError, type BackupFailure, type BackupProblem, eachStream, listFailures} from '../each.ts'
import {backupFolders, readDescription} from '../folder.ts'
import {overrideConfig} from '../override.ts'
import {alreadyExists, prepareRestore} from '../prepare.ts'
import {restoreWithProgress} from '../restore.ts'

/** Number of streams whose origins are examined at the same time. */
const CONCURRENCY = 4

/** `backup restore account` and `account restore`. */
export abstract class RestoreAccountCommand extends NatsCommand {
  readonly impact = 'writes'
  static override args = {
    directory: Args.string({description: 'Folder created by `backup account`', required: true}),
  }
  static override flags = {
    cluster: filterFlag('CLUSTER', 'Place the streams in this cluster'),
    tag: tagsFlag('Place the streams on servers with this tag (repeatable)'),
    ...lossFlags,
  }

  async run() {
    const {args, flags} = await this.parse(RestoreAccountCommand)
    this.finishChanges()
    const {cluster, tag: tags} = flags
    const folders = backupFolders(args.directory)
    if (folders.length === 0) throw new NotFoundError(`no backup in ${args.directory}`)

    const api = await this.jetstream()
    this.log(`Restoring backup of all ${folders.length} streams in directory "${args.directory}"\n`)
    const configs = folders.flatMap((folder) => readConfig(join(args.directory, folder)) ?? [])
    await checkNoneExists(api, configs)

    const forecasts = await mapConcurrently(configs, CONCURRENCY, (config) =>
      forecastNewStream(api, config),
    )
    const effect = `restore ${counted(folders.length, 'stream')}`
    const announcement = await this.announceLoss({effect, forecasts}, flags)

    const {notice, warn, interrupt: signal} = this
    const log = (text: Text) => this.log(text)
    const restore = async (folder: string) => {
      const path = join(args.directory, folder)
      const saved = readDescription(path)
      const backup = {...saved, config: overrideConfig(saved.config, {cluster, tags})}
      const plan = await prepareRestore(
        api,
        {folder: path, backup, savedName: saved.config.name},
        {warn, signal},
      )
      return restoreWithProgress(api, plan, {log, notice, warn, signal, announcement})
    }

    const report = ({stream, reason}: BackupFailure) =>
      log(`Restore of ${stream} failed: ${reason}\n`)
    const {done, failed} = await eachStream(api, folders, restore, report, signal)

    const result = {directory: args.directory, streams: done, failed: failed as BackupProblem[]}
    if (failed.length === 0) return result

    this.log(`\n${listFailures('Restore Failures', failed)}`)
    throw asError('the restore', done.length, failed, result)
  }
}

async function checkNoneExists(api: JetStreamApi, configs: StreamConfig[]): Promise<void> {
  const existing = new Set(await streamNames(api))
  const taken = configs.find(({name}) => existing.has(name))
  if (taken) throw alreadyExists(taken.name)
}

/** The stream in a backup; an invalid backup is reported when it is restored. */
function readConfig(folder: string): StreamConfig | undefined {
  try {
    return readDescription(folder).config
  } catch {
    return undefined
  }
}
