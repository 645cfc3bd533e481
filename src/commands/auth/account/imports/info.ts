import {Args, examples} from '#core/flags/flags.ts'
import {findShared} from '#topics/auth/change/exports.ts'
import {renderImport, sourceName} from '#topics/auth/change/imports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountImportsInfo extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Show an import'
  static override aliases = [
    'auth:account:imports:i',
    'auth:account:imports:show',
    'auth:account:imports:view',
  ]
  static override examples = examples('"shop.>" BUYER')
  static override args = {
    subject: Args.string({
      description: 'Subject of the import in its account, or its name (default: the only one)',
    }),
    account: accountArg,
  }

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountImportsInfo)
    const imported = findShared(account.claims.nats, 'imports', args.subject)

    this.log(renderImport(imported, sourceName(account, imported)))
    return imported
  }
}
