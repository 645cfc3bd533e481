import {Args, examples} from '#core/flags/flags.ts'
import {findShared, renderExport} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsInfo extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Show an export'
  static override aliases = [
    'auth:account:exports:i',
    'auth:account:exports:show',
    'auth:account:exports:view',
  ]
  static override examples = examples('"ev.>" SHOP')
  static override args = {
    subject: Args.string({
      description: 'Subject of the export, or its name (default: the only one)',
    }),
    account: accountArg,
  }

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountExportsInfo)
    const {claims} = account
    const exported = findShared(claims.nats, 'exports', args.subject)

    this.log(renderExport(exported))
    return exported
  }
}
