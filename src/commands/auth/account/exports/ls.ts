import {examples} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {kindName} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsLs extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'List the exports of an account'
  static override aliases = ['auth:account:exports:list']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}

  async run() {
    const {account} = await this.parseAccount(AuthAccountExportsLs)
    const {name, claims} = account
    const {exports = []} = claims.nats

    const rows = exports.map(
      ({name = '', type, subject, token_req = false, advertise = false, ...more}) => [
        name,
        kindName(type),
        subject,
        String(token_req),
        String(advertise),
        more.account_token_position ?? 0,
        Object.keys(more.revocations ?? {}).length,
      ],
    )

    const head = [
      'Name',
      'Kind',
      'Subject',
      'Activation Required',
      'Advertised',
      'Token Position',
      'Revocations',
    ]

    if (rows.length === 0) {
      this.log('No Exports defined')
    } else {
      this.log(
        renderTable(`Exports for account ${name}`, head, rows, {
          shorten: ['Subject', 'Name'],
          drop: ['Revocations', 'Token Position', 'Advertised'],
        }),
      )
    }

    return exports
  }
}
