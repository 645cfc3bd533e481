import {examples} from '#core/flags/flags.ts'
import {RestoreAccountCommand} from '#topics/backup/commands/restore-account.ts'

export default class BackupRestoreAccount extends RestoreAccountCommand {
  static override summary = 'Restore all streams of an account from a backup'
  static override description =
    `If one of the streams already exists, nothing is restored. Each archive is validated before it is sent. If a stream cannot be restored, it is removed and the command continues with the others, lists the failures at the end, and exits with code 9.

An interrupt removes the incomplete stream and keeps the restored ones.`
  static override examples = examples('account-backup')
  static override args = RestoreAccountCommand.args
}
