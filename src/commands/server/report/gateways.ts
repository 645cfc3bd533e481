import {type Integer, plus} from '#core/base/integers.ts'
import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import {bytes, formatNumber, nanoDuration} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitEachToModel, fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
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
  toNanoseconds,
} from '#topics/server/report.ts'

const GATEWAY = {
  connection: {
    ...integerFields('cid', 'in_bytes', 'out_bytes'),
    ...textFields('ip', 'start', 'rtt'),
    port: 0,
  },
  accounts: [{}],
}

type Row = {server: string; name: string; port: number; kind: string; connection: string} & {
  id?: string
  uptime?: number
  rtt?: Integer
  bytes?: Integer
  accounts?: number
}

/**
 * A row for each gateway connection of a server. `name` is the server's own cluster, and
 * `connection` begins with the remote one. A server without any gets a placeholder with `kind: ''`.
 */
function toRows({server, data}: ServerResponse): Row[] {
  const {name, port} = fitToModel(data, {name: '', port: 0})
  const toRow = (kind: string, remoteCluster: string, {connection, accounts}: typeof GATEWAY) => ({
    server: server.name,
    name,
    port,
    kind,
    connection: `${remoteCluster} ${address(connection.ip, connection.port)}`.trim(),
    id: `gid:${connection.cid}`,
    uptime: nanosecondsBetween(connection.start, data.now),
    rtt: toNanoseconds(connection.rtt),
    bytes: plus(connection.in_bytes, connection.out_bytes),
    accounts: accounts.length,
  })

  const inbound = Object.entries(fitEachToModel(data.inbound_gateways, [GATEWAY]))
  const outbound = Object.entries(fitEachToModel(data.outbound_gateways, GATEWAY))
  const rows = [
    ...inbound.flatMap(([cluster, gateways]) =>
      gateways.map((gateway) => toRow('Inbound', cluster, gateway)),
    ),
    ...outbound.map(([cluster, gateway]) => toRow('Outbound', cluster, gateway)),
  ]
  return rows.length > 0 ? rows : [{server: server.name, name, port, kind: '', connection: ''}]
}

const COLUMNS: Columns<Row> = {
  server: 'Server',
  name: 'Name',
  port: ['Port', String],
  kind: 'Kind',
  connection: 'Connection',
  id: 'ID',
  uptime: ['Uptime', nanoDuration],
  rtt: ['RTT', nanoDuration],
  bytes: ['Bytes', bytes],
  accounts: 'Accounts',
}

/** `--sort cluster` orders by the server's own cluster. */
const SORTS = {server: 'server', cluster: 'name'} as const

export default class ServerReportGateways extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on gateways'
  static override aliases = ['server:report:super', 'server:report:gateway']
  static override examples = examples('', '--filter-name east --json')
  static override args = reportArgs
  static override commonFlags = ['filter-name', 'sort', 'watch', 'json']
  static override flags = {
    'filter-name': textOrNoneFlag('NAME', 'Only gateways to this cluster'),
    sort: sortFlag(SORTS, 'cluster'),
    ...reportFlags,
  }

  async run() {
    const {args, flags} = await this.parse(ServerReportGateways)
    const report = rowReport({
      kind: 'GATEWAYZ',
      title: 'Super Cluster Report',
      columns: COLUMNS,
      rowsOf: toRows,
      options: {accounts: true, name: flags['filter-name']},
      order: {...flags, by: SORTS[flags.sort], ties: ['server', 'kind', 'connection']},
      totals: (gateways) => ({
        server: formatDistinctCount(gateways.map(({server}) => server)),
        name: formatDistinctCount(gateways.map(({name}) => name)),
        connection: formatNumber(gateways.filter(({kind}) => kind).length),
        bytes: gateways.reduce(
          (total, {bytes: rowBytes = 0}) => plus(total, rowBytes),
          0 as Integer,
        ),
      }),
      grouped: ['server', 'name', 'port', 'kind'],
      drop: ['port', 'accounts', 'id', 'uptime', 'name'],
      isData: ({kind}) => kind !== '',
    })
    return this.report(flags, args.limit, report)
  }
}
