import {Args, examples} from '#core/flags/flags.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import type {Role} from '#topics/auth/jwt/claims.ts'
import {renderRole} from '#topics/auth/show/render.ts'
import {accountArg, findRole} from '#topics/auth/store/select.ts'

export default class AuthAccountKeysInfo extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Show a role and its permissions'
  static override aliases = [
    'auth:account:keys:i',
    'auth:account:keys:show',
    'auth:account:keys:view',
  ]
  static override examples = examples('SHOP service')
  static override args = {
    account: accountArg,
    key: Args.string({description: 'Role: its name, or its public key (default: the only one)'}),
  }

  async run() {
    const {args, account} = await this.parseAccount(AuthAccountKeysInfo)
    const role = findRole(account, args.key)

    if (role.template) this.log(renderRole(role as Role, account))
    else this.log(`Signing Key ${role.key}: it signs users without a role`)
    return role
  }
}
