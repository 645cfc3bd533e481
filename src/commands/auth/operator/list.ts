import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {selectedOperator} from '#topics/auth/store/select.ts'
import {listAccounts, listOperators} from '#topics/auth/store/store.ts'
import {warnAboutCopies} from '#topics/auth/store/two-stores.ts'

export default class AuthOperatorList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List operators'
  static override description = 'Unreadable files are reported on stderr.'
  static override aliases = ['auth:operator:ls']
  static override examples = examples('--names')
  static override flags = {names: Flags.boolean({summary: 'Print only the names, one per line'})}

  async run() {
    const {flags} = await this.parse(AuthOperatorList)
    const report = ({message}: Error) => void this.inform(message)

    const selected = selectedOperator()
    const result = listOperators(report).map((operator) => {
      const {sub, nats} = operator.claims
      return {
        name: operator.name,
        subject: sub,
        accounts: listAccounts(operator, report).length,
        account_server: nats.account_server_url ?? '',
        signing_keys: nats.signing_keys?.length ?? 0,
        selected: operator.name === selected,
      }
    })

    for (const {name} of result) warnAboutCopies(name, this.reporter)
    if (flags.names) {
      for (const {name} of result) this.log(name)
    } else if (result.length === 0) {
      this.log('No Operators found')
    } else {
      const rows = result.map((one) => [
        one.selected ? `${one.name}*` : one.name,
        one.subject,
        one.accounts,
        one.account_server,
        one.signing_keys,
      ])

      const head = ['Name', 'Subject', 'Accounts', 'Account Server', 'Signing Keys']
      this.log(
        renderTable('Operators', head, rows, {
          shorten: ['Account Server', 'Subject'],
          drop: ['Account Server'],
        }),
      )
    }

    return result
  }
}
