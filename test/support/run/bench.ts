import {expect} from 'vitest'
import type {BenchmarkResult, Run} from '#topics/bench/result/result.ts'
import {type Nats, type Options, toWords, type Words} from './cli.ts'

export type Benchmark = {result: BenchmarkResult; run: Run; code: number | null; stderr: string}

/** Runs `nats bench … --json`, which prints its result even if it fails. `run` is the first run. */
export async function bench(nats: Nats, words: Words, options?: Options): Promise<Benchmark> {
  const {stdout, stderr, code} = await nats(['bench', ...toWords(words), '--json'], options)
  return {...readBenchmark(stdout, stderr), code}
}

export function readBenchmark(stdout: string, stderr: string): Omit<Benchmark, 'code'> {
  if (stdout === '') throw new Error(`no result: ${stderr}`)
  if (/^\(node:/m.test(stderr)) throw new Error(`a warning of Node: ${stderr}`)
  const result = JSON.parse(stdout) as BenchmarkResult
  return {result, run: result.runs[0]!, stderr}
}

/** The warnings of a result, except those about busy clients, which a busy machine causes. */
export const doubts = ({warnings}: BenchmarkResult): string[] =>
  warnings.filter((text) => !text.startsWith('The benchmark client is CPU-bound'))

/** The number of messages of each client. */
export const counts = ({clients}: Run): number[] => clients.map(({messages}) => messages)

/** This holds on a machine of any speed. */
export function expectNotAhead(run: Run, wanted: number): void {
  expect(run.rate).toBeLessThanOrEqual(1.01 * wanted)
}

/** Expects a run that is not ahead of its rate, and a warning if it is far behind. For timed tests. */
export function expectRate(run: Run, wanted: number, {warnings}: BenchmarkResult): void {
  expectNotAhead(run, wanted)

  // Without a growing backlog, slow last responses cause a warning only below half of the rate.
  const lowest = run.backlog_grew === false ? wanted / 2 : wanted
  const late = run.seconds - run.messages / lowest - run.latency!.min / 1e6
  if (late > 0.1) expect(warnings.join()).toContain('was not reached')
}
