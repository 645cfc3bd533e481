import {UsageError} from '#core/base/errors.ts'
import {compareValues} from '#core/base/integers.ts'
import {parseNanoseconds} from '#core/base/units.ts'
import {HeaderValues} from './headers.ts'
import {compareNumbers, ExactNumber, isNumeric, type Numeric} from './numbers.ts'
import {compareTimes, isPartOfTime, looksLikeTime} from './times.ts'
import {
  findNumber,
  formatValue,
  isContainer,
  isNil,
  type ObjectFields,
  toNumber,
  toSingle,
  unwrap,
  wrongValue,
} from './values.ts'

/** Whether two values are the same for a user: `5` and `"5"` are, and so is a time in two zones. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a === 'string' && typeof b === 'string') return isEqualText(a, b)
  if (isNil(a) || isNil(b)) return isNil(a) && isNil(b)
  // The values of a header count as a list here, so a header can be equal to a whole list.
  if (isContainer(a) && isContainer(b)) {
    return hasEqualEntries(unwrap(a) as ObjectFields, unwrap(b) as ObjectFields)
  }
  if (a instanceof HeaderValues) return a.values.some((value) => isEqual(value, b))
  if (b instanceof HeaderValues) return isEqual(b, a)

  const left = findNumber(a)
  const right = findNumber(b)
  if (left === undefined || right === undefined) return false
  return (
    Object.is(left, right) ||
    compareNumbers(matchPrecision(left, a, b), matchPrecision(right, b, a)) === 0
  )
}

/**
 * A duration as Protobuf prints it. In other texts, such as `3d` and `3D`, the letter is rarely a
 * unit.
 */
const SECONDS = /^-?\d+(?:\.\d+)?s$/

function isEqualText(a: string, b: string): boolean {
  if (looksLikeTime(b)) return looksLikeTime(a) && compareTimes(a, b) === 0
  const isSeconds = (text: string) => text.endsWith('s') && SECONDS.test(text)
  return (isSeconds(a) || isSeconds(b)) && compareDurations(a, b) === 0
}

function hasEqualEntries(a: ObjectFields, b: ObjectFields): boolean {
  const keys = Object.keys(a)
  if (Array.isArray(a) !== Array.isArray(b) || keys.length !== Object.keys(b).length) return false
  return keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key]))
}

/**
 * Returns `number`, the numeric value of `operand`, for a comparison. If the operand has more
 * digits than a double, and the other operand is a double with a fraction, `number` is rounded to a
 * double too.
 */
function matchPrecision(number: Numeric, operand: unknown, otherOperand: unknown): Numeric {
  return operand instanceof ExactNumber &&
    typeof otherOperand === 'number' &&
    !Number.isInteger(otherOperand)
    ? Number(operand)
    : number
}

/**
 * Below 0 if `a` is less than `b`, 0 if they are equal, and NaN if one is nil or NaN.
 *
 * @throws UsageError for values without an order
 */
export function compare(a: unknown, b: unknown): number {
  if (isNil(a) || isNil(b)) return Number.NaN
  if (isNumeric(a) || isNumeric(b)) {
    return compareNumbers(matchPrecision(toNumber(a), a, b), matchPrecision(toNumber(b), b, a))
  }

  // A list with one item, such as most headers, is compared as that item.
  const left = toSingle(a)
  const right = toSingle(b)
  if (typeof left === 'string' && typeof right === 'string') return compareTexts(left, right)
  throw new UsageError(`${formatValue(a)} cannot be compared with ${formatValue(b)}`)
}

const DECIMAL = /^-?\d+(?:\.\d+)?$/
/** Versions and IPv4 addresses. */
const DOTTED = /^v?\d+(?:\.\d+)*$/

/** Texts that show times, numbers, versions or durations have the order of these. */
function compareTexts(a: string, b: string): number {
  const isLeftTime = looksLikeTime(a)
  const isRightTime = looksLikeTime(b)
  if (isLeftTime && isRightTime) return compareTimes(a, b)
  if (isLeftTime || isRightTime) {
    const other = isLeftTime ? b : a
    if (other !== '' && !isPartOfTime(other)) throw wrongValue(other, 'a time')
    // The beginning of a time, such as "2026-01", has the right order as plain text.
    return compareValues(a, b)
  }

  if (DECIMAL.test(a) && DECIMAL.test(b)) return compareNumbers(toNumber(a), toNumber(b))
  if (DOTTED.test(a) && DOTTED.test(b)) return compareDotted(a, b)
  return compareDurations(a, b) ?? compareValues(a, b)
}

function compareDotted(a: string, b: string): number {
  const left = a.replace('v', '').split('.')
  const right = b.replace('v', '').split('.')
  // If the parts that both have are equal, the text with fewer parts comes first.
  const differences = left.map((part, i) => Number(part) - Number(right[i] ?? part))
  return differences.find((difference) => difference !== 0) ?? left.length - right.length
}

/** Undefined unless both are durations. */
function compareDurations(a: string, b: string): number | undefined {
  const right = parseNanoseconds(b)
  const left = right === undefined ? undefined : parseNanoseconds(a)
  return left === undefined || right === undefined ? undefined : compareNumbers(left, right)
}
