import {examples} from '#core/flags/flags.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import type {Rules} from '#topics/auth/jwt/claims.ts'
import {accountArg, listSigningKeys} from '#topics/auth/store/select.ts'

export default class AuthAccountKeysLs extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'List roles and signing keys'
  static override aliases = ['auth:account:keys:list']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}

  async run() {
    const {account} = await this.parseAccount(AuthAccountKeysLs)
    const keys = listSigningKeys(account)

    if (keys.length === 0) {
      this.log('No Signing Keys or Roles defined')
      return keys
    }

    const count = ({allow = [], deny = []}: Rules = {}) => allow.length + deny.length
    const rows = keys.map(({key, role = '', description = '', template}) => {
      if (!template) return [key, '', '', '', '', '']
      const {subs = -1, pub, sub} = template
      return [key, role, description, formatNumber(subs), count(pub), count(sub)]
    })

    const head = ['Key', 'Role', 'Description', 'Max Subscriptions', 'Pub Perms', 'Sub Perms']
    this.log(
      renderTable(`Signing Keys for Account "${account.name}"`, head, rows, {
        right: ['Max Subscriptions', 'Pub Perms', 'Sub Perms'],
        shorten: ['Description', 'Key'],
        drop: ['Max Subscriptions'],
      }),
    )
    return keys
  }
}
