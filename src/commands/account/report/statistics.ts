import {examples} from '#core/flags/flags.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields} from '#core/system-api/conform.ts'
import {type Columns, ReportCommand, rowReport, sum, viewFlags} from '#topics/server/report.ts'

const TRAFFIC = integerFields('msgs', 'bytes')
const STATISTICS_MODEL = {
  ...integerFields('conns', 'leafnodes', 'num_subscriptions', 'slow_consumers'),
  sent: TRAFFIC,
  received: TRAFFIC,
}

/** The account's usage on one server: the first entry of the response, or zeros without one. */
function toRows({server, data}: ServerResponse) {
  const [{sent, received, ...counts} = fitToModel({}, STATISTICS_MODEL)] = fitToModel(
    data.account_statz,
    [STATISTICS_MODEL],
  )
  const row = {
    server: server.name,
    host: server.host,
    cluster: server.cluster,
    version: server.ver,
    tags: server.tags.join(', '),
    connections: counts.conns,
    subscriptions: counts.num_subscriptions,
    leafnodes: counts.leafnodes,
    sent_bytes: sent.bytes,
    sent_msgs: sent.msgs,
    received_bytes: received.bytes,
    received_msgs: received.msgs,
    slow_consumers: counts.slow_consumers,
  }
  return [row]
}
type Row = ReturnType<typeof toRows>[number]

/** The host, as in the Go client, unless the server listens on all addresses. */
const shownServer = (name: string, {host}: Partial<Row>) =>
  host && !/^(0\.0\.0\.0|::)$/.test(host) ? host : name

const COLUMNS: Columns<Row> = {
  server: ['Server', shownServer],
  cluster: 'Cluster',
  version: 'Version',
  tags: 'Tags',
  connections: 'Connections',
  subscriptions: 'Subscriptions',
  leafnodes: 'Leafnodes',
  sent_bytes: ['Sent Bytes', bytes],
  sent_msgs: 'Sent Messages',
  received_bytes: ['Received Bytes', bytes],
  received_msgs: 'Received Messages',
  slow_consumers: 'Slow Consumers',
}

export default class AccountReportStatistics extends ReportCommand {
  readonly impact = 'reads'
  static override summary = "Report an account's usage per server"
  static override description =
    'Servers without connections or leaf nodes of this account are omitted.'
  static override aliases = ['account:report:stats', 'account:report:statsz']
  static override examples = examples('', '--csv')
  static override flags = viewFlags

  protected override readonly askedAs = 'own'

  async run() {
    const {flags} = await this.parse(AccountReportStatistics)
    const report = rowReport({
      kind: 'STATZ',
      title: 'Server Statistics',
      columns: COLUMNS,
      rowsOf: toRows,
      order: {...flags, by: 'server', ties: ['cluster']},
      totals: (servers) => ({
        server: formatNumber(servers.length),
        ...sum(servers, ['connections', 'subscriptions', 'leafnodes', 'sent_bytes', 'sent_msgs']),
        ...sum(servers, ['received_bytes', 'received_msgs', 'slow_consumers']),
      }),
      shorten: ['tags', 'server'],
      drop: [
        'tags',
        'version',
        'cluster',
        'slow_consumers',
        'leafnodes',
        'sent_bytes',
        'received_bytes',
      ],
    })
    return this.report(flags, undefined, report)
  }
}
