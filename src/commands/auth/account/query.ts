import {writeNew} from '../../../lib/auth/files.ts'
import {renderAccountClaims} from '../../../lib/auth/render.ts'
import {query, serverNames} from '../../../lib/auth/resolver.ts'
import {chooseAccount} from '../../../lib/auth/select.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {Args, examples, override, text} from '../../../lib/flags/flags.ts'

export default class AuthAccountQuery extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show an account as stored on the servers'
  static override description =
    'Needs a user of the system account, and servers with the NATS resolver.'
  static override aliases = ['pull']
  static override examples = examples('SHOP shop.jwt --context ACME-sys')
  static override args = {
    account: Args.string({required: true, description: 'Name or public key of the account'}),
    output: Args.string({description: 'File to write its JWT to'}),
  }
  static override flags = {
    operator: text('OPERATOR', 'Operator whose stored account has this name'),
    force: override('Replace an existing file'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthAccountQuery)
    const names = await serverNames(await this.servers())
    const audience = {
      nc: await this.connect(),
      names,
      timeout: (await this.settings()).timeout.value,
    }
    const {operator} = flags
    const wanted =
      operator === undefined
        ? args.account
        : (await chooseAccount(args.account, operator)).claims.sub

    const {jwt, claims} = await query(audience, wanted)
    if (args.output !== undefined) writeNew(args.output, jwt, flags.force)

    this.log(renderAccountClaims(claims.name ?? claims.sub, claims))
    return {...claims, token: jwt}
  }
}
