import {examples} from '#core/flags/flags.ts'
import {BackupAccountCommand} from '#topics/backup/commands/backup-account.ts'

export default class BackupAccount extends BackupAccountCommand {
  protected readonly naming = 'by-format'
  static override summary = 'Back up all streams of an account'
  static override description =
    'If a stream cannot be backed up, the command continues with the others, lists the failures at the end, and exits with code 9. Older servers cannot back up streams in memory storage: these are warnings, or failures with --critical-warnings.'
  static override examples = examples(
    'account-backup --force',
    'account-backup --force --json > report.json',
  )
  static override args = BackupAccountCommand.args
}
