import {examples} from '#core/flags/flags.ts'
import {bytes, formatNumber, nanoDuration} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import {
  address,
  type Columns,
  formatDistinctCount,
  nanosecondsBetween,
  ReportCommand,
  reportArgs,
  reportFlags,
  rowReport,
  sortFlag,
  sum,
  toNanoseconds,
} from '#topics/server/report.ts'

const ROUTE = {
  ...textFields('remote_name', 'remote_id', 'account', 'ip', 'start', 'rtt'),
  ...integerFields('rid', 'subscriptions', 'in_bytes', 'out_bytes'),
  port: 0,
}

/**
 * One row per route. A server has several routes to each other server in its cluster, and an
 * account may have a route of its own.
 */
const toRows = ({server, data}: ServerResponse) =>
  fitToModel(data.routes, [{}]).map((route) => {
    const {rid, remote_name, remote_id, ip, port, start, rtt, ...others} = pickModelFields(
      route,
      ROUTE,
    )
    return {
      server: server.name,
      cluster: server.cluster,
      name: remote_name || remote_id,
      address: address(ip, port),
      id: `rid:${rid}`,
      uptime: nanosecondsBetween(start, data.now),
      rtt: toNanoseconds(rtt),
      ...others,
    }
  })
type Row = ReturnType<typeof toRows>[number]

const COLUMNS: Columns<Row> = {
  server: 'Server',
  cluster: 'Cluster',
  name: 'Name',
  account: 'Account',
  address: 'Address',
  id: 'ID',
  uptime: ['Uptime', nanoDuration],
  rtt: ['RTT', nanoDuration],
  subscriptions: 'Subs',
  in_bytes: ['Bytes In', bytes],
  out_bytes: ['Bytes Out', bytes],
}

const SORTS = {
  server: 'server',
  cluster: 'cluster',
  name: 'name',
  account: 'account',
  subs: 'subscriptions',
  'in-bytes': 'in_bytes',
  'out-bytes': 'out_bytes',
} as const

export default class ServerReportRoutes extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on cluster routes'
  static override aliases = ['server:report:route']
  static override examples = examples('', '--sort out-bytes --top 10')
  static override args = reportArgs
  static override commonFlags = ['sort', 'watch', 'cluster', 'json']
  static override flags = {sort: sortFlag(SORTS, 'server'), ...reportFlags}

  async run() {
    const {args, flags} = await this.parse(ServerReportRoutes)
    const report = rowReport({
      kind: 'ROUTEZ',
      title: 'Cluster Report',
      columns: COLUMNS,
      rowsOf: toRows,
      order: {...flags, by: SORTS[flags.sort], ties: ['server', 'name', 'account', 'id']},
      totals: (routes) => ({
        server: formatDistinctCount(routes.map(({server}) => server)),
        cluster: formatDistinctCount(routes.map(({cluster}) => cluster)),
        address: formatNumber(routes.length),
        ...sum(routes, ['subscriptions', 'in_bytes', 'out_bytes']),
      }),
      grouped: ['server', 'cluster', 'name', 'account'],
      shorten: ['account'],
      drop: ['cluster', 'id', 'uptime', 'address', 'subscriptions', 'account'],
    })
    return this.report(flags, args.limit, report)
  }
}
