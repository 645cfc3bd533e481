// Selects what all reports show: the columns of a table, the run that stands for a result, and the
// labels of several results.

import type {Totals} from '../measure/tally.ts'
import {type FigureName, getFigure, isFaultCount} from './figures.ts'
import type {BenchmarkResult, Run} from './result.ts'

/** Selects the figures to show as columns: those that were measured, and faults that occurred. */
export const selectColumns = (totals: Totals[], names: FigureName[]): FigureName[] =>
  names.filter((name) => {
    const values = totals.map(getFigure(name).read).filter((value) => value !== undefined)
    return isFaultCount(name) ? values.some((value) => value > 0) : values.length > 0
  })

/** The figures about consumers that a table of these results shows, if they were measured. */
export const selectConsumerColumns = (results: BenchmarkResult[]): FigureName[] =>
  selectColumns(
    results.flatMap(({runs}) => runs),
    ['backlog', 'redelivered'],
  )

/** What the latencies of a table measure: `js fetch: latency of fetch`. */
export function describeLatencies(results: BenchmarkResult[]): string[] {
  const lines = results.flatMap(({plan, runs}) =>
    runs.flatMap(({latency}) => (latency ? `${plan.kind}: latency of ${latency.of}` : [])),
  )
  return [...new Set(lines)]
}

/**
 * The run with the median rate and its index; the slower of the two middle runs if their number is
 * even.
 */
export function medianRun({runs}: BenchmarkResult): {run: Run; index: number} | undefined {
  const sorted = runs.map((run, index) => ({run, index})).sort((a, b) => a.run.rate - b.run.rate)
  return sorted[Math.floor((sorted.length - 1) / 2)]
}

/** A result in a report, and the result that it is compared with (`base`). */
export type LabelledResult = {
  result: BenchmarkResult
  label: string
  base: BenchmarkResult
  /** If several files are compared. */
  file?: string
}

/** Labels results with their names or numbers. All are compared with the first one. */
export function labelResults(results: BenchmarkResult[]): LabelledResult[] {
  const [base] = results
  if (!base) return []
  return results.map((result, i) => ({result, label: result.name ?? `result ${i + 1}`, base}))
}
