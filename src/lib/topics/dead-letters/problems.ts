import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {compareValues, type Integer, plus} from '#core/base/integers.ts'
import {Interrupted} from '#core/os/signals.ts'
import {counted, formatNumber} from '#core/output/human.ts'

/** How often each problem occurred. */
export function countEach(problems: Iterable<string>): Map<string, number> {
  const counts = new Map<string, number>()
  for (const problem of problems) counts.set(problem, (counts.get(problem) ?? 0) + 1)
  return counts
}

/**
 * Creates the error of a replay that cannot be planned.
 *
 * @param hint the way out
 */
export const refuse = (reason: string, hint: string): CliError =>
  new CliError(`${reason}: nothing was published`, {hint})

/** Shorter series of numbers are written out, so that they can be copied into a command. */
const MIN_RANGE = 20

/** `1 2 3 7 10-500` */
export function listNumbers(numbers: Integer[]): string {
  const series: Integer[][] = []
  for (const number of numbers.toSorted(compareValues)) {
    const last = series.at(-1)
    if (last && last.at(-1) === plus(number, -1)) last.push(number)
    else series.push([number])
  }

  return series
    .map((one) => (one.length < MIN_RANGE ? one.join(' ') : `${one[0]}-${one.at(-1)}`))
    .join(' ')
}

/** How much of the work is done. */
type Progress = {done: number; planned: number; noun: string}

/**
 * Creates the error of a command that stopped half-way: `stopped after 500 of 9,500 messages:
 * interrupted`.
 */
export function stoppedAfter(steps: Progress[], cause: unknown, result: object): CliError {
  const {message, hint, exitCode, stack} = describeError(cause)
  if (stack) throw cause

  const parts = steps
    .filter(({planned}) => planned > 0)
    .map(({done, planned, noun}) => `${formatNumber(done)} of ${counted(planned, noun)}`)
  const isPartial = steps.some(({done}) => done > 0) && !(cause instanceof Interrupted)

  return new CliError(`stopped after ${parts.join(' and ')}: ${message}`, {
    exitCode: isPartial ? ExitCode.Partial : exitCode,
    hint,
    result,
  })
}
