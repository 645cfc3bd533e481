import {examples} from '#core/flags/flags.ts'
import {bytes} from '#core/output/human.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields} from '#core/system-api/conform.ts'
import {type Columns, sum} from '#topics/server/report.ts'
import {
  activityFlags,
  largestFirst,
  NO_TRAFFIC,
  Poller,
  pollActivity,
  renderActivity,
  type ServerSample,
  showTraffic,
  totalTraffic,
  trafficRate,
  WatchCommand,
  type WatchOrders,
} from '#topics/server/watch.ts'

/** The fields that are copied from a STATSZ response, with their values if missing. */
const FIGURES_MODEL = {
  ...integerFields('connections', 'subscriptions', 'slow_consumers', 'mem', 'cpu', 'cores'),
  sent: NO_TRAFFIC,
  received: NO_TRAFFIC,
}

const readFigures = ({data}: ServerResponse) => {
  const {routes, gateways} = fitToModel(data, {routes: [{}], gateways: [{}]})
  return {...pickModelFields(data, FIGURES_MODEL), routes: routes.length, gateways: gateways.length}
}

const toRow = ({server, now, before, elapsed}: ServerSample<ReturnType<typeof readFigures>>) => ({
  name: server,
  ...now,
  sent_per_second: trafficRate(now.sent, before?.sent, elapsed),
  received_per_second: trafficRate(now.received, before?.received, elapsed),
})
type Row = ReturnType<typeof toRow>
type Round = {
  time: string
  servers: Row[]
  totals: Pick<
    Row,
    'connections' | 'subscriptions' | 'slow_consumers' | 'mem' | 'sent' | 'received'
  >
  missing: AnswerFault[]
}

const ORDERS: WatchOrders<Row> = {
  conns: ['Connections', (row) => row.connections],
  cpu: ['CPU', (row) => row.cpu],
  gway: ['Gateways', (row) => row.gateways],
  mem: ['Memory', (row) => row.mem],
  // With the same value for all rows, `largestFirst` orders them by name.
  name: ['Name', () => 0],
  recvb: ['Received Bytes', (row) => row.received.bytes],
  recvm: ['Received Messages', (row) => row.received.msgs],
  route: ['Routes', (row) => row.routes],
  sentb: ['Sent Bytes', (row) => row.sent.bytes],
  sentm: ['Sent Messages', (row) => row.sent.msgs],
  slow: ['Slow Consumers', (row) => row.slow_consumers],
  subs: ['Subscriptions', (row) => row.subscriptions],
}

const COLUMNS: Columns<Row> = {
  name: 'Server',
  connections: 'Connections',
  subscriptions: 'Subscriptions',
  slow_consumers: 'Slow',
  mem: ['Memory', bytes],
  cpu: 'CPU',
  cores: 'Cores',
  routes: 'Routes',
  gateways: 'Gateways',
  sent: ['Sent', showTraffic],
  received: ['Received', showTraffic],
  sent_per_second: ['Sent / s', showTraffic],
  received_per_second: ['Received / s', showTraffic],
}

export default class ServerWatchServers extends WatchCommand<Round> {
  readonly impact = 'reads'
  static override summary = 'Watch server load'
  static override aliases = ['server:watch:server', 'server:watch:srv']
  static override examples = examples('--sort cpu', '--interval 1m --json')
  static override flags = activityFlags(ORDERS, 'conns')

  /** One line per refresh. Rates are absent in the first one and after a server has restarted. */
  async run() {
    const {flags} = await this.parse(ServerWatchServers)
    const poller = new Poller(await this.servers(), {kind: 'STATSZ'}, readFigures)

    const next = pollActivity(poller, (samples) => {
      const all = samples.map(toRow)
      const totals = {
        ...sum(all, ['connections', 'subscriptions', 'slow_consumers', 'mem']),
        sent: totalTraffic(all.map((row) => row.sent)),
        received: totalTraffic(all.map((row) => row.received)),
      }

      return {servers: largestFirst(all, ORDERS, flags), totals}
    })

    const draw = ({servers, totals, missing}: Round) =>
      renderActivity('Server', ORDERS[flags.sort]!, COLUMNS, servers, {
        totals: {name: 'Totals (All Servers)', ...totals},
        drop: [
          'cores',
          'gateways',
          'routes',
          'received',
          'sent',
          'slow_consumers',
          'subscriptions',
        ],
        missing,
      })
    await this.watch(next, draw, flags.interval)
  }
}
