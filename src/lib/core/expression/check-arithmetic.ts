// Besides checking the types of a calculation, this rewrites its tree. Durations in text become
// nanoseconds. If the types show what `+` or `-` means, the operator is replaced with `addNumbers`
// or `addDuration`, which users cannot write, and which `OPERATORS` evaluates like any other.

import {noteBareNumber} from './caveats.ts'
import {toDuration} from './check-comparison.ts'
import {
  type Binary,
  type CheckContext,
  type Checked,
  combine,
  fault,
  readConstant,
  requireKind,
} from './check-context.ts'
import {isNumeric, parseNumber} from './numbers.ts'
import type {Tree} from './parse.ts'
import {parseInstant} from './times.ts'
import {
  ANY,
  DURATION,
  hasFormat,
  hasKind,
  isNumberType,
  NUMBER,
  TEXT_OR_NUMBER,
  TIME,
} from './types.ts'

/**
 * Checks an operand that must be a number. Converts a duration in text to nanoseconds.
 *
 * @throws UsageError if the operand is never a number
 */
export function checkNumericOperand(
  context: CheckContext,
  operator: string,
  operand: Checked,
): Checked {
  if (hasFormat(operand.type, 'duration')) return toDuration(context, operand)

  const constant = readConstant(operand)
  const isNeverNumber =
    hasFormat(operand.type, 'time') ||
    (typeof constant === 'string' && parseNumber(constant) === undefined)
  // Other text may contain a number. An empty list of kinds refuses the operand.
  requireKind(context, operand, operator, isNeverNumber ? [] : ['number', 'text'])
  return operand
}

/**
 * Checks a calculation or a range.
 *
 * @throws UsageError for an operand that it never can use
 */
export function checkArithmetic(
  context: CheckContext,
  tree: Binary,
  left: Checked,
  right: Checked,
): Checked {
  const {operator} = tree
  const isSum = operator === '+' || operator === '-'
  const hasTime = hasFormat(left.type, 'time') || hasFormat(right.type, 'time')
  const hasDuration = hasFormat(left.type, 'duration') || hasFormat(right.type, 'duration')
  if (isSum && (hasTime || hasDuration)) return checkTimeSum(context, tree, left, right)

  // Only the values will show whether this `+` adds numbers or joins texts.
  if (operator === '+' && !(isNumberType(left.type) && isNumberType(right.type))) {
    const areTypesKnown = !hasKind(left.type, 'any') && !hasKind(right.type, 'any')
    return combine(tree, [left, right], areTypesKnown ? TEXT_OR_NUMBER : ANY)
  }

  const operands: [Checked, Checked] = [
    checkNumericOperand(context, operator, left),
    checkNumericOperand(context, operator, right),
  ]
  if (operator === '..') return combine(tree, operands, {kind: 'list', item: NUMBER})
  // Numbers of a schema can be text, if they have many digits.
  if (operator === '+') return combine({...tree, operator: 'addNumbers'}, operands, NUMBER)

  const isRightDuration = hasFormat(right.type, 'duration')
  // A duration that is multiplied, or divided by a plain number, is still a duration.
  const isScaled = hasDuration && (operator === '*' || (operator === '/' && !isRightDuration))
  return combine(tree, operands, isScaled ? DURATION : NUMBER)
}

/**
 * Checks `+` and `-` with a time or a duration:
 *
 *     time - time          is a duration
 *     time ± duration      is a time, and so is duration + time
 *     duration ± duration  is a duration
 */
function checkTimeSum(context: CheckContext, tree: Binary, left: Checked, right: Checked): Checked {
  const {operator, at} = tree
  if (operator === '+' && hasFormat(right.type, 'time') && !hasFormat(left.type, 'time')) {
    // Swap the operands, so that the time is on the left.
    return checkTimeSum(context, tree, right, left)
  }

  const constant = readConstant(right)
  const isLeftTime = hasFormat(left.type, 'time')
  if (isLeftTime && isNumeric(constant) && !hasFormat(right.type, 'duration')) {
    throw fault(
      context,
      right.tree,
      `${constant} has no unit`,
      `write a duration, such as duration("${constant}s")`,
    )
  }

  noteBareNumber(context, right, left)
  const isTimeDifference =
    operator === '-' && (isLeftTime || hasFormat(right.type, 'time')) && !isDuration(right)
  if (isTimeDifference) return combine(tree, [left, right], DURATION)

  const start = hasFormat(left.type, 'duration') ? toDuration(context, left) : left
  const duration = toDuration(context, right).tree
  const signed: Tree =
    operator === '-' ? {type: 'unary', operator, operand: duration, at} : duration
  const sum: Tree = {...tree, operator: 'addDuration', left: start.tree, right: signed}
  if (isLeftTime) return {tree: sum, type: TIME}
  return {tree: sum, type: isNumberType(start.type) ? DURATION : ANY}
}

/** Whether something that is subtracted from a time is a duration, and not another time. */
function isDuration(operand: Checked): boolean {
  const constant = readConstant(operand)
  if (typeof constant === 'string') return parseInstant(constant) === undefined
  return hasFormat(operand.type, 'duration') || isNumberType(operand.type)
}
