import {confirmationFlags, examples} from '#core/flags/flags.ts'
import {
  findShared,
  kindName,
  localSubject,
  removeShared,
  sharedArgs,
} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountImportsRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove an import'
  static override aliases = ['auth:account:imports:remove', 'auth:account:imports:delete']
  static override examples = examples('"shop.>" BUYER --force')
  static override args = sharedArgs
  static override flags = {operator: operatorFlag, ...confirmationFlags}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountImportsRm)
    const imported = findShared(account.claims.nats, 'imports', args.subject)
    const {name, type} = imported
    const subject = localSubject(imported)
    const shared = `the import of ${type} "${subject}" from account ${account.name}`
    if (flags['dry-run']) return this.changes.preview(`remove ${shared}`, {name, subject, type})
    await this.changes.confirm(`Remove ${shared}?`, flags)

    await removeShared(account, 'imports', args.subject, this.reporter)

    this.log(`Removing ${kindName(type)} Import for subject "${subject}"`)
    return {name, subject, type}
  }
}
