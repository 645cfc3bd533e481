import {UsageError} from '#core/base/errors.ts'
import {examples, textOrNoneFlag, withGroups} from '#core/flags/flags.ts'
import {connectionFlags, connectionReport} from '#topics/server/connections.ts'
import {ReportCommand, reportArgs, reportFlags, reportGroups} from '#topics/server/report.ts'

export default class ServerReportConnections extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on client connections'
  static override description =
    `The table shows the first 1,000 connections by --sort, unless --top changes that; JSON and CSV have all of them. Totals include all connections.

--filter can use the fields of the JSON output, such as name, ip, account, lang, in_msgs or server.name. \`nats help expressions\` describes the language.`
  static override aliases = ['server:report:conn', 'server:report:connz', 'server:report:conns']
  static override examples = examples(
    '--sort in-msgs --top 10',
    `--filter 'lang == "go" and pending_bytes > 0'`,
    '--state closed --closed-reason "slow consumer" --csv',
  )
  static override args = reportArgs
  static override commonFlags = ['account', 'username', 'subject', 'sort', 'top']
  static override flags = withGroups(reportGroups, {
    ...connectionFlags,
    account: textOrNoneFlag('ACCOUNT', 'Only connections of this account'),
    filter: textOrNoneFlag('EXPRESSION', 'Only connections that match this expression'),
    ...reportFlags,
  })

  async run() {
    const {args, flags} = await this.parse(ServerReportConnections)
    if (flags.subject !== undefined && flags.account === undefined) {
      throw new UsageError(
        '--subject needs --account: servers can search only one account at a time',
      )
    }
    return this.report(flags, args.limit, connectionReport(flags))
  }
}
