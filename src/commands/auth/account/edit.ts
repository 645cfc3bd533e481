import {
  accountContradictions,
  accountFlags,
  applyAccountFlags,
} from '../../../lib/auth/account-limits.ts'
import {changeAccount} from '../../../lib/auth/change.ts'
import {AccountCommand} from '../../../lib/auth/command.ts'
import {renderAccount, storedAccount} from '../../../lib/auth/render.ts'
import {accountArg, operatorFlag} from '../../../lib/auth/select.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class AuthAccountEdit extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an account'
  static override description =
    'Settings without a flag are kept; --tags adds tags. Push the change to servers with the NATS resolver: `nats auth account push`.'
  static override aliases = ['update']
  static override examples = examples('SHOP --js-disk 10GB --js-streams 20')
  static override args = {account: accountArg}
  static override flags = {operator: operatorFlag, ...accountFlags}
  static override contradictions = accountContradictions

  async run() {
    const {flags, account} = await this.parseAccount(AuthAccountEdit)

    const changed = await changeAccount(account, (claims) => applyAccountFlags(claims, flags))

    this.log(renderAccount(changed))
    return storedAccount(changed)
  }
}
