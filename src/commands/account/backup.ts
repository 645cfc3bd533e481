import {examples} from '#core/flags/flags.ts'
import {BackupAccountCommand} from '#topics/backup/commands/backup-account.ts'

export default class AccountBackup extends BackupAccountCommand {
  protected readonly naming = 'tar'
  static override summary = 'Back up all streams of an account'
  static override description =
    'The same as `nats backup account`, except that the archives are always named stream.tar.s2. If a stream cannot be backed up, the command continues with the others and exits with code 9.'
  static override aliases = ['account:snapshot']
  static override examples = examples(
    'account-backup --force',
    'account-backup --force --json > report.json',
  )
  static override args = BackupAccountCommand.args
}
