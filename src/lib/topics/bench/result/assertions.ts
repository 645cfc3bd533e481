// An assertion is a condition of --assert for a figure, such as `p99 <= 5ms`. With a ratio such as
// `rate >= 0.95x`, the threshold depends on `first`, the first result of `nats bench compare`.
// `checkAssertionsOf` does more than compare numbers. Rates and latencies cover only the messages
// that succeeded, so an assertion on them also fails if there is an "omission": messages failed,
// an agent was lost, or --find-rate did not finish. An assertion on `errors` can accept failed
// messages and a lost agent.

import {type CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {parseBytes, parseDecimal, parseMilliseconds} from '#core/base/units.ts'
import {counted} from '#core/output/human.ts'
import {type BenchmarkPlan, countsDuplicates} from '../kinds/index.ts'
import {
  FIGURES,
  type FigureName,
  type FigureUnit,
  formatAmount,
  getFigure,
  summarizeFigure,
} from './figures.ts'
import type {AssertionResult, BenchmarkResult} from './result.ts'

const OPERATORS = {
  '>=': (a: number, b: number) => a >= b,
  '<=': (a: number, b: number) => a <= b,
  '==': (a: number, b: number) => a === b,
  '>': (a: number, b: number) => a > b,
  '<': (a: number, b: number) => a < b,
}

/**
 * A condition for a figure. `value` has the unit of the figure, or is a ratio to the first result.
 */
export type Assertion = {
  text: string
  name: FigureName
  operator: keyof typeof OPERATORS
  value: number
  isRatio: boolean
}

const GRAMMAR = /^\s*([a-z][\w.-]*)\s*(>=|<=|==|>|<)\s*(\S+)\s*$/i
const GRAMMAR_HINT =
  'write NAME >= VALUE, with >=, <=, ==, > or <, for example "rate >= 1e6", "p99 <= 5ms" or "rate >= 0.95x"'

/** Multiplies a number. Returns undefined if it is missing or negative. */
const scaleIfValid = (value: Integer | undefined, factor = 1): number | undefined =>
  value === undefined || value < 0 ? undefined : Number(value) * factor

/** Reads the value of an assertion in the unit of its figure: microseconds for a latency. */
const THRESHOLD_READERS: Record<
  FigureUnit,
  {description: string; read: (text: string) => number | undefined}
> = {
  rate: {description: 'a rate, for example 10k or 1e6', read: parseDecimal},
  count: {description: 'a count, for example 0 or 10k', read: parseDecimal},
  byte_rate: {
    description: 'a size, for example 100MiB',
    read: (text) => scaleIfValid(parseBytes(text)) ?? parseDecimal(text),
  },
  seconds: {
    description: 'a duration, for example 10s',
    read: (text) => scaleIfValid(parseMilliseconds(text), 1 / 1000) ?? parseDecimal(text),
  },
  latency: {
    description: 'a duration, for example 5ms',
    read: (text) => scaleIfValid(parseMilliseconds(text), 1000),
  },
}

/**
 * Reads `NAME OPERATOR VALUE`, such as `rate >= 10k`, `p99 <= 5ms` or `rate >= 0.95x`.
 *
 * @throws UsageError
 */
export function parseAssertion(text: string): Assertion {
  const [, name = '', operator = '', value = ''] = GRAMMAR.exec(text) ?? []
  if (!operator) {
    throw new UsageError(`--assert: ${quote(text)} is not a valid assertion`, GRAMMAR_HINT)
  }
  if (!Object.hasOwn(FIGURES, name)) {
    throw new UsageError(
      `--assert: unknown figure ${quote(name)}`,
      `the figures are ${Object.keys(FIGURES).join(', ')}`,
    )
  }

  const ratio = /^(\d+(?:\.\d+)?|\.\d+)x$/i.exec(value)
  const {description, read} = THRESHOLD_READERS[getFigure(name as FigureName).unit]
  const number = ratio ? Number(ratio[1]) : read(value)
  if (number === undefined) {
    throw new UsageError(
      `--assert: ${quote(value)} is not valid for ${name}; give ${description}`,
      GRAMMAR_HINT,
    )
  }

  return {
    text: text.trim(),
    name: name as FigureName,
    operator: operator as Assertion['operator'],
    value: number,
    isRatio: ratio !== null,
  }
}

/**
 * Whether each step of --find-rate must meet the assertion. Latencies and faults limit the rate.
 * The other figures, such as the rate itself, are only checked in the final result.
 */
export const appliesToEachStep = ({name}: Assertion): boolean =>
  getFigure(name).higherIs === 'worse'

const isRateOrLatency = (name: FigureName): boolean =>
  ['rate', 'byte_rate', 'latency'].includes(getFigure(name).unit)

/** Unanswered messages are the slowest, so a rate or latency without them would be too good. */
const omitsUnansweredMessages = (result: BenchmarkResult, name: FigureName): boolean =>
  isRateOrLatency(name) && Boolean(summarizeFigure(result, 'unanswered')?.value)

/** Returns undefined if the figure was not measured, or omits unanswered messages. */
function readAssertableFigure(result: BenchmarkResult, name: FigureName): number | undefined {
  // Results have 0 duplicates even if no client counted them.
  if (name === 'duplicates' && !countsDuplicates(result.plan)) return undefined
  if (omitsUnansweredMessages(result, name)) return undefined
  return summarizeFigure(result, name)?.value
}

/**
 * Compares the figure of an assertion with its value. A figure that was not measured fails.
 */
export function compareWithThreshold(
  {text, name, operator, value, isRatio}: Assertion,
  result: BenchmarkResult,
  first: BenchmarkResult,
): AssertionResult {
  const found = readAssertableFigure(result, name)
  const foundInFirst = isRatio ? readAssertableFigure(first, name) : undefined
  if (found === undefined || (isRatio && foundInFirst === undefined)) {
    return {assertion: text, held: false, found}
  }

  const wanted = foundInFirst === undefined ? value : value * foundInFirst
  const ratio = foundInFirst ? found / foundInFirst : undefined
  return {assertion: text, held: OPERATORS[operator](found, wanted), found, wanted, ratio}
}

/** Describes a finding: `rate >= 0.95x: 920,000 msgs/sec (0.920x)` */
export function describeAssertion(
  {assertion, found, wanted, ratio}: AssertionResult,
  name: FigureName,
): string {
  if (found === undefined) return `${assertion}: ${name} was not measured`
  if (wanted === undefined) return `${assertion}: ${name} was not measured in the first result`
  return `${assertion}: ${formatAmount(name, found)}${ratio === undefined ? '' : ` (${ratio.toFixed(3)}x)`}`
}

/** Whether an assertion on `errors` accepts the failed messages of a result. */
function allowsErrors(assertions: Assertion[], result: BenchmarkResult, first = result) {
  // `errors == 0` holds for a result without errors, but must not count as allowing any.
  const errorsOrOne = Math.max(1, readAssertableFigure(result, 'errors') ?? 0)
  return assertions
    .filter(({name}) => name === 'errors')
    .some((assertion) => {
      const {wanted: threshold = 0} = compareWithThreshold(assertion, result, first)
      return OPERATORS[assertion.operator](errorsOrOne, threshold)
    })
}

/** Whether a benchmark has failed only because of errors that its assertions allow. */
export function isAcceptedFailure(
  assertions: Assertion[],
  result: BenchmarkResult,
  failure: CliError,
) {
  // Errors give the exit code `Partial`, but so do lost messages and an early end.
  const hasOnlyErrors =
    !result.incomplete && result.runs.every((run) => !run.lost && !run.unanswered)
  return failure.exitCode === ExitCode.Partial && hasOnlyErrors && allowsErrors(assertions, result)
}

function describeFailedPart(result: BenchmarkResult): string | undefined {
  const errors = readAssertableFigure(result, 'errors')
  const lost = result.agents?.find((agent) => agent.lost !== undefined)
  if (lost) return `the agent ${lost.host} was lost`
  return errors ? `${counted(errors, 'message')} failed` : undefined
}

/**
 * Checks assertions, and describes each finding. Ratios are not checked for the first result.
 */
export function checkAssertionsOf(
  assertions: Assertion[],
  result: BenchmarkResult,
  first = result,
) {
  const findOmission = (one: BenchmarkResult) => {
    if (one.plan.findRate && one.incomplete) return 'the search did not finish'
    const omission = allowsErrors(assertions, one, first) ? undefined : describeFailedPart(one)
    return omission && `${omission}; to accept that, add an assertion such as 'errors < 100'`
  }
  const findOmissionInFirst = () => {
    const omission = findOmission(first)
    return omission && `in the first result ${omission}`
  }

  return assertions
    .filter(({isRatio}) => !isRatio || result !== first)
    .map((assertion): AssertionResult & {text: string} => {
      const {name, isRatio} = assertion
      const finding = compareWithThreshold(assertion, result, first)
      const cause = omitsUnansweredMessages(result, name) ? ' for the unanswered messages' : ''
      const text = describeAssertion(finding, name) + cause
      if (!finding.held || !isRateOrLatency(name)) return {...finding, text}

      const omission = findOmission(result) ?? (isRatio ? findOmissionInFirst() : undefined)
      if (!omission) return {...finding, text}
      return {...finding, held: false, text: `${text}, but ${omission}`}
    })
}

/** `2 assertions failed: …` */
export function describeFailedAssertions(texts: string[]): string {
  const list = texts.length === 1 ? ` ${texts[0]}` : `\n  ${texts.join('\n  ')}`
  return `${counted(texts.length, 'assertion')} failed:${list}`
}

/** Whether a benchmark has the figure of an assertion. */
export const planHasFigure = ({name}: Assertion, plan: BenchmarkPlan): boolean =>
  getFigure(name).appliesTo?.(plan) ?? true
