import {examples} from '../../../../lib/core/flags/flags.ts'
import {number} from '../../../../lib/core/output/human.ts'
import {renderTable} from '../../../../lib/core/output/layout/table.ts'
import {AccountCommand} from '../../../../lib/topics/auth/command.ts'
import type {Rules} from '../../../../lib/topics/auth/jwt/claims.ts'
import {accountArg, listSigningKeys} from '../../../../lib/topics/auth/store/select.ts'

export default class AuthAccountKeysLs extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'List roles and signing keys'
  static override aliases = ['list']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}

  async run() {
    const {account} = await this.parseAccount(AuthAccountKeysLs)
    const keys = listSigningKeys(account)

    const rows = keys.flatMap(({role = '', key, description = '', template}) => {
      if (!template) return []

      const {subs = 0, pub, sub} = template
      const count = ({allow = [], deny = []}: Rules = {}) => allow.length + deny.length
      return [
        [role, key, description, subs === -1 ? 'Unlimited' : number(subs), count(pub), count(sub)],
      ]
    })

    const head = ['Role', 'Key', 'Description', 'Max Subscriptions', 'Pub Perms', 'Sub Perms']
    if (rows.length === 0) {
      this.log('No Scoped Signing Keys or Roles defined')
    } else {
      this.log(
        renderTable('Scoped Signing Keys', head, rows, {
          right: ['Max Subscriptions', 'Pub Perms', 'Sub Perms'],
          shorten: ['Description', 'Key'],
          drop: ['Max Subscriptions'],
        }),
      )
    }

    const plain = keys.filter(({template}) => !template).map(({key}) => [key])
    if (plain.length > 0) {
      this.log()
      this.log(renderTable('Signing Keys', ['Key'], plain))
    }

    return keys
  }
}
