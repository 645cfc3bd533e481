import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {formatNumber} from '#core/output/human.ts'
import {listAccountStreams} from '#topics/backup/folder.ts'
import {readEachBackup} from '#topics/backup/inspect/account.ts'
import {readBackupContents} from '#topics/backup/inspect/contents.ts'
import {progressFlag, StoredBackup} from '#topics/backup/inspect/stored.ts'

export default class BackupValidate extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Check that a backup is complete and undamaged'
  static override description =
    `Reads the whole archive, without a server, and checks its checksums and the rules that a server applies in a restore. An error names the last good entry.

The backup must be from nats-server 2.15 or later.`
  static override examples = examples('orders-backup')
  static override args = {
    directory: Args.string({
      description: 'Folder with the backup of a stream or an account',
      required: true,
    }),
  }
  static override flags = {progress: progressFlag}

  /** `entries` includes the state and the end mark. Without messages, the sequences are 0. */
  async run() {
    const {args, flags} = await this.parse(BackupValidate)
    // The exit code is the result, also if the reader of stdout exits.
    this.changes.continueIfStdoutCloses()
    const read = (folder: string) => this.validate(folder, flags.progress)
    const streams = listAccountStreams(args.directory)
    if (streams.length === 0) return read(args.directory)
    return readEachBackup(args.directory, streams, read, this.reporter)
  }

  private async validate(folder: string, progress: boolean) {
    const backup = new StoredBackup(folder, {
      progress,
      log: (text) => this.log(text),
      signal: this.interrupt,
    })

    backup.announce('Validating')
    const contents = await readBackupContents(backup, {checkSizes: true})

    const {config, entries, consumers, messages, num_subjects, first_seq, last_seq} = contents
    const counts = `${formatNumber(entries)} entries, ${formatNumber(consumers.length)} consumers, ${formatNumber(messages)} messages, ${formatNumber(num_subjects)} subjects`
    const range =
      messages > 0
        ? `sequences ${formatNumber(first_seq)} to ${formatNumber(last_seq)}`
        : 'no messages'
    this.log(`OK: ${counts}, ${range}`)
    return {stream: config.name, entries, consumers, messages, num_subjects, first_seq, last_seq}
  }
}
