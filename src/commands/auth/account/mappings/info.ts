import {examples} from '#core/flags/flags.ts'
import {
  askSource,
  listDestinations,
  renderMapping,
  sourceArg,
} from '#topics/auth/account/mappings.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountMappingsInfo extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Show a subject mapping'
  static override aliases = [
    'auth:account:mappings:i',
    'auth:account:mappings:show',
    'auth:account:mappings:view',
  ]
  static override examples = examples('SHOP old.orders')
  static override args = {account: accountArg, source: sourceArg}

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountMappingsInfo)
    const {claims} = account
    const source = args.source ?? (await askSource())
    const targets = listDestinations(claims.nats.mappings, source)

    this.log(renderMapping(source, targets))
    return {[source]: targets}
  }
}
