import {failEmptyReportLikeGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {ExitCode} from '#core/base/errors.ts'
import {type Integer, isInteger, maxOfList, plus} from '#core/base/integers.ts'
import {parseNanoseconds} from '#core/base/units.ts'
import {NatsCommand} from '#core/command.ts'
import {countArg, countFlag, examples, Flags, type FlagValues} from '#core/flags/flags.ts'
import {type Order, rank} from '#core/flags/rank.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import {type Cell, renderTable} from '#core/output/layout/table.ts'
import {pad, textWidth} from '#core/output/layout/width.ts'
import {watchReport} from '#core/output/live/watch.ts'
import {toWarning} from '#core/output/reporter.ts'
import type {Text} from '#core/output/sanitize.ts'
import {checkAccountExists} from '#core/system-api/account-id.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {csvAndWatch, selected, selection, sourceFlags} from '#core/system-api/flags.ts'
import {
  type AskedAs,
  describeFaults,
  describeUnchecked,
  type EndpointKind,
  requireAllServers,
} from '#core/system-api/servers.ts'

export {type Order, rank, sortFlag} from '#core/flags/rank.ts'

export const viewFlags = {
  reverse: Flags.boolean({char: 'R', summary: 'Reverse the order of the rows'}),
  top: countFlag({summary: 'Show only this many rows: the largest numbers, or the first names'}),
  ...csvAndWatch,
}

export const reportFlags = {...viewFlags, ...selection, ...sourceFlags}

export const reportArgs = {
  limit: countArg({description: 'Stop after responses from this many servers (default: all)'}),
}

/** Maps values of --sort to the traffic counters that the rows of several reports have. */
export const TRAFFIC_SORTS = {
  'in-bytes': 'in_bytes',
  'out-bytes': 'out_bytes',
  'in-msgs': 'in_msgs',
  'out-msgs': 'out_msgs',
} as const

type ReportFlags = FlagValues<typeof reportFlags>

/** Sends a request to all selected servers. Missing servers are reported at the end. */
export type AskForReport = (
  kind: EndpointKind,
  options: object,
  read: (answer: ServerResponse) => void,
) => Promise<void>

export type ServerReport<T = unknown> = {
  text: () => Text
  csv: () => string
  warnings?: string[]
  /** Set by a report on connections if none matches. */
  hasNoConnections?: boolean
  /** The output of --json. */
  result: T
}

/** Base of the commands that report on servers. */
export abstract class ReportCommand extends NatsCommand {
  static override goClient: GoCompatibility = {successes: [ExitCode.Partial]}

  /** Whose view the report shows: that of the system account, of the user's account, or either. */
  protected readonly askedAs: AskedAs = 'either'

  static override contradictions = [{csv: ['json', 'watch'], archive: ['watch']}]

  /**
   * Prints a report: once, or repeatedly with --watch.
   *
   * @param limit a request ends after responses from this many servers; 0 or undefined for all
   * @param create its `unchecked` has the servers that --monitor has left out of requests so far
   * @throws CliError if some servers (9) or all of them are missing
   */
  protected async report<T>(
    flags: ReportFlags & {account?: string},
    limit: number | undefined,
    create: (ask: AskForReport, unchecked: ReadonlySet<string>) => Promise<ServerReport<T>>,
  ) {
    const servers = await this.servers(flags, this.askedAs)

    // `notes` is for --watch, which shows missing servers with the warnings instead of failing.
    const createOnce = async () => {
      const faults: AnswerFault[] = []
      const unchecked = new Set<string>()
      const ask: AskForReport = async (kind, options, read) => {
        const outcome = await servers.ask(
          {kind, options, select: selected(flags), expect: limit || undefined},
          read,
        )
        const serversWithFault = faults.map(({server}) => server)
        faults.push(...outcome.faults.filter(({server}) => !serversWithFault.includes(server)))
        for (const name of outcome.unchecked ?? []) unchecked.add(name)
      }

      const report = await create(ask, unchecked)
      const aboutAccount = flags.account ? await checkAccountExists(servers, flags.account) : []
      const warnings = [
        ...aboutAccount.map(toWarning),
        ...(report.warnings ?? []).map(toWarning),
        ...describeUnchecked([...unchecked]).map((text) => ({text})),
      ]
      const faultNotes =
        faults.length > 0 ? [{text: `Not included: ${describeFaults(faults)}`}] : []
      return {...report, warnings, faults, notes: [...warnings, ...faultNotes]}
    }

    if (flags.watch !== undefined) {
      await watchReport(createOnce, {
        interval: flags.watch,
        interrupt: this.interrupt,
        json: this.jsonOutput,
        reporter: this.reporter,
      })
      return undefined
    }

    const {text, csv, result, faults, warnings, hasNoConnections} = await createOnce()
    // `log` adds the final line break again.
    if (flags.csv) this.log(csv().slice(0, -1))
    else this.log(text)

    warnings.forEach(this.reporter.report)
    if (hasNoConnections) failEmptyReportLikeGoClient()
    return requireAllServers(result, faults)
  }
}

type CsvValue = Integer | string | boolean
type Field<R> = keyof R & string

/**
 * The fields of a row that are shown: `{name: 'Name', mem: ['Memory', bytes]}`. Texts and counts
 * need no format. CSV has the names of the fields and raw values instead.
 */
export type Columns<R> = {
  [F in Field<R>]?:
    | string
    | [title: string, show: (value: Exclude<R[F], undefined>, row: R) => string]
}

type Format = (value: unknown, row: object) => string

const formatPlain: Format = (value) => (isInteger(value) ? formatNumber(value) : String(value))

export type TableLayout<R> = {
  /** The last row; a text is shown as it is. */
  totals?: {[F in keyof R]?: R[F] | string}
  /** The first columns, which are empty if they repeat the row above. */
  grouped?: Field<R>[]
  /** Columns that are only in CSV. */
  hidden?: Field<R>[]
  /** Shown for undefined values, except in the totals (default ''). */
  unknown?: string
  /** Columns that may be shortened to fit the terminal, in this order. */
  shorten?: Field<R>[]
  /** Columns that may be omitted if that is not enough, in this order. */
  drop?: Field<R>[]
}

/**
 * The rows in the responses to one request, as a table. `totals` gets all rows, also those beyond
 * --top.
 */
type RowReport<R> = Omit<TableLayout<R>, 'totals'> & {
  kind: EndpointKind
  options?: object
  rowsOf: (answer: ServerResponse) => R[]
  order: Order<R>
  title: string
  columns: Columns<R>
  totals?: (rows: R[]) => TableLayout<R>['totals']
  /** Rows for which this is false are only in the table. */
  isData?: (row: R) => boolean
}

/** Returns the function that `ReportCommand.report` calls to create the report. */
export const rowReport =
  <R extends object>({
    kind,
    options = {},
    rowsOf,
    order,
    title,
    columns,
    totals,
    isData,
    ...layout
  }: RowReport<R>) =>
  async (ask: AskForReport): Promise<ServerReport<R[]>> => {
    const allRows: R[] = []
    await ask(kind, options, (answer) => allRows.push(...rowsOf(answer)))
    const {text} = reportTable(title, columns, rank(allRows, order), {
      ...layout,
      totals: totals?.(allRows),
    })
    const result = rank(isData ? allRows.filter(isData) : allRows, order)
    return {text, csv: reportTable(title, columns, result).csv, result}
  }

/** Rows as a table and as CSV, which has no totals and repeats grouped columns. */
export const reportTable = <R extends object>(
  title: string,
  columns: Columns<R>,
  rows: R[],
  options: TableLayout<R> = {},
): Pick<ServerReport, 'text' | 'csv'> => ({
  text: () => renderRows(title, columns, rows, options),
  csv: () =>
    renderCsv(
      Object.keys(columns),
      rows.map((row) => Object.keys(columns).map((field) => row[field as Field<R>] as CsvValue)),
    ),
})

function renderRows<R extends object>(
  title: string,
  allColumns: Columns<R>,
  rows: R[],
  options: TableLayout<R>,
): Text {
  const {totals, grouped = [], hidden = [], unknown = '', shorten = [], drop = []} = options
  const shown = (Object.entries(allColumns) as [Field<R>, string | [string, Format]][]).filter(
    ([field]) => !hidden.includes(field),
  )
  const columns = shown.map(([field, column]) => {
    const [head, show] = typeof column === 'string' ? [column, formatPlain] : column
    return {head, field, show}
  })

  const formatCell = (row: object, field: string, show: Format, ifUndefined: string): Cell => {
    const value = (row as {[field: string]: unknown})[field]
    return value === undefined ? ifUndefined : show(value, row)
  }

  const formatRow = (row: R, above: R | undefined) => {
    const repeated = above ? listRepeatedFields(grouped, row, above) : []
    return columns.map(({field, show}) =>
      repeated.includes(field) ? '' : formatCell(row, field, show, unknown),
    )
  }

  const titlesOf = (fields: Field<R>[]) =>
    fields.flatMap((field) => columns.find((column) => column.field === field)?.head ?? [])

  return renderTable(
    title,
    columns.map(({head}) => head),
    rows.map((row, i) => formatRow(row, rows[i - 1])),
    {
      totals:
        totals &&
        columns.map(({field, show}) =>
          formatCell(totals, field, typeof totals[field] === 'string' ? String : show, ''),
        ),
      shorten: titlesOf(shorten),
      drop: titlesOf(drop),
    },
  )
}

/** The fields before the first one in which the two rows differ. */
function listRepeatedFields<R>(fields: Field<R>[], row: R, above: R): Field<R>[] {
  const firstDifferent = fields.findIndex((field) => row[field] !== above[field])
  return firstDifferent === -1 ? fields : fields.slice(0, firstDifferent)
}

/** The total of each of these fields over all rows. */
export const sum = <R, F extends keyof R>(rows: (R & {[field in F]: Integer})[], fields: F[]) =>
  Object.fromEntries(
    fields.map((field) => [
      field,
      rows.reduce((total, row) => plus(total, row[field]), 0 as Integer),
    ]),
  ) as {[field in F]: Integer}

/** `127.0.0.1:4222`, `[::1]:4222`, or '' without a host. */
export const address = (host: string, port: number): string =>
  host === '' ? '' : `${host.includes(':') ? `[${host}]` : host}:${port}`

/** Nanoseconds between two RFC 3339 times; 0 if one is missing. */
export function nanosecondsBetween(start: unknown, end: unknown): number {
  const elapsed = Date.parse(String(end)) - Date.parse(String(start))
  return elapsed > 0 ? elapsed * 1e6 : 0
}

/** Nanoseconds of a duration such as `45.5µs`; 0 for any other text. */
export const toNanoseconds = (text: string): Integer => parseNanoseconds(text) ?? 0

/** The number of different names, not counting the empty one. */
export const formatDistinctCount = (names: string[]): string =>
  String(new Set(names.filter(Boolean)).size)

const MAX_BAR_WIDTH = 30

/** Base of the commands that show one figure of each server as a bar. */
export abstract class UsageReport extends ReportCommand {
  static override examples = examples('', '--top 5 --json')
  static override args = reportArgs
  static override flags = reportFlags

  /** @param field the field in STATSZ responses */
  protected async reportUsage(
    title: string,
    field: 'cpu' | 'mem',
    show: (value: number) => string,
  ) {
    const {args, flags} = await this.parse(UsageReport)
    return this.report(flags, args.limit, async (ask) => {
      const servers: {server: string; value: number}[] = []
      await ask('STATSZ', {}, ({server, data}) => {
        servers.push({server: server.name, value: fitToModel(data[field], 0)})
      })

      const {reverse, top} = flags
      const rows = rank(servers, {by: 'value', ties: ['server'], reverse, top})
      const max = maxOfList(rows.map(({value}) => value))
      const nameWidth = maxOfList(rows.map(({server}) => textWidth(server)))
      const bars = rows.map(({server, value}) => {
        const length = max > 0 ? Math.round((MAX_BAR_WIDTH * value) / max) : 0
        return `  ${pad(server, nameWidth, true)}: ${'█'.repeat(length) || '▏'} (${show(value)})`
      })
      const csvRows = rows.map(({server, value}) => ({server, [field]: value}))

      return {
        text: () => [`${title}\n`, ...bars].join('\n'),
        // CSV does not use the titles.
        csv: reportTable<{[field: string]: string | number}>(
          title,
          {server: 'Server', [field]: ''},
          csvRows,
        ).csv,
        result: Object.fromEntries(rows.map(({server, value}) => [server, value])) as {
          [server: string]: number
        },
      }
    })
  }
}

/** The headings in the help of reports with many flags. */
export const reportGroups = {
  Filtering: [
    'account',
    'subject',
    'username',
    'state',
    'closed-reason',
    'filter',
    'stream',
    'consumer',
    'js-enabled',
    'server-only',
  ],
  'Showing the report': ['sort', 'reverse', 'top', 'csv', 'watch'],
  'Choosing servers': ['host', 'cluster', 'tags', 'archive', 'monitor'],
}
