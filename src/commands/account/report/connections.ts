import {examples} from '#core/flags/flags.ts'
import {connectionFlags, connectionReport} from '#topics/server/connections.ts'
import {ReportCommand, viewFlags} from '#topics/server/report.ts'

export default class AccountReportConnections extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report the connections of an account'
  static override description =
    'The table shows the first 1,000 connections by --sort, unless --top changes that; JSON and CSV have all of them. Totals include all connections.'
  static override aliases = ['account:report:conn', 'account:report:connz', 'account:report:conns']
  static override examples = examples('--sort in-msgs --top 10', '--subject orders.new --json')
  static override commonFlags = ['sort', 'top', 'subject', 'username', 'state', 'watch']
  static override flags = {...connectionFlags, ...viewFlags}

  protected override readonly askedAs = 'own'

  async run() {
    const {flags} = await this.parse(AccountReportConnections)
    return this.report(flags, undefined, connectionReport(flags))
  }
}
