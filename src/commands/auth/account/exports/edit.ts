import {changeAccount} from '../../../../lib/auth/change.ts'
import {AccountCommand} from '../../../../lib/auth/command.ts'
import {
  applyExportFlags,
  exportFlags,
  findShared,
  renderExport,
  sharedArgs,
} from '../../../../lib/auth/exports.ts'
import {operatorFlag} from '../../../../lib/auth/select.ts'
import {examples} from '../../../../lib/flags/flags.ts'

export default class AuthAccountExportsEdit extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an export'
  static override description = 'Settings without a flag are kept; empty text clears a setting.'
  static override aliases = ['update']
  static override examples = examples('"ev.>" SHOP --description "What happens" --advertise')
  static override args = sharedArgs
  static override flags = {operator: operatorFlag, ...exportFlags}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountExportsEdit)

    const {claims} = await changeAccount(account, ({nats}) =>
      applyExportFlags(findShared(nats, 'exports', args.subject), flags),
    )

    const exported = findShared(claims.nats, 'exports', args.subject)
    this.log(renderExport(exported))
    return exported
  }
}
