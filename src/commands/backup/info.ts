import {NatsCommand} from '#core/command.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {listAccountStreams} from '#topics/backup/folder.ts'
import {readEachBackup} from '#topics/backup/inspect/account.ts'
import {readBackupContents} from '#topics/backup/inspect/contents.ts'
import {renderBackupContents, renderSubjects} from '#topics/backup/inspect/render.ts'
import {progressFlag, StoredBackup} from '#topics/backup/inspect/stored.ts'

export default class BackupInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show the configuration and contents of a backup'
  static override description =
    `Reads the whole archive, without a server, and counts its messages, subjects and consumers.

The backup must be from nats-server 2.15 or later.`
  static override examples = examples('orders-backup', 'orders-backup --subjects --json')
  static override args = {
    directory: Args.string({
      description: 'Folder with the backup of a stream or an account',
      required: true,
    }),
  }
  static override flags = {
    subjects: Flags.boolean({summary: 'List the subjects with their numbers of messages'}),
    progress: progressFlag,
  }

  async run() {
    const {args, flags} = await this.parse(BackupInfo)
    const read = (folder: string) => this.show(folder, flags)
    const streams = listAccountStreams(args.directory)
    if (streams.length === 0) return read(args.directory)
    return readEachBackup(args.directory, streams, read, this.reporter)
  }

  private async show(folder: string, flags: {subjects?: boolean; progress: boolean}) {
    const backup = new StoredBackup(folder, {
      progress: flags.progress,
      log: (text) => this.log(text),
      signal: this.interrupt,
    })

    backup.announce('Reading')
    const contents = await readBackupContents(backup, {withSubjects: flags.subjects})

    const {config, subjects} = contents
    this.log(renderBackupContents(folder, contents))
    if (subjects && contents.messages > 0) {
      this.log()
      this.log(() => renderSubjects(config.name, subjects))
    }
    return contents
  }
}
