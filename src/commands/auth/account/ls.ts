import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {hasJetStream} from '#topics/auth/account/limits.ts'
import {chooseOperator, isSystem, operatorArg} from '#topics/auth/store/select.ts'
import {listAccounts, listUsers} from '#topics/auth/store/store.ts'

export default class AuthAccountLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List accounts'
  static override description = 'Unreadable files are reported on stderr.'
  static override aliases = ['auth:account:list']
  static override examples = examples('--names')
  static override args = {operator: operatorArg}
  static override flags = {names: Flags.boolean({summary: 'Print only the names, one per line'})}

  async run() {
    const {args, flags} = await this.parse(AuthAccountLs)
    const report = ({message}: Error) => void this.inform(message)

    const operator = await chooseOperator(this.reporter, args.operator)
    const result = listAccounts(operator, report).map((account) => ({
      name: account.name,
      subject: account.claims.sub,
      users: listUsers(account, report).length,
      jetstream: hasJetStream(account.claims.nats.limits),
      system: isSystem(account),
    }))

    if (flags.names) {
      for (const {name} of result) this.log(name)
    } else if (result.length === 0) {
      this.log('No Accounts found')
    } else {
      const yes = (value: boolean) => (value ? 'true' : '')
      const rows = result.map((one) => [
        one.name,
        one.subject,
        one.users,
        yes(one.jetstream),
        yes(one.system),
      ])

      const head = ['Name', 'Subject', 'Users', 'JetStream', 'System']
      this.log(renderTable('Accounts', head, rows, {shorten: ['Subject']}))
    }

    return result
  }
}
