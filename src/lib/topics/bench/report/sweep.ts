// A sweep repeats a stage of a plan file with several values of its fields, such as `size`. This
// file makes a table of its results, for the terminal and HTML, with a row for each combination of
// values and each job of the stage. `nats bench compare` puts results of several files in a row.
// A saved result has no field for its sweep, so the stage and the values are parsed from its name.

import {renderTable} from '#core/output/layout/table.ts'
import {join, styled, type Text} from '#core/output/sanitize.ts'
import {
  FAILED_MESSAGE_COUNTS,
  type FigureName,
  formatCell,
  getFigure,
  summarizeFigure,
} from '../result/figures.ts'
import type {BenchmarkResult} from '../result/result.ts'
import {describeLatencies, selectConsumerColumns} from '../result/selection.ts'
import {LIMITS} from './search.ts'

export type Sweep = {stage: string; rows: SweepRow[]}
/** `values` is by field. The row has a result for each file; undefined if that lacks the row. */
export type SweepRow = {values: Map<string, string>; resultsByFile: (BenchmarkResult | undefined)[]}

/** The stage, the values of the sweep and the job: `sizing replicas=3 size=1KiB: js pub async`. */
const SWEPT_NAME = /^(.+?)( [\w.-]+=.+): (.+)$/
/** One value. It can have spaces, and ends before the next field. */
const FIELD_AND_VALUE = / ([\w.-]+)=(.+?)(?= [\w.-]+=|$)/g

/** The name of the job is kept among the values of a row, as if it were a field. */
const JOB_FIELD = 'job'

export const isSwept = ({name = ''}: BenchmarkResult): boolean => SWEPT_NAME.test(name)

export function listSweeps(resultsByFile: BenchmarkResult[][]): Sweep[] {
  const rowsByStage = new Map<string, Map<string, SweepRow>>()
  for (const [i, results] of resultsByFile.entries()) {
    const swept = results.filter(isSwept)
    const jobs = new Set(swept.map(({name}) => parseSweptName(name!).job))
    for (const result of swept) {
      // A field of one job begins with the name of the job: `js pub async.size`. FIELD_AND_VALUE
      // allows no spaces in a field, so this one is changed to `js-pub-async.size` before parsing.
      let name = result.name!
      for (const job of jobs) name = name.replaceAll(` ${job}.`, ` ${job.replaceAll(' ', '-')}.`)
      const {stage, values, job} = parseSweptName(name)
      values.set(JOB_FIELD, job)

      const rowsByName = rowsByStage.getOrInsert(stage, new Map())
      const row = rowsByName.get(name) ?? {
        values,
        resultsByFile: resultsByFile.map(() => undefined),
      }
      row.resultsByFile[i] = result
      rowsByName.set(name, row)
    }
  }
  return [...rowsByStage].map(([stage, rows]) => ({stage, rows: [...rows.values()]}))
}

function parseSweptName(name: string) {
  const [, stage = '', assignments = '', job = ''] = SWEPT_NAME.exec(name)!
  const fields = [...assignments.matchAll(FIELD_AND_VALUE)]
  return {stage, values: new Map(fields.map(([, field, value]) => [field!, value!])), job}
}

/**
 * The fields that tell the rows apart; the name of the job counts as one. A single row shows all
 * fields of the sweep.
 */
export function listFields({rows}: Sweep): string[] {
  const fields = new Set(rows.flatMap(({values}) => [...values.keys()]))
  fields.delete(JOB_FIELD)
  const differs = (field: string) => new Set(rows.map(({values}) => values.get(field))).size > 1
  return rows.length > 1 ? [...fields, JOB_FIELD].filter(differs) : [...fields]
}

export const listResults = ({rows}: Sweep): BenchmarkResult[] =>
  rows.flatMap(({resultsByFile}) => resultsByFile.filter((result) => result !== undefined))

export const getRateFigure = ({highest_rate}: BenchmarkResult): FigureName =>
  highest_rate === undefined ? 'rate' : 'highest_rate'

const formatFigure = (result: BenchmarkResult | undefined, name: FigureName): string => {
  const value = result && summarizeFigure(result, name)?.value
  return value === undefined ? '' : formatCell(name, value)
}
const formatRateFigure = (result?: BenchmarkResult) =>
  formatFigure(result, result ? getRateFigure(result) : 'rate')

/** What has kept --find-rate from a higher rate, and whether its steps contradicted each other. */
function formatLimit({limit, unsteady, incomplete}: BenchmarkResult): string {
  if (incomplete) return 'incomplete'
  return `${limit?.by ?? ''}${unsteady ? ', unsteady' : ''}`
}

const DOUBT_MARKS = {
  '≥': 'the search ended before a rate had failed',
  '~': 'the system was unsteady, or the benchmark is incomplete',
}

/** The mark before a doubtful rate. It replaces the column `Limited By` if files are compared. */
function markDoubt(result: BenchmarkResult | undefined): keyof typeof DOUBT_MARKS | '' {
  if (result?.unsteady || result?.incomplete) return '~'
  return result?.limit?.by === 'ceiling' ? '≥' : ''
}

/** Describes how a result differs from that of the first file. */
export type Compare = (first: BenchmarkResult, other: BenchmarkResult) => string

type ComparedFiles = {files: string[]; compare: Compare}

type Column = [head: string, cell: (results: SweepRow['resultsByFile']) => string]

/**
 * Only the same row of different files is compared. The rows of one file differ on purpose.
 *
 * @param compared undefined for a single file, where each row has exactly one result
 */
export function toSweepTable(sweep: Sweep, compared?: ComparedFiles) {
  const results = listResults(sweep)
  const isAboveZero = (name: FigureName) => results.some((one) => summarizeFigure(one, name)?.value)
  const figures = (['p50', 'p99', ...FAILED_MESSAGE_COUNTS] as FigureName[]).filter(isAboveZero)
  figures.push(...selectConsumerColumns(results))
  const hasLimit = results.some(({limit, incomplete}) => limit || incomplete)

  const columns: Column[] = compared
    ? listComparedColumns(compared.files, compared.compare, figures)
    : [
        ['Messages/s', ([only]) => formatRateFigure(only)],
        ...figures.map(
          (name): Column => [getFigure(name).head, ([only]) => formatFigure(only, name)],
        ),
      ]
  if (hasLimit && !compared) columns.push(['Limited By', ([only]) => formatLimit(only!)])

  const fields = listFields(sweep)
  return {
    head: [...fields, ...columns.map(([head]) => head)],
    rows: sweep.rows.map(({values, resultsByFile}) => [
      ...fields.map((field) => values.get(field) ?? ''),
      ...columns.map(([, cell]) => cell(resultsByFile)),
    ]),
  }
}

function listComparedColumns(files: string[], compare: Compare, figures: FigureName[]): Column[] {
  const rates = files.flatMap((file, i): Column[] => {
    const ratio = (results: SweepRow['resultsByFile']) => {
      const first = results[0]
      const other = results[i]
      return first && other ? compare(first, other) : ''
    }
    const rate: Column = [file, (results) => markDoubt(results[i]) + formatRateFigure(results[i])]
    return i === 0 ? [rate] : [rate, ['Ratio', ratio]]
  })
  // These cells are wide, with a value for each file, so P50 is left out.
  const otherFigures = figures
    .filter((name) => name !== 'p50')
    .map(
      (name): Column => [
        getFigure(name).head,
        (results) => results.map((one) => formatFigure(one, name) || '-').join(' → '),
      ],
    )
  return [...rates, ...otherFigures]
}

/** What the rates mean, and what to do about a limit of the client. */
export function listSweepNotes(sweep: Sweep): string[] {
  const results = listResults(sweep)
  const isCompared = sweep.rows.some((row) => row.resultsByFile.length > 1)
  const notes = new Set<string>()
  for (const {plan} of results.filter(({plan}) => plan.findRate)) {
    const condition = plan.assertions?.join(', ') ?? 'no growing backlog'
    notes.add(`Highest rates with ${condition}`)
  }
  for (const result of results) {
    const {limit} = result
    const mark = isCompared && markDoubt(result)
    if (mark) notes.add(`${mark} ${DOUBT_MARKS[mark]}`)
    if (limit?.by === 'client') notes.add(`Limited by the client: ${limit.reason}`)
    if (limit?.by === 'system' && !isCompared) notes.add(`system: ${LIMITS.system}`)
  }
  return [...notes, ...describeLatencies(results)]
}

export function renderSweep(sweep: Sweep, compared?: ComparedFiles): Text {
  const {head, rows} = toSweepTable(sweep, compared)
  const droppableColumns = ['P50', 'P99']
  const renderWithNumberedFiles = () => {
    // Long file names move from the head to the title.
    const shortNames = new Map(compared?.files.map((file, i) => [file, `File ${i + 1}`]))
    const legend = [...shortNames].map(([file, shortName]) => `${shortName}: ${file}`)
    const shortHead = head.map((cell) => shortNames.get(cell) ?? cell)
    return renderTable([sweep.stage, ...legend].join(', '), shortHead, rows, {
      drop: droppableColumns,
      right: [...shortNames.values()],
    })
  }
  // If the table is too wide, numbered files are tried first, and only then are latencies dropped.
  const table = renderTable(sweep.stage, head, rows, {
    narrower: renderWithNumberedFiles,
    right: compared?.files,
  })
  return join([table, ...listSweepNotes(sweep).map((note) => styled`${note}`)], '\n')
}
