import {type Integer, plus} from '#core/base/integers.ts'
import {bytes, duration, formatNumber} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span, Text} from '#core/output/sanitize.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {integerFields, pickModelFields} from '#core/system-api/conform.ts'
import {type Columns, formatDistinctCount, rank, reportTable, sum} from './report.ts'

const STATSZ_MODEL = {
  ...integerFields('mem', 'connections', 'subscriptions', 'slow_consumers'),
  start: '',
  cpu: 0,
  cores: 0,
  routes: [{}],
  gateways: [{inbound_connections: 0}],
}

export type ServerRow = {
  name: string
  id: string
  cluster: string
  host: string
  ver: string
  /** The JetStream domain, `yes` or `no`. */
  js: string
  mem: Integer
  connections: Integer
  subscriptions: Integer
  slow_consumers: Integer
  /** In percent of one core. */
  cpu: number
  cores: number
  routes: number
  gateways: number
  /** Incoming gateway connections. */
  inbound: number
  /** Milliseconds, by the server's clock. */
  uptime: number
  /** Milliseconds. */
  rtt: number
}

export function toServerRow({server, data, rtt}: ServerResponse): ServerRow {
  const {start, routes, gateways, ...figures} = pickModelFields(data, STATSZ_MODEL)
  const {name, id, cluster, host, ver, jetstream, domain, time} = server
  return {
    name,
    id,
    cluster,
    host,
    ver,
    js: jetstream ? domain || 'yes' : 'no',
    ...figures,
    routes: routes.length,
    gateways: gateways.length,
    inbound: gateways.reduce((sum, gateway) => sum + gateway.inbound_connections, 0),
    uptime: Math.max(0, Date.parse(time) - Date.parse(start)) || 0,
    rtt,
  }
}

const ORDERS: {[order: string]: keyof ServerRow} = {
  name: 'name',
  cluster: 'cluster',
  conns: 'connections',
  conn: 'connections',
  subs: 'subscriptions',
  sub: 'subscriptions',
  routes: 'routes',
  route: 'routes',
  gw: 'gateways',
  mem: 'mem',
  cpu: 'cpu',
  slow: 'slow_consumers',
  uptime: 'uptime',
  rtt: 'rtt',
}
export const LIST_ORDERS = Object.keys(ORDERS)

/**
 * Orders texts from the first and numbers from the largest, unless reversed; equal servers by name.
 */
export function orderServers<R extends ServerRow>(
  servers: R[],
  order: string,
  reverse = false,
): R[] {
  const by = ORDERS[order]!
  const isText = by === 'name' || by === 'cluster'
  // `rank` ascends by default, so it must reverse numbers, or texts if the caller reverses.
  return rank(servers, {by, ties: ['name', 'id'], reverse: isText === reverse})
}

const COLUMNS: Columns<ServerRow> = {
  name: 'Name',
  cluster: 'Cluster',
  host: 'Host',
  ver: 'Version',
  js: 'JS',
  connections: 'Conns',
  subscriptions: 'Subs',
  routes: 'Routes',
  gateways: 'GWs',
  mem: ['Mem', bytes],
  cpu: ['CPU %', (cpu: number) => String(Math.round(cpu))],
  cores: 'Cores',
  slow_consumers: 'Slow',
  uptime: ['Uptime', duration],
  rtt: ['RTT', (rtt: number) => (rtt > 0 ? duration(rtt) : '')],
}

/** @param compact whether to show only the first label of host names */
export function renderServers(servers: ServerRow[], compact: boolean): Text {
  const rows = compact
    ? servers.map((server) => ({...server, host: shortHost(server.host)}))
    : servers
  return reportTable('Server Overview', COLUMNS, rows, {
    totals: {
      cluster: formatDistinctCount(servers.map(({cluster}) => cluster)),
      host: String(servers.length),
      js: String(servers.filter(({js}) => js !== 'no').length),
      ...sum(servers, ['connections', 'subscriptions', 'mem', 'slow_consumers']),
    },
    shorten: ['host', 'name', 'cluster'],
    drop: [
      'cores',
      'gateways',
      'routes',
      'host',
      'rtt',
      'subscriptions',
      'js',
      'cluster',
      'ver',
      'slow_consumers',
    ],
  }).text()
}

/** `n1.east.example.net` becomes `n1`; an IPv4 or IPv6 address is kept. */
const shortHost = (host: string) => (/^[\d.]+$|:/.test(host) ? host : host.replace(/\..*/, ''))

/** The clusters of these servers; undefined without clusters. */
export function renderClusters(servers: ServerRow[]): Span | undefined {
  const figures = (of: ServerRow[]) => [
    of.length,
    of.reduce((total, {gateways}) => total + gateways, 0),
    of.reduce((total, {inbound}) => total + inbound, 0),
    formatNumber(of.map(({connections}) => connections).reduce(plus, 0)),
  ]

  const clustered = servers.filter(({cluster}) => cluster)
  if (clustered.length === 0) return undefined

  const names = [...new Set(clustered.map(({cluster}) => cluster))].toSorted()
  const rows = names.map((name) => [
    name,
    ...figures(clustered.filter(({cluster}) => cluster === name)),
  ])
  const head = ['Cluster', 'Node Count', 'Outgoing Gateways', 'Incoming Gateways', 'Connections']
  return renderTable('Cluster Overview', head, rows, {totals: ['', ...figures(clustered)]})
}

/** The servers as CSV: memory in bytes, uptime in seconds, round trip time in milliseconds. */
export const serversCsv = (servers: ServerRow[]): string =>
  renderCsv(
    // A column is a title, or a pair of title and format.
    Object.values(COLUMNS).map((column) => [column].flat()[0] as string),
    servers
      .map((server) => ({
        ...server,
        uptime: server.uptime / 1000,
        rtt: Number(server.rtt.toFixed(3)),
      }))
      .map((server) => Object.keys(COLUMNS).map((field) => server[field as keyof ServerRow])),
  )
