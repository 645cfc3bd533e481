import {CliError, ExitCode} from '#core/base/errors.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {counted, formatNumber} from '#core/output/human.ts'

/** The unit in which messages are counted; undefined for a single one. */
export type Unit = 'line' | 'record' | 'message' | undefined

/**
 * Messages that are not stored, or may not be, grouped by reason. The `number` of a message is its
 * position in the input, from 1: that of its line or record, or of its copy with --count.
 */
export class Refusals {
  count = 0
  /** The first one in the order of the input. */
  first?: {number: number; error: CliError}
  private readonly byReason = new Map<string, {error: CliError; numbers: [number, ...number[]]}>()
  private readonly unit: Unit

  constructor(unit: Unit) {
    this.unit = unit
  }

  add(number: number, error: CliError): void {
    this.count++
    if (!this.first || number < this.first.number) this.first = {number, error}
    const reason = this.byReason.get(error.message)
    if (reason) reason.numbers.push(number)
    else this.byReason.set(error.message, {error, numbers: [number]})
  }

  /** `line 17: wrong last sequence: 9 (10071)` */
  describe(number: number, {message}: CliError): string {
    return this.unit ? `${this.unit} ${formatNumber(number)}: ${message}` : message
  }

  /** One line per reason: `Not stored: lines 3-5, 7: maximum messages exceeded (10077)`. */
  describeByReason(): string[] {
    const list = [...this.byReason.values()]
    for (const {numbers} of list) numbers.sort((a, b) => a - b)
    list.sort((a, b) => a.numbers[0] - b.numbers[0])
    return list.map(({error, numbers}) => {
      // `why` is the message without "it may or may not be stored".
      const [outcome, why] =
        error instanceof UnknownOutcomeError
          ? ['May or may not be stored', error.why]
          : ['Not stored', error.message]
      return `${outcome}: ${this.unit}${numbers.length > 1 ? 's' : ''} ${formatRanges(numbers)}: ${why}`
    })
  }

  /**
   * The error after stopping at the first refusal. If messages were stored, the exit code is 9,
   * unless the refusal has a more specific one than 1 (Failed) or 2 (Usage).
   */
  createStoppedError(stored: number): CliError {
    const {error, number} = this.first!
    const exitCode =
      stored > 0 && error.exitCode <= ExitCode.Usage ? ExitCode.Partial : error.exitCode
    return new CliError(this.describe(number, error), {exitCode, hint: error.hint, cause: error})
  }

  /** The error after --keep-going. Reasons can differ, so any stored message gives exit code 9. */
  createSummaryError(stored: number): CliError {
    const {error: first} = this.first!
    const exitCode = stored > 0 ? ExitCode.Partial : first.exitCode
    const all = counted(this.count + stored, this.unit ?? 'message')
    const unknown = [...this.byReason.values()]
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
function formatRanges(numbers: number[]): string {
  const parts: [number, number][] = []
  for (const number of numbers) {
    const lastRange = parts.at(-1)
    if (lastRange && number <= lastRange[1] + 1) lastRange[1] = number
    else parts.push([number, number])
  }

  return parts
    .map(([from, to]) =>
      from === to ? formatNumber(from) : `${formatNumber(from)}-${formatNumber(to)}`,
    )
    .join(', ')
}
