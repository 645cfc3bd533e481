// This file saves results as reports: CSV, latency distributions and HTML. Each format has a flag
// of the same name with the path. The paths are checked before a benchmark runs, and written after.

import {accessSync, constants, lstatSync, realpathSync, statSync} from 'node:fs'
import {basename, dirname, join, resolve} from 'node:path'
import {followsGoClient} from '#core/base/compat.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {findPipeOrDevice, followLink, statIfExists} from '#core/os/files.ts'
import {isOnlyFileWritable, watchReplacement, writeReport} from '#core/os/output-file.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {decodeHistogram, type LatencyStats, mergeLatencies, type Totals} from '../measure/tally.ts'
import type {ClientRole} from '../plan/plan.ts'
import {isUnmeasuredLoss, NOT_MEASURED} from '../result/figures.ts'
import type {BenchmarkResult, ComparisonFindings, Run} from '../result/result.ts'
import type {LabelledResult} from '../result/selection.ts'

type Report = {
  /** Completes the notice `Saved … PATH`. */
  title: string
  /** Returns undefined if there is nothing to write. */
  render(
    results: LabelledResult[],
    findings?: ComparisonFindings,
  ): string | undefined | Promise<string>
}

const listResults = (entries: LabelledResult[]): BenchmarkResult[] =>
  entries.map(({result}) => result)

const REPORTS = {
  csv: {title: 'metric data in csv file', render: (entries) => toCsv(listResults(entries))},
  hgrm: {title: 'latency distribution in file', render: (entries) => toHgrm(listResults(entries))},
  // `nats latency --histogram` has milliseconds, and --hgrm has microseconds.
  histogram: {
    title: 'latency distribution in file',
    render: (entries) => toHgrm(listResults(entries), NS_PER_MS),
  },
  html: {
    title: 'report in file',
    render: async (entries, findings) => (await import('./html/page.ts')).toHtml(entries, findings),
  },
} satisfies Record<string, Report>

type Format = keyof typeof REPORTS
export type ReportPaths = {[format in Format]?: string | undefined}

export type Reports = {
  /** Whether a report goes to stdout, so that the text of the result must go to stderr. */
  usesStdout: boolean
  /**
   * Writes each file completely or not at all. Returns a sentence about each.
   *
   * @param commandResult is printed with --json, even if a file cannot be written
   * @throws CliError that names the flag and the file
   */
  write(
    results: LabelledResult[],
    commandResult: unknown,
    findings?: ComparisonFindings,
  ): Promise<string[]>
}

/** Reports are readable for all users that the umask allows. */
const FILE_MODE = 0o666
/** Stands for stdout among the real paths of files, which are absolute. */
const STDOUT = '-'
const STDOUT_DESCRIPTOR = 1

/**
 * Checks that reports can be written, before a benchmark runs. Existing files are not changed yet.
 *
 * @throws UsageError that names the flag and the file
 */
export function prepareReports(paths: ReportPaths, reporter: Reporter, isJson = false): Reports {
  const files = (Object.keys(REPORTS) as Format[]).flatMap((format) => {
    const path = paths[format]
    return path === undefined
      ? []
      : [{format, path, target: resolveWritableTarget(`--${format}`, path)}]
  })

  checkDistinctTargets(files)

  const onStdout = files.find(({target}) => target === STDOUT)
  if (onStdout && isJson) {
    throw new UsageError(
      `--json and --${onStdout.format} would both write to stdout`,
      `give --${onStdout.format} a file name`,
    )
  }

  return {
    usesStdout: onStdout !== undefined,
    async write(results, commandResult, findings) {
      const notices: string[] = []
      for (const {format, path} of files) {
        const {title, render}: Report = REPORTS[format]
        const text = await render(results, findings)
        if (text === undefined) {
          notices.push(`Not saved: ${path}, because no latencies were measured`)
          continue
        }

        const informIfReplaced = watchReplacement(path, reporter)
        try {
          writeReport(path, text, FILE_MODE)
        } catch (error) {
          throw new CliError(
            `--${format}: cannot write ${quote(path)}: ${(error as Error).message}`,
            {result: commandResult},
          )
        }

        informIfReplaced()
        if (format !== onStdout?.format) notices.push(`Saved ${title} ${path}`)
      }
      return notices
    },
  }
}

/** Reports may share a pipe or device, but no two may share a regular file or stdout. */
function checkDistinctTargets(files: {format: Format; path: string; target: string}[]): void {
  for (const [i, {format, target, path}] of files.entries()) {
    const other = files.slice(0, i).find((earlier) => earlier.target === target)
    if (other && (target === STDOUT || isRegularOrMissing(target))) {
      throw new UsageError(
        `--${other.format} and --${format} write to the same file: ${quote(path)}`,
      )
    }
  }
}

/**
 * Checks that a path can be written. Returns STDOUT, or the real path, which identifies the file.
 */
function resolveWritableTarget(flag: string, path: string): string {
  const cannot = (why: string) => new UsageError(`${flag}: cannot write ${quote(path)}: ${why}`)
  if (path.includes('\0')) throw cannot('the name is invalid')

  const absolute = resolve(path)
  try {
    if (findPipeOrDevice(path) === STDOUT_DESCRIPTOR) return STDOUT
    if (path.endsWith('/') || statIfExists(path)?.isDirectory()) throw cannot('it is a folder')
    const target = followLink(absolute)
    const folder = dirname(target)
    if (!statSync(folder).isDirectory()) throw cannot(`${quote(folder)} is not a folder`)
    // A regular file is replaced by a new one, which needs a writable folder. Without that, the
    // file is overwritten. Pipes and devices are written to.
    const isReplaced = isRegularOrMissing(target) && !isOnlyFileWritable(target)
    accessSync(isReplaced ? folder : target, constants.W_OK)
    return join(realpathSync(folder), basename(target))
  } catch (error) {
    if (error instanceof UsageError) throw error
    const {code = '', message} = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') {
      throw cannot(`folder ${quote(dirname(absolute))} does not exist`)
    }
    if (code === 'EACCES' || code === 'EPERM') throw cannot('permission denied')
    throw cannot(code === 'EROFS' ? 'the file system is read-only' : message)
  }
}

const isRegularOrMissing = (path: string): boolean =>
  lstatSync(path, {throwIfNoEntry: false})?.isFile() ?? true

type CsvRow = {
  result: BenchmarkResult
  runId: string
  client: string
  totals: Totals
  backlog?: number
}
type CsvColumn = [head: string, cell: (row: CsvRow) => string | number]

const BASIC_COLUMNS: CsvColumn[] = [
  ['#RunID', ({runId}) => runId],
  ['ClientID', ({client}) => client],
  ['MsgCount', ({totals}) => totals.messages],
  ['MsgBytes', ({totals}) => totals.bytes],
  ['MsgsPerSec', ({totals}) => Math.round(totals.rate)],
  ['BytesPerSec', ({totals}) => totals.byte_rate.toFixed(6)],
  ['DurationSecs', ({totals}) => totals.seconds.toFixed(6)],
]

const LATENCIES: {[head: string]: keyof Omit<LatencyStats, 'of' | 'histogram' | 'count'>} = {
  Min: 'min',
  Avg: 'mean',
  Max: 'max',
  P50: 'p50',
  P90: 'p90',
  P99: 'p99',
  'P99.9': 'p999',
  StdDev: 'stddev',
}
const LATENCY_COLUMNS = Object.entries(LATENCIES).map(
  ([head, name]): CsvColumn => [
    `${head}LatencyMicroSecs`,
    ({totals}) => totals.latency?.[name]?.toFixed(6) ?? '',
  ],
)
const FAULT_COLUMNS: CsvColumn[] = [
  ['Errors', ({totals}) => totals.errors],
  ['NotSent', ({totals}) => totals.not_sent ?? ''],
  ['Unanswered', ({totals}) => totals.unanswered ?? ''],
]
const SENDING_ROLES: ClientRole[] = ['publisher', 'requester', 'putter']

/**
 * Renders a row for each client and run, with the columns of the Go client. Senders are named P0,
 * P1 and so on, and receivers S0, S1 and so on. We add the column `Lost`, and columns for other
 * faults if there are any. Each run ends with a row `total`, which for `pubsub` follows a row
 * `publishers`. With NATS_COMPAT=go these two rows are left out, because scripts for the Go client
 * add up all rows, and a loss that was not measured is an empty cell.
 */
export function toCsv(results: BenchmarkResult[]): string {
  const runs = results.flatMap((result) => result.runs)
  const clients = runs.flatMap((run) => run.clients)
  const hasLatency = [...runs, ...clients].some(({latency}) => latency)
  const hasFaults = clients.some((client) => client.errors || client.not_sent || client.unanswered)
  const hasBacklog = runs.some(({backlog}) => backlog !== undefined)
  const unmeasuredLossCell = followsGoClient() ? '' : NOT_MEASURED

  const columns = [...BASIC_COLUMNS]
  if (hasLatency) columns.push(...LATENCY_COLUMNS)
  columns.push([
    'Lost',
    ({result, totals}) => (isUnmeasuredLoss(result, 'lost') ? unmeasuredLossCell : totals.lost),
  ])
  if (hasFaults) columns.push(...FAULT_COLUMNS)
  if (hasBacklog) columns.push(['Backlog', ({backlog}) => backlog ?? ''])

  const rows = results.flatMap((result) =>
    result.runs.flatMap((run, i) => listRows(result, run, i)),
  )
  return renderCsv(
    columns.map(([head]) => head),
    rows.map((row) => columns.map(([, cell]) => cell(row))),
  )
}

function listRows(result: BenchmarkResult, run: Run, runIndex: number): CsvRow[] {
  const runNumber = result.runs.length > 1 ? runIndex + 1 : undefined
  const runId = [result.id, result.name, runNumber].filter((part) => part !== undefined).join('-')
  const nextNumber = {P: 0, S: 0}
  const rows = run.clients.map((totals): CsvRow => {
    const letter = SENDING_ROLES.includes(totals.role) ? 'P' : 'S'
    const client = `${letter}${nextNumber[letter]}`
    nextNumber[letter]++
    return {result, runId, client, totals}
  })
  if (followsGoClient()) return rows

  if (run.publishers) rows.push({result, runId, client: 'publishers', totals: run.publishers})
  return [...rows, {result, runId, client: 'total', totals: run, backlog: run.backlog}]
}

/** Lines from 0% to 50%, from 50% to 75%, and so on: the default of the HdrHistogram tools. */
const LINES_PER_HALF_DISTANCE = 5
const NS_PER_MICROSECOND = 1000

/**
 * Renders the latencies of all runs in the percentile format of HdrHistogram
 * (`Value Percentile TotalCount 1/(1-Percentile)`). With several results, each has its name in a
 * comment.
 *
 * @returns undefined if no latencies were measured
 */
export function toHgrm(
  results: BenchmarkResult[],
  nsPerUnit = NS_PER_MICROSECOND,
): string | undefined {
  const parts = results.flatMap(({name, plan, runs}) => {
    const latency = mergeLatencies(runs.map((run) => run.latency))
    if (!latency) return []
    const text = decodeHistogram(latency.histogram).outputPercentileDistribution(
      LINES_PER_HALF_DISTANCE,
      nsPerUnit,
    )
    const title = (name ?? plan.kind).replace(/\s/g, ' ')
    return [results.length > 1 ? `#[${title}: ${latency.of}]\n${text}` : text]
  })
  return parts.length > 0 ? parts.join('\n') : undefined
}
