import {confirmationFlags, examples} from '#core/flags/flags.ts'
import {askSource, listDestinations, sourceArg} from '#topics/auth/account/mappings.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountMappingsRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a subject mapping'
  static override aliases = ['auth:account:mappings:remove', 'auth:account:mappings:delete']
  static override examples = examples('SHOP old.orders')
  static override args = {account: accountArg, source: sourceArg}
  static override flags = {operator: operatorFlag, 'dry-run': confirmationFlags['dry-run']}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountMappingsRm)
    const source = args.source ?? (await askSource())
    const removed = listDestinations(account.claims.nats.mappings, source)
    if (flags['dry-run']) {
      return this.changes.preview(`delete mapping {${source}}`, {[source]: removed})
    }

    await changeAccount(this.reporter, account, ({nats}) => {
      delete nats.mappings?.[source]
    })

    this.log(`Deleted mapping {${source}}`)
    return {[source]: removed}
  }
}
