import {UsageError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {Condition} from '#core/expression/condition.ts'
import {loadServerFields} from '#core/expression/server-types.ts'
import {objectType} from '#core/expression/types.ts'
import {Flags, textOrNoneFlag} from '#core/flags/flags.ts'
import {overlap} from '#core/message/subject.ts'
import {bytes, formatNumber, nanoDuration} from '#core/output/human.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {join} from '#core/output/sanitize.ts'
import type {ServerInfo, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import {isServerId} from '#core/system-api/servers.ts'
import type {Connection} from './answers.ts'
import {
  type AskForReport,
  address,
  type Columns,
  nanosecondsBetween,
  type Order,
  rank,
  reportTable,
  type ServerReport,
  sortFlag,
  TRAFFIC_SORTS,
} from './report.ts'

/** Maximum number of rows of a table without --top; JSON and CSV have all rows. */
export const MAX_ROWS = 1000

const SORTS = {
  ...TRAFFIC_SORTS,
  uptime: 'uptime',
  cid: 'number',
  subs: 'subscriptions',
} as const

/** The values of the option `state` of CONNZ. */
const STATE_CODES = {open: 0, closed: 1, all: 2} as const
type State = keyof typeof STATE_CODES

export const connectionFlags = {
  sort: sortFlag(SORTS, 'subs'),
  subject: textOrNoneFlag('SUBJECT', 'Only connections with a subscription to this subject'),
  username: textOrNoneFlag(
    'USER',
    'Only connections of this user; in operator mode, its public key',
  ),
  state: Flags.option({options: Object.keys(STATE_CODES) as State[]})({
    summary: 'Open connections, closed ones, or both (default open)',
  }),
  'closed-reason': textOrNoneFlag(
    'REASON',
    'Only closed connections whose reason contains this text, ignoring case',
  ),
}

type Criteria = {
  subject?: string
  username?: string
  state?: State
  'closed-reason'?: string
  account?: string
  filter?: string
  archive?: string
}

type Options = Criteria & {
  sort: keyof typeof SORTS
  reverse?: boolean
  top?: number
  csv?: boolean
  json?: boolean
}

/** The fields of a connection that reports use. */
export const CONNECTION = {
  ...integerFields('cid', 'in_msgs', 'out_msgs', 'in_bytes', 'out_bytes', 'subscriptions'),
  // In operator mode, `account` is a public key, and `name_tag` the name.
  ...textFields('kind', 'ip', 'start', 'stop', 'reason', 'name', 'account', 'name_tag'),
  port: 0,
}

/**
 * Names in a --filter expression: the fields of a connection, its server, and `conns` for the whole
 * connection.
 */
function compileCondition(source: string): Condition {
  const fields = loadServerFields('connection')
  const server = objectType(loadServerFields('server'), true)
  return new Condition(
    source,
    objectType({...fields, server, conns: objectType(fields, true)}, true),
    '--filter',
  )
}

/** The request options for these criteria, and a filter for what servers cannot filter. */
function selectConnections(criteria: Criteria) {
  const {subject, username, account, filter} = criteria
  const reason = criteria['closed-reason']?.toLowerCase() ?? ''
  const state = criteria.state ?? (reason ? 'closed' : 'open')
  if (reason && state === 'open') {
    throw new UsageError('--closed-reason needs --state closed or all')
  }
  if (criteria.archive && state !== 'open') {
    throw new UsageError('an archive has no closed connections', 'omit --state and --closed-reason')
  }

  const condition = filter === undefined ? undefined : compileCondition(filter)

  const matches = (connection: Json, server: ServerInfo): boolean => {
    if (criteria.archive && !matchesArchived(connection, criteria)) return false
    const hasReason = !reason || fitToModel(connection.reason, '').toLowerCase().includes(reason)
    if (!condition) return hasReason

    const scope = {...connection, server, conns: connection}
    // The observer collects what `checkAgainstData` needs to find mistakes in the expression.
    condition.observer.observe(scope)
    return hasReason && condition.holds(scope)
  }

  return {
    state,
    requestOptions: {
      auth: true,
      state: STATE_CODES[state],
      subscriptions: condition !== undefined,
      filter_subject: subject,
      user: username,
      acc: account,
    },
    matches,
    condition,
  }
}

/** Archives of the Go client have the details of subscriptions, and no users. */
const SUBSCRIPTIONS = {subscriptions_list: [''], subscriptions_list_detail: [{subject: ''}]}

/** The filters that a running server applies itself. */
function matchesArchived(connection: Json, {username, subject}: Criteria): boolean {
  if (username && connection.authorized_user !== username) return false
  if (!subject) return true
  const {subscriptions_list: list, subscriptions_list_detail: details} = fitToModel(
    connection,
    SUBSCRIPTIONS,
  )
  const subjects = [...list, ...details.map((one) => one.subject)]
  if (connection.subscriptions && subjects.length === 0) {
    throw new UsageError('--subject: the archive does not have the subscriptions of connections')
  }
  return subjects.some((one) => overlap(one, subject))
}

type Row = ReturnType<typeof toConnectionRow>

/**
 * In the row, `number` is the id of the connection, for sorting. `cid` is that id as it is shown:
 * `12`, or `L12` for a leaf node.
 *
 * @param now time of the response by the server's clock
 */
export function toConnectionRow(connection: Json, server: ServerInfo, now: unknown) {
  const {cid, kind, ip, port, start, stop, ...fields} = pickModelFields(connection, CONNECTION)
  return {
    ...fields,
    number: cid,
    cid: `${kind === 'Leafnode' ? 'L' : ''}${cid}`,
    server: server.name,
    cluster: server.cluster,
    address: address(ip, port),
    uptime: nanosecondsBetween(start, stop || now),
  }
}

export type ConnectionRecord = Connection & {server: ServerInfo}

export const accountName = (account: string, {name_tag}: {name_tag?: string}): string =>
  name_tag || account

const COLUMNS: Columns<Row> = {
  cid: 'CID',
  name: 'Name',
  server: 'Server',
  cluster: 'Cluster',
  address: 'IP',
  account: ['Account', accountName],
  uptime: ['Uptime', nanoDuration],
  in_msgs: 'In Msgs',
  out_msgs: 'Out Msgs',
  in_bytes: ['In Bytes', bytes],
  out_bytes: ['Out Bytes', bytes],
  subscriptions: 'Subs',
  reason: 'Reason',
}
const SUMS = ['in_msgs', 'out_msgs', 'in_bytes', 'out_bytes', 'subscriptions'] as const
/** Of all connections that match. */
type Totals = {count: number} & Record<(typeof SUMS)[number], Integer>

/** Keeps the first rows of an order. Memory holds only about twice as many. */
function createTopRows<R>(order: Order<R> & {top: number}) {
  let rows: R[] = []
  const ranked = () => rank(rows, order)
  const add = (row: R) => {
    rows.push(row)
    if (rows.length > 2 * order.top + 100) rows = ranked()
  }
  return {add, ranked}
}

/**
 * The totals include connections beyond --top.
 *
 * @throws UsageError for contradicting criteria or an invalid filter
 */
export function connectionReport(
  options: Options,
): (ask: AskForReport) => Promise<ServerReport<ConnectionRecord[]>> {
  const {sort, reverse, csv, json} = options
  const {matches, condition, state, requestOptions} = selectConnections(options)
  const top = options.top ?? (csv || json ? Infinity : MAX_ROWS)
  return async (ask) => {
    const order: Order<Row> = {by: SORTS[sort], ties: ['server', 'number'], reverse}
    // Rows have a `record` only with --json, where it is the result.
    const topConnections = createTopRows<Row & {record?: ConnectionRecord}>({...order, top})
    const totals: Totals = {count: 0, ...integerFields(...SUMS)}
    const serverRowsById = new Map<string, {server: string; cluster: string; connections: number}>()
    // Whether any connection names its user; undefined while there are no connections.
    let hasUsers: boolean | undefined

    await ask(
      'CONNZ',
      {...requestOptions, ...(json ? {subscriptions: true} : {})},
      ({server, data}: ServerResponse) => {
        const serverRow = serverRowsById.get(server.id) ?? {
          server: server.name,
          cluster: server.cluster,
          connections: 0,
        }

        for (const connection of fitToModel(data.connections, [{}]) as Json[]) {
          hasUsers ||= Boolean(connection.authorized_user)
          if (!matches(connection, server)) continue
          const row = toConnectionRow(connection, server, data.now)
          topConnections.add(json ? {...row, record: {...(connection as Connection), server}} : row)
          for (const field of SUMS) totals[field] = plus(totals[field], row[field])
          totals.count++
          serverRow.connections++
        }

        if (serverRow.connections > 0) serverRowsById.set(server.id, serverRow)
      },
    )

    if (options.archive && options.username && hasUsers === false) {
      throw new UsageError('--username: the archive does not have the users of connections')
    }

    const warnings: string[] = []
    condition?.checkAgainstData(
      'connection',
      totals.count > 0,
      forwardTo(({text}) => warnings.push(text)),
    )

    const rows = topConnections.ranked()
    const {count} = totals
    const table = connectionTable(rows, totals, sort, state)
    const perServer = reportTable(
      'Connections per server',
      {server: 'Server', cluster: 'Cluster', connections: 'Connections'},
      rank([...serverRowsById.values()], {by: 'connections', ties: ['server']}),
    )

    return {
      warnings,
      hasNoConnections: count === 0,
      csv: table.csv,
      text: () => (count === 0 ? 'No connections' : join([table.text(), perServer.text()], '\n\n')),
      result: rows.map(({record}) => record!),
    }
  }
}

function connectionTable(rows: Row[], {count, ...sums}: Totals, sort: string, state: State) {
  return reportTable(
    `Top ${formatNumber(rows.length)} Connections out of ${formatNumber(count)} by ${sort}`,
    COLUMNS,
    rows,
    {
      hidden: state === 'open' ? ['reason'] : [],
      totals:
        count > 1 ? {...sums, name: `Totals for ${formatNumber(count)} connections`} : undefined,
      // The beginning of an id is enough to tell servers apart.
      shorten: rows.every(({server}) => isServerId(server)) ? ['server', 'name'] : ['name'],
      drop: [
        'cluster',
        'out_bytes',
        'in_bytes',
        'uptime',
        'account',
        'out_msgs',
        'in_msgs',
        'address',
      ],
    },
  )
}
