import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {kindName, localSubject} from '#topics/auth/change/exports.ts'
import {sourceName} from '#topics/auth/change/imports.ts'
import {accountArg, chooseAccount, operatorArg} from '#topics/auth/store/select.ts'

const HEAD = [
  'Name',
  'Kind',
  'Source',
  'Local Subject',
  'Remote Subject',
  'Allows Tracing',
  'Sharing Connection Info',
]

export default class AuthAccountImportsLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List the imports of an account'
  static override aliases = ['auth:account:imports:list']
  static override examples = examples('BUYER')
  static override args = {account: accountArg, operator: operatorArg}

  async run() {
    const {args} = await this.parse(AuthAccountImportsLs)
    const account = await chooseAccount(this.reporter, args.account, args.operator)
    const {imports = []} = account.claims.nats

    const rows = imports.map((one) => [
      one.name ?? '',
      kindName(one.type),
      sourceName(account, one) ?? one.account,
      localSubject(one),
      one.subject,
      one.type === 'stream' ? String(one.allow_trace ?? false) : '',
      String(one.share ?? false),
    ])

    if (rows.length === 0) {
      this.log('No Imports defined')
    } else {
      this.log(
        renderTable(`Imports for account ${account.name}`, HEAD, rows, {
          shorten: ['Source', 'Local Subject', 'Remote Subject', 'Name'],
          drop: ['Sharing Connection Info', 'Allows Tracing'],
        }),
      )
    }

    return imports
  }
}
