import {examples} from '#core/flags/flags.ts'
import {listRevocations} from '#topics/auth/account/revocations.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {secretsFlag} from '#topics/auth/flags.ts'
import {renderAccount, storedAccount} from '#topics/auth/show/render.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountInfo extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Show an account'
  static override aliases = ['auth:account:i', 'auth:account:show', 'auth:account:view']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}
  static override flags = {operator: operatorFlag, secrets: secretsFlag}

  async run() {
    const {flags, account} = await this.parseAccount(AuthAccountInfo)

    this.log(renderAccount(account))
    const revocations = listRevocations(account)
    return {
      ...storedAccount(account, flags),
      callout: account.claims.nats.authorization,
      revocations: revocations.length > 0 ? revocations : undefined,
    }
  }
}
