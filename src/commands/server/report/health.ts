import {UsageError} from '#core/base/errors.ts'
import {examples, Flags, textOrNoneFlag, withGroups} from '#core/flags/flags.ts'
import {fitToModel, textFields} from '#core/system-api/conform.ts'
import {
  type AskForReport,
  type Columns,
  formatDistinctCount,
  ReportCommand,
  rank,
  reportArgs,
  reportFlags,
  reportGroups,
  reportTable,
} from '#topics/server/report.ts'

const PROBLEM = textFields('type', 'account', 'stream', 'consumer', 'error')
const HEALTH = {status: '', status_code: 0, error: '', errors: [PROBLEM]}

/** Each server has a row with its overall error, if any, and then one for each problem. */
type Row = Record<'server' | 'cluster' | 'domain' | 'status' | 'type' | 'error', string>

const COLUMNS: Columns<Row> = {
  server: 'Server',
  cluster: 'Cluster',
  domain: 'Domain',
  status: 'Status',
  type: 'Type',
  error: 'Error',
}

export default class ServerReportHealth extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on server health'
  static override description =
    'Messages come from the servers unchanged. The exit code is 0 even if a server is unhealthy.'
  static override examples = examples('', '--account APP --stream ORDERS')
  static override args = reportArgs
  static override commonFlags = ['account', 'stream', 'server-only', 'watch']
  static override flags = withGroups(reportGroups, {
    'js-enabled': Flags.boolean({
      char: 'J',
      allowNo: true,
      summary: 'Check only that JetStream is enabled',
    }),
    'server-only': Flags.boolean({
      char: 'S',
      allowNo: true,
      summary: 'Do not check streams and consumers',
    }),
    account: textOrNoneFlag('ACCOUNT', 'Check only the streams of this account'),
    stream: textOrNoneFlag('STREAM', 'Check only this stream of the account'),
    consumer: textOrNoneFlag('CONSUMER', 'Check only this consumer of the stream'),
    ...reportFlags,
  })

  async run() {
    const {args, flags} = await this.parse(ServerReportHealth)
    const {account, stream, consumer, 'js-enabled': enabled, 'server-only': serverOnly} = flags
    if (stream !== undefined && account === undefined) {
      throw new UsageError('--stream needs --account')
    }
    if (consumer !== undefined && stream === undefined) {
      throw new UsageError('--consumer needs --stream')
    }

    const options = {
      details: true,
      account,
      stream,
      consumer,
      'js-enabled-only': enabled,
      'js-server-only': serverOnly,
    }
    return this.report(flags, args.limit, (ask) => reportHealth(ask, options, flags))
  }
}

async function reportHealth(
  ask: AskForReport,
  options: object,
  order: {reverse?: boolean; top?: number},
) {
  const answers: ({server: string; cluster: string; domain: string} & typeof HEALTH)[] = []
  await ask('HEALTHZ', options, ({server: {name: server, cluster, domain}, data}) => {
    answers.push({server, cluster, domain, ...fitToModel(data, HEALTH)})
  })

  const servers = rank(answers, {by: 'server', ties: ['cluster'], ...order})
  const rows = servers.flatMap(
    ({server, cluster, domain, status, status_code: code, error, errors}): Row[] => {
      const serverCells = {server, cluster, domain, status: code ? `${status} (${code})` : status}
      return [
        {...serverCells, type: '', error},
        ...errors.map((found) => ({...serverCells, type: found.type, error: found.error})),
      ]
    },
  )

  const healthy = answers.filter(({status}) => status === 'ok').length
  const table = reportTable('Health Report', COLUMNS, rows, {
    totals: {
      server: String(answers.length),
      cluster: formatDistinctCount(answers.map(({cluster}) => cluster)),
      status: `ok: ${healthy} / err: ${answers.length - healthy}`,
      error: String(
        answers.reduce((sum, {error, errors}) => sum + errors.length + (error ? 1 : 0), 0),
      ),
    },
    grouped: ['server', 'cluster', 'domain', 'status'],
    shorten: ['error'],
    drop: ['domain', 'cluster', 'type'],
  })
  return {...table, result: servers}
}
