import {examples} from '#core/flags/flags.ts'
import {BackupStreamCommand} from '#topics/backup/commands/backup-stream.ts'

export default class BackupStream extends BackupStreamCommand {
  protected readonly naming = 'by-format'
  static override summary = 'Back up a stream'
  static override description =
    `Backs up the configuration, messages and consumers into two files: backup.json and stream.arc.s2, or stream.tar.s2 for servers before 2.15. An existing backup in the folder is replaced only once the new one is complete. To back up all streams, use \`backup account\`.

The backup is restarted up to twice if no data arrives within --timeout, the connection is lost or the stream leader changes. Older servers cannot back up streams with memory storage.`
  static override examples = examples(
    'ORDERS orders-backup',
    'ORDERS orders-backup --check --no-consumers',
  )
  static override args = BackupStreamCommand.args
}
