import {confirmationFlags, examples} from '#core/flags/flags.ts'
import {findShared, kindName, removeShared, sharedArgs} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove an export'
  static override aliases = ['auth:account:exports:remove', 'auth:account:exports:delete']
  static override examples = examples('"ev.>" SHOP --force')
  static override args = sharedArgs
  static override flags = {operator: operatorFlag, ...confirmationFlags}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountExportsRm)
    const {subject, type, name} = findShared(account.claims.nats, 'exports', args.subject)
    const shared = `the export of ${type} "${subject}" from account ${account.name}`
    if (flags['dry-run']) return this.changes.preview(`remove ${shared}`, {name, subject, type})
    await this.changes.confirm(`Remove ${shared}?`, flags)

    await removeShared(account, 'exports', args.subject, this.reporter)

    this.log(`Removing ${kindName(type)} Export for subject "${subject}"`)
    return {name, subject, type}
  }
}
