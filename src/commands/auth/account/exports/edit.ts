import {examples} from '#core/flags/flags.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {
  applyExportFlags,
  exportFlags,
  findShared,
  renderExport,
  sharedArgs,
} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsEdit extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an export'
  static override description = 'Settings without a flag are kept; empty text clears a setting.'
  static override aliases = ['auth:account:exports:update']
  static override examples = examples('"ev.>" SHOP --description "What happens" --advertise')
  static override args = sharedArgs
  static override flags = {operator: operatorFlag, ...exportFlags}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountExportsEdit)

    const {claims} = await changeAccount(this.reporter, account, ({nats}) =>
      applyExportFlags(findShared(nats, 'exports', args.subject), flags),
    )

    const exported = findShared(claims.nats, 'exports', args.subject)
    this.log(renderExport(exported))
    this.changes.logOutcomeLast(`Export ${exported.subject} of account ${account.name} was updated`)
    return exported
  }
}
