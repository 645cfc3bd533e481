import {UsageError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import type {ServerInfo, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields} from '#core/system-api/conform.ts'
import type {Connection} from '#topics/server/answers.ts'
import {
  accountName,
  CONNECTION,
  type ConnectionRecord,
  connectionReport,
  MAX_ROWS,
} from '#topics/server/connections.ts'
import {
  type AskForReport,
  type Columns,
  ReportCommand,
  rank,
  reportArgs,
  reportFlags,
  reportTable,
  sortFlag,
  TRAFFIC_SORTS,
} from '#topics/server/report.ts'

const SORTS = {...TRAFFIC_SORTS, conns: 'connections', subs: 'subs'} as const
type Sort = keyof typeof SORTS

const SUMS = ['in_msgs', 'out_msgs', 'in_bytes', 'out_bytes'] as const
type Row = {account: string; name_tag: string; connections: number} & Record<
  'subs' | (typeof SUMS)[number],
  Integer
>
/** Further fields in JSON. */
type JsonDetails = {server: ServerInfo[]; connection_info: ConnectionRecord[]}
type RowWithDetails = Row & Partial<JsonDetails>

const COLUMNS: Columns<Row> = {
  account: ['Account', accountName],
  connections: 'Connections',
  in_msgs: 'In Msgs',
  out_msgs: 'Out Msgs',
  in_bytes: ['In Bytes', bytes],
  out_bytes: ['Out Bytes', bytes],
  subs: 'Subs',
}

export default class ServerReportAccounts extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on accounts'
  static override description =
    'Shows the connections and traffic of each account. With ACCOUNT, it reports the connections of that account.'
  static override aliases = ['server:report:acct']
  static override examples = examples('--all --sort conns', '$SYS --sort in-msgs')
  static override args = {
    account: Args.string({description: 'Account to report on'}),
    ...reportArgs,
  }
  static override commonFlags = ['sort', 'top', 'watch', 'json']
  static override flags = {
    all: Flags.boolean({summary: 'Include accounts without connections'}),
    sort: sortFlag(SORTS, 'subs'),
    ...reportFlags,
  }

  /**
   * `server` lists the servers with connections of the account. For an `ACCOUNT` it prints its
   * connections.
   */
  async run() {
    const {args, flags} = await this.parse(ServerReportAccounts)
    const {account, limit} = args
    if (account === undefined) return this.report(flags, limit, (ask) => reportAccounts(ask, flags))

    const {all, sort} = flags
    if (all || sort === 'conns') {
      throw new UsageError('--all and --sort conns do not apply to a single account')
    }

    return this.report({...flags, account}, limit, connectionReport({...flags, sort, account}))
  }
}

type Options = {
  all?: boolean
  sort: Sort
  reverse?: boolean
  top?: number
  csv?: boolean
  json?: boolean
}

const createRow = (account: string, name_tag: string, json?: boolean): RowWithDetails => ({
  account,
  name_tag,
  connections: 0,
  ...integerFields('subs', ...SUMS),
  ...(json ? {server: [], connection_info: []} : {}),
})

async function reportAccounts(ask: AskForReport, {all, sort, reverse, top, csv, json}: Options) {
  const accounts = new Map<string, RowWithDetails>()
  const ensureRow = (account: string, name_tag = '') =>
    accounts.getOrInsertComputed(account, () => createRow(account, name_tag, json))

  // ACCOUNTZ comes first, because it can switch the command to the system account. CONNZ then lists
  // the connections of all accounts, instead of those of the user's account.
  const nameLists: string[][] = []
  if (all) await ask('ACCOUNTZ', {}, ({data}) => nameLists.push(fitToModel(data.accounts, [''])))

  await ask('CONNZ', {auth: true, subscriptions: json}, ({server, data}: ServerResponse) => {
    for (const given of fitToModel(data.connections, [{}]) as Json[]) {
      const connection = fitToModel(given, CONNECTION)
      const row = ensureRow(connection.account, connection.name_tag)
      row.connections++
      row.subs = plus(row.subs, connection.subscriptions)
      for (const field of SUMS) row[field] = plus(row[field], connection[field])

      // A row has these two lists only with --json.
      const {server: servers, connection_info: records} = row
      if (!servers || !records) continue
      records.push({...(given as Connection), server})
      if (!servers.some(({id}) => id === server.id)) servers.push(server)
    }
  })

  for (const name of nameLists.flat()) ensureRow(name)

  const max = top ?? (csv || json ? Infinity : MAX_ROWS)
  const rows = rank([...accounts.values()], {by: SORTS[sort], ties: ['account'], reverse, top: max})
  const result = rows.map((row) => ({...row, subscriptions: row.subs}))
  const title = `${formatNumber(accounts.size)} Accounts Overview`
  const drop = ['out_bytes', 'in_bytes', 'out_msgs', 'in_msgs'] as const
  return {
    ...reportTable<Row>(title, COLUMNS, rows, {shorten: ['account'], drop: [...drop]}),
    result,
  }
}
