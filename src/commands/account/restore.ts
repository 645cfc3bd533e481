import {join} from 'node:path'
import {mapConcurrently} from '../../lib/base/concurrent.ts'
import {NotFoundError} from '../../lib/base/errors.ts'
import {NatsCommand} from '../../lib/command.ts'
import {Args, examples, filterFlag, lossFlags} from '../../lib/flags/flags.ts'
import type {JetStreamApi} from '../../lib/jetstream/api.ts'
import {forecastNewStream} from '../../lib/jetstream/loss/forecast.ts'
import {type StreamConfig, streamNames} from '../../lib/jetstream/streams.ts'
import {counted} from '../../lib/output/human.ts'
import type {Text} from '../../lib/output/sanitize.ts'
import {
  asError,
  type BackupFailure,
  type BackupProblem,
  eachStream,
  listFailures,
} from '../../lib/stream/backup/each.ts'
import {backupFolders, readDescription} from '../../lib/stream/backup/folder.ts'
import {alreadyExists, override, restoreWithProgress} from '../../lib/stream/backup/restore.ts'
import {tagsFlag} from '../../lib/system/flags.ts'

/** Number of streams whose origins are examined at the same time. */
const CONCURRENCY = 4

export default class AccountRestore extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Restore all streams of an account from a backup'
  static override description =
    `If one of the streams already exists, nothing is restored. If a stream cannot be restored, it is removed and the command continues with the others, lists the failures at the end, and exits with code 9.

An interrupt removes the incomplete stream and keeps the restored ones.`
  static override examples = examples('account-backup')
  static override args = {
    directory: Args.string({description: 'Folder created by `account backup`', required: true}),
  }
  static override flags = {
    cluster: filterFlag('CLUSTER', 'Place the streams in this cluster'),
    tag: tagsFlag('Place the streams on servers with this tag (repeatable)'),
    ...lossFlags,
  }

  async run() {
    const {args, flags} = await this.parse(AccountRestore)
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
      const backup = override(readDescription(path), {cluster, tags})
      return restoreWithProgress(api, path, backup, {log, notice, warn, signal, announcement})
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
