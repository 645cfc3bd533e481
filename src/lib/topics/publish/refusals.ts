import {CliError, ExitCode} from '#core/base/errors.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {counted, formatNumber} from '#core/output/human.ts'

/** The unit in which messages are counted; undefined for a single one. */
export type Unit = 'line' | 'record' | 'message' | undefined

/** Messages that are not stored, or may not be, grouped by reason. */
export class Refusals {
  count = 0
  /** The first one in the order of the input. */
  first?: {number: number; error: CliError}
  private readonly reasons = new Map<string, {error: CliError; numbers: [number, ...number[]]}>()
  private readonly unit: Unit

  constructor(unit: Unit) {
    this.unit = unit
  }

  add(at: number, error: CliError): void {
    this.count++
    if (!this.first || at < this.first.number) this.first = {number: at, error}
    const reason = this.reasons.get(error.message)
    if (reason) reason.numbers.push(at)
    else this.reasons.set(error.message, {error, numbers: [at]})
  }

  /** `line 17: wrong last sequence: 9 (10071)` */
  text(at: number, {message}: CliError): string {
    return this.unit ? `${this.unit} ${formatNumber(at)}: ${message}` : message
  }

  /** One line per reason: `Not stored: lines 3-5, 7: maximum messages exceeded (10077)`. */
  list(): string[] {
    const list = [...this.reasons.values()]
    for (const {numbers} of list) numbers.sort((a, b) => a - b)
    list.sort((a, b) => a.numbers[0] - b.numbers[0])
    return list.map(({error, numbers}) => {
      const [outcome, why] =
        error instanceof UnknownOutcomeError
          ? ['May or may not be stored', error.why]
          : ['Not stored', error.message]
      return `${outcome}: ${this.unit}${numbers.length > 1 ? 's' : ''} ${ranges(numbers)}: ${why}`
    })
  }

  /** The error after stopping at the first refusal. */
  stopped(stored: number): CliError {
    const {error, number: at} = this.first!
    const exitCode =
      stored > 0 && error.exitCode <= ExitCode.Usage ? ExitCode.Partial : error.exitCode
    return new CliError(this.text(at, error), {exitCode, hint: error.hint, cause: error})
  }

  /** The error after continuing to the end. */
  partly(stored: number): CliError {
    const {error: first} = this.first!
    const exitCode = stored > 0 ? ExitCode.Partial : first.exitCode
    const all = counted(this.count + stored, this.unit ?? 'message')
    const unknown = [...this.reasons.values()]
      .filter(({error}) => error instanceof UnknownOutcomeError)
      .reduce((sum, {numbers}) => sum + numbers.length, 0)
    const uncertain = unknown > 0 ? ` or not confirmed (${formatNumber(unknown)} unconfirmed)` : ''
    return new CliError(`${formatNumber(this.count)} of ${all} not stored${uncertain}`, {
      exitCode,
      hint: first.hint,
      cause: first,
    })
  }
}

/** `3-5, 7` for sorted numbers. */
function ranges(numbers: number[]): string {
  const parts: [number, number][] = []
  for (const at of numbers) {
    const open = parts.at(-1)
    if (open && at <= open[1] + 1) open[1] = at
    else parts.push([at, at])
  }

  return parts
    .map(([from, to]) =>
      from === to ? formatNumber(from) : `${formatNumber(from)}-${formatNumber(to)}`,
    )
    .join(', ')
}
