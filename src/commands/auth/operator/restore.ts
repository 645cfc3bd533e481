import {NatsCommand} from '#core/command.ts'
import {Args, examples, textFlag} from '#core/flags/flags.ts'
import {MAX_BACKUP_SIZE, readBackup} from '#topics/auth/change/backup.ts'
import {addOperator} from '#topics/auth/change/change.ts'
import {readInput, readKey, shownFile} from '#topics/auth/files.ts'
import {renderOperator, storedOperator} from '#topics/auth/show/render.ts'

export default class AuthOperatorRestore extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Restore an operator from a backup'
  static override description =
    'The exit code is 8 if the operator exists. The name comes from the JWT in the backup.'
  static override examples = examples('GONE gone.backup')
  static override args = {
    name: Args.string({required: true, description: 'Operator to restore'}),
    input: Args.string({
      required: true,
      description: 'File written by `nats auth operator backup`',
    }),
  }
  static override flags = {key: textFlag('FILE', 'Curve key to decrypt the backup with')}

  async run() {
    const {args, flags} = await this.parse(AuthOperatorRestore)
    const key = flags.key === undefined ? undefined : await readKey(flags.key)
    const backup = readBackup(
      await readInput(args.input, this.interrupt, MAX_BACKUP_SIZE),
      shownFile(args.input),
      key,
    )

    const operator = await addOperator(backup, this.reporter)

    if (args.name !== operator.name) {
      this.notice(
        `the backup contains operator "${operator.name}", which is restored under that name`,
      )
    }
    this.log(renderOperator(operator))
    this.changes.logOutcomeLast(`Operator ${operator.name} was restored`)
    return storedOperator(operator)
  }
}
