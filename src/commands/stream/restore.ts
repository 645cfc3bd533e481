import {NatsCommand} from '../../lib/command.ts'
import {
  Args,
  count,
  emptyIsNone,
  examples,
  Flags,
  filterFlag,
  ignoredAll,
  lossFlags,
  repeatable,
  text,
} from '../../lib/flags/flags.ts'
import {readConfigFile} from '../../lib/jetstream/config/change.ts'
import {STREAM_FIELDS} from '../../lib/jetstream/config/stream-fields.ts'
import {forecastNewStream} from '../../lib/jetstream/loss/forecast.ts'
import type {Text} from '../../lib/output/sanitize.ts'
import {readDescription} from '../../lib/stream/backup/folder.ts'
import {checkAbsent, override, restoreWithProgress} from '../../lib/stream/backup/restore.ts'

export default class StreamRestore extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Restore a stream from a backup'
  static override description =
    `The stream gets the name that it has in the backup; it must not exist yet. Messages keep their sequences and times.

A restore that cannot be completed (a damaged archive, a lost connection, an interrupt) leaves nothing: what was restored is removed. When that is not possible, the exit code is 9.`
  static override examples = examples(
    'orders-backup',
    'orders-backup --cluster east --tag ssd --replicas 3',
  )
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
    config: text('FILE', 'Use the configuration in this JSON file, not that of the backup'),
    cluster: filterFlag('CLUSTER', 'Place the stream in this cluster'),
    tag: repeatable('TAG', 'Place the stream on servers with this tag', emptyIsNone),
    replicas: count({summary: 'Number of replicas of the stream'}),
    ...lossFlags,
  }

  async run() {
    const {args, flags} = await this.parse(StreamRestore)
    this.finishChanges()
    const {cluster, tag: tags, replicas} = flags
    const folder = args.file
    const file =
      flags.config === undefined ? undefined : readConfigFile(flags.config, STREAM_FIELDS).config
    const backup = override(readDescription(folder), {file, cluster, tags, replicas})
    const {name} = backup.config
    const api = await this.jetstream()
    await checkAbsent(api, name)

    const forecasts = [await forecastNewStream(api, backup.config)]
    const announcement = await this.announceLoss(
      {effect: `restore Stream ${name}`, forecasts},
      flags,
    )

    const {notice, warn, interrupt: signal} = this
    const log = (text: Text) => this.log(text)
    return restoreWithProgress(api, folder, backup, {
      log,
      notice,
      warn,
      signal,
      progress: flags.progress,
      announcement,
    })
  }
}
