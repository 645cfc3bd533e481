import {examples, Flags, textOrNoneFlag} from '#core/flags/flags.ts'
import {join, type Text} from '#core/output/sanitize.ts'
import {
  askJetStream,
  quorumWarning,
  renderLeaders,
  renderMeta,
  usageTable,
} from '#topics/server/jetstream.ts'
import {ReportCommand, rank, reportArgs, reportFlags, sortFlag} from '#topics/server/report.ts'

const SORTS = {
  name: 'server',
  cluster: 'cluster',
  streams: 'streams',
  consumers: 'consumers',
  msgs: 'messages',
  mbytes: 'bytes',
  bytes: 'bytes',
  mem: 'memory',
  file: 'storage',
  store: 'storage',
  api: 'api_total',
  err: 'api_errors',
} as const

export default class ServerReportJetstream extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on JetStream usage'
  static override description =
    'A star marks the meta leader, which places streams and consumers. The meta group needs more than half of its servers.'
  static override aliases = ['server:report:jsz', 'server:report:js']
  static override examples = examples('--leaders', '--account APP --sort mbytes')
  static override args = reportArgs
  static override commonFlags = ['account', 'sort', 'leaders', 'watch']
  static override flags = {
    account: textOrNoneFlag('ACCOUNT', 'Report the usage of this account'),
    sort: sortFlag(SORTS, 'cluster'),
    compact: Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Omit the common domain of server names',
    }),
    leaders: Flags.boolean({
      char: 'l',
      summary: 'Show the number of stream and consumer leaders on each server',
    }),
    ...reportFlags,
  }

  async run() {
    const {args, flags} = await this.parse(ServerReportJetstream)
    const {account, leaders, compact, sort, reverse, top, host, cluster, tags} = flags
    const details = {streams: leaders || account !== undefined, consumer: leaders}
    const options = account === undefined ? {accounts: leaders, ...details} : {account, ...details}
    const selectsSomeServers = [args.limit, host, cluster, tags].some(Boolean)

    return this.report(flags, args.limit, async (ask, unchecked) => {
      const state = await askJetStream(ask, options, account)
      const servers = rank(state.usage, {
        by: SORTS[sort],
        ties: ['cluster', 'server'],
        reverse,
        top,
      })

      const table = usageTable(state.usage, servers, {account, compact})
      const tables = (): Text[] => [
        table.text(),
        ...state.groups.filter(({peers}) => peers.length > 0).map(renderMeta),
        ...(leaders
          ? [renderLeaders(state.leaders, 'streams'), renderLeaders(state.leaders, 'consumers')]
          : []),
      ]

      return {
        text: () => join(tables(), '\n\n'),
        csv: table.csv,
        result: {servers, meta: state.groups, ...(leaders ? {leaders: state.leaders} : {})},
        warnings: selectsSomeServers
          ? []
          : state.groups.flatMap((group) => quorumWarning(group, unchecked.size > 0)),
      }
    })
  }
}
