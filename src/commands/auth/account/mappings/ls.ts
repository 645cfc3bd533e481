import {examples} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {getWeight} from '#topics/auth/account/mappings.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountMappingsLs extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'List subject mappings'
  static override aliases = ['auth:account:mappings:list']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}

  async run() {
    const {account} = await this.parseAccount(AuthAccountMappingsLs)
    const {name, claims} = account
    const {mappings = {}} = claims.nats

    const rows = Object.entries(mappings).flatMap(([source, targets]) =>
      targets.map((target) => [source, target.subject, getWeight(target), target.cluster ?? '']),
    )
    const head = ['Source Subject', 'Target Subject', 'Weight', 'Cluster']
    if (rows.length === 0) {
      this.log('No mappings defined')
    } else {
      this.log(
        renderTable(`Subject mappings for account ${name}`, head, rows, {
          shorten: ['Target Subject', 'Source Subject'],
        }),
      )
    }
    return mappings
  }
}
