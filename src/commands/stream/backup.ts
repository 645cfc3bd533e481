import {examples} from '#core/flags/flags.ts'
import {BackupStreamCommand} from '#topics/backup/commands/backup-stream.ts'

export default class StreamBackup extends BackupStreamCommand {
  protected readonly naming = 'tar'
  static override summary = 'Back up a stream'
  static override description =
    'The same as `nats backup stream`, except that the archive is always named stream.tar.s2. An existing backup in the folder is replaced only once the new one is complete.'
  static override aliases = ['stream:snapshot']
  static override examples = examples(
    'ORDERS orders-backup',
    'ORDERS orders-backup --check --no-consumers',
  )
  static override args = BackupStreamCommand.args
}
