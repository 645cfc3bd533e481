import {examples} from '#core/flags/flags.ts'
import {RestoreAccountCommand} from '#topics/backup/commands/restore-account.ts'

export default class AccountRestore extends RestoreAccountCommand {
  static override summary = 'Restore all streams of an account from a backup'
  static override description =
    'The same as `nats backup restore account`. If one of the streams already exists, nothing is restored. If a stream cannot be restored, the command continues with the others and exits with code 9.'
  static override examples = examples('account-backup')
  static override args = RestoreAccountCommand.args
}
