// The results of a sweep as a table with one row for each combination, for the terminal and HTML. A
// saved result has no field for its sweep, so the stage and the values are parsed from its name.
// If the jobs use --find-rate (a search), the table also says what has limited each rate.

import {renderTable} from '#core/output/layout/table.ts'
import {join, styled, type Text} from '#core/output/sanitize.ts'
import {
  FAILURES,
  type FigureName,
  formatCell,
  getFigure,
  summarizeFigure,
} from '../result/figures.ts'
import type {BenchmarkResult} from '../result/result.ts'
import {describeLatencies, selectConsumerColumns} from '../result/selection.ts'
import {LIMITS} from './search.ts'

/** A stage of a plan that was repeated with several values. */
export type Sweep = {stage: string; rows: SweepRow[]}
/** `results` has one for each file, or undefined if that lacks the row. */
export type SweepRow = {values: Map<string, string>; results: (BenchmarkResult | undefined)[]}

/** The stage, the values of the sweep and the job: `sizing replicas=3 size=1KiB: js pub async`. */
const SWEPT_NAME = /^(.+?)( [\w.-]+=.+): (.+)$/
/** One value. It can have spaces, and ends before the next field. */
const FIELD_AND_VALUE = / ([\w.-]+)=(.+?)(?= [\w.-]+=|$)/g

const JOB = 'job'

export const isSwept = ({name = ''}: BenchmarkResult): boolean => SWEPT_NAME.test(name)

/** @param files the results of each file */
export function listSweeps(files: BenchmarkResult[][]): Sweep[] {
  const stages = new Map<string, Map<string, SweepRow>>()
  for (const [i, results] of files.entries()) {
    const swept = results.filter(isSwept)
    const jobs = new Set(swept.map(({name}) => parseSweptName(name!).job))
    for (const result of swept) {
      // The sweep of a job has fields such as `js pub async.size`, but FIELD_AND_VALUE allows no
      // spaces in a field. So that one becomes `js-pub-async.size`.
      let name = result.name!
      for (const job of jobs) name = name.replaceAll(` ${job}.`, ` ${job.replaceAll(' ', '-')}.`)
      const {stage, values, job} = parseSweptName(name)
      values.set(JOB, job)

      const rows = stages.get(stage) ?? new Map<string, SweepRow>()
      const row = rows.get(name) ?? {values, results: files.map(() => undefined)}
      row.results[i] = result
      rows.set(name, row)
      stages.set(stage, rows)
    }
  }
  return [...stages].map(([stage, rows]) => ({stage, rows: [...rows.values()]}))
}

function parseSweptName(name: string) {
  const [, stage = '', label = '', job = ''] = SWEPT_NAME.exec(name)!
  const fields = [...label.matchAll(FIELD_AND_VALUE)]
  return {stage, values: new Map(fields.map(([, field, value]) => [field!, value!])), job}
}

/**
 * The fields that tell the rows apart; the name of the job counts as one. A single row shows all
 * fields of the sweep.
 */
export function listFields({rows}: Sweep): string[] {
  const fields = new Set(rows.flatMap(({values}) => [...values.keys()]))
  fields.delete(JOB)
  const differs = (field: string) => new Set(rows.map(({values}) => values.get(field))).size > 1
  return rows.length > 1 ? [...fields, JOB].filter(differs) : [...fields]
}

export const listResults = ({rows}: Sweep): BenchmarkResult[] =>
  rows.flatMap(({results}) => results.filter((result) => result !== undefined))

export const getRateFigure = ({highest_rate}: BenchmarkResult): FigureName =>
  highest_rate === undefined ? 'rate' : 'highest_rate'

const formatFigure = (result: BenchmarkResult | undefined, name: FigureName): string => {
  const value = result && summarizeFigure(result, name)?.value
  return value === undefined ? '' : formatCell(name, value)
}
const formatRate = (result?: BenchmarkResult) =>
  formatFigure(result, result ? getRateFigure(result) : 'rate')

/** What has kept a search from a higher rate, and whether its steps contradicted each other. */
function formatLimit({limit, unsteady, incomplete}: BenchmarkResult): string {
  if (incomplete) return 'incomplete'
  return `${limit?.by ?? ''}${unsteady ? ', unsteady' : ''}`
}

const MARKS = {
  '≥': 'the search ended before a rate had failed',
  '~': 'the system was unsteady, or the benchmark is incomplete',
}

/** For compared sweeps, which have no column for the limit. */
function markDoubt(result: BenchmarkResult | undefined): keyof typeof MARKS | '' {
  if (result?.unsteady || result?.incomplete) return '~'
  return result?.limit?.by === 'ceiling' ? '≥' : ''
}

/** Describes how a result differs from that of the first file. */
export type Compare = (first: BenchmarkResult, other: BenchmarkResult) => string

type Column = [head: string, cell: (results: SweepRow['results']) => string]

/**
 * Only the same row of different files is compared. The rows of one file differ on purpose.
 *
 * @param compared the names of the files, if there are several
 */
export function toSweepTable(sweep: Sweep, compared?: {files: string[]; compare: Compare}) {
  const results = listResults(sweep)
  const has = (name: FigureName) => results.some((one) => summarizeFigure(one, name)?.value)
  const figures = (['p50', 'p99', ...FAILURES] as FigureName[]).filter(has)
  figures.push(...selectConsumerColumns(results))
  const hasLimit = results.some(({limit, incomplete}) => limit || incomplete)

  const columns: Column[] = compared
    ? listComparedColumns(compared.files, compared.compare, figures)
    : [
        ['Messages/s', ([one]) => formatRate(one)],
        ...figures.map(
          (name): Column => [getFigure(name).head, ([one]) => formatFigure(one, name)],
        ),
      ]
  if (hasLimit && !compared) columns.push(['Limited By', ([one]) => formatLimit(one!)])

  const fields = listFields(sweep)
  return {
    head: [...fields, ...columns.map(([head]) => head)],
    rows: sweep.rows.map(({values, results}) => [
      ...fields.map((field) => values.get(field) ?? ''),
      ...columns.map(([, cell]) => cell(results)),
    ]),
  }
}

function listComparedColumns(files: string[], compare: Compare, figures: FigureName[]): Column[] {
  const rates = files.flatMap((file, i): Column[] => {
    const ratio = (results: SweepRow['results']) => {
      const first = results[0]
      const other = results[i]
      return first && other ? compare(first, other) : ''
    }
    const rate: Column = [file, (results) => markDoubt(results[i]) + formatRate(results[i])]
    return i === 0 ? [rate] : [rate, ['Ratio', ratio]]
  })
  // These cells are wide, with a value for each file, so P50 is left out.
  const others = figures
    .filter((name) => name !== 'p50')
    .map(
      (name): Column => [
        getFigure(name).head,
        (results) => results.map((one) => formatFigure(one, name) || '-').join(' → '),
      ],
    )
  return [...rates, ...others]
}

/** What the rates mean, and what to do about a limit of the client. */
export function listSweepNotes(sweep: Sweep): string[] {
  const results = listResults(sweep)
  const isCompared = sweep.rows.some((row) => row.results.length > 1)
  const notes = new Set<string>()
  for (const {plan} of results.filter(({plan}) => plan.findRate)) {
    const condition = plan.assertions?.join(', ') ?? 'no growing backlog'
    notes.add(`Highest rates with ${condition}`)
  }
  for (const result of results) {
    const {limit} = result
    const mark = isCompared && markDoubt(result)
    if (mark) notes.add(`${mark} ${MARKS[mark]}`)
    if (limit?.by === 'client') notes.add(`Limited by the client: ${limit.reason}`)
    if (limit?.by === 'system' && !isCompared) notes.add(`system: ${LIMITS.system}`)
  }
  return [...notes, ...describeLatencies(results)]
}

export function renderSweep(sweep: Sweep, compared?: Parameters<typeof toSweepTable>[1]): Text {
  const {head, rows} = toSweepTable(sweep, compared)
  const drop = ['P50', 'P99']
  const renderWithNumberedFiles = () => {
    // Long file names move from the head to the title.
    const numbers = new Map(compared?.files.map((file, i) => [file, `File ${i + 1}`]))
    const legend = [...numbers].map(([file, number]) => `${number}: ${file}`)
    const shortHead = head.map((cell) => numbers.get(cell) ?? cell)
    return renderTable([sweep.stage, ...legend].join(', '), shortHead, rows, {
      drop,
      right: [...numbers.values()],
    })
  }
  // If the table is too wide, numbered files are tried first, and only then are latencies dropped.
  const table = renderTable(sweep.stage, head, rows, {
    narrower: renderWithNumberedFiles,
    right: compared?.files,
  })
  return join([table, ...listSweepNotes(sweep).map((note) => styled`${note}`)], '\n')
}
