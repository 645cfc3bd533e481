import {noteBareNumber} from './caveats.ts'
import {toDuration} from './check-comparison.ts'
import {
  type Binary,
  type CheckContext,
  type Checked,
  combine,
  fault,
  needKind,
  readConstant,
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

/** @throws UsageError if the operand is never a number */
export function checkNumber(context: CheckContext, operator: string, operand: Checked): Checked {
  if (hasFormat(operand.type, 'duration')) return toDuration(context, operand)

  const constant = readConstant(operand)
  const isText =
    hasFormat(operand.type, 'time') ||
    (typeof constant === 'string' && parseNumber(constant) === undefined)
  needKind(context, operand, operator, isText ? [] : ['number', 'text'])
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

  if (operator === '+' && !(isNumberType(left.type) && isNumberType(right.type))) {
    const isKnown = !hasKind(left.type, 'any') && !hasKind(right.type, 'any')
    return combine(tree, [left, right], isKnown ? TEXT_OR_NUMBER : ANY)
  }

  const operands: [Checked, Checked] = [
    checkNumber(context, operator, left),
    checkNumber(context, operator, right),
  ]
  if (operator === '..') return combine(tree, operands, {kind: 'list', item: NUMBER})
  // Numbers of a schema can be text, if they have many digits.
  if (operator === '+') return combine({...tree, operator: 'addNumbers'}, operands, NUMBER)

  const isRatio = hasFormat(right.type, 'duration')
  const isScaled = hasDuration && (operator === '*' || (operator === '/' && !isRatio))
  return combine(tree, operands, isScaled ? DURATION : NUMBER)
}

/** Checks `+` and `-` with a time or a duration. */
function checkTimeSum(context: CheckContext, tree: Binary, left: Checked, right: Checked): Checked {
  const {operator, at} = tree
  if (operator === '+' && hasFormat(right.type, 'time') && !hasFormat(left.type, 'time')) {
    return checkTimeSum(context, tree, right, left)
  }

  const constant = readConstant(right)
  const isTime = hasFormat(left.type, 'time')
  if (isTime && isNumeric(constant) && !hasFormat(right.type, 'duration')) {
    throw fault(
      context,
      right.tree,
      `${constant} has no unit`,
      `write a duration, such as duration("${constant}s")`,
    )
  }

  noteBareNumber(context, right, left)
  const isDifference =
    operator === '-' && (isTime || hasFormat(right.type, 'time')) && !isDuration(right)
  if (isDifference) return combine(tree, [left, right], DURATION)

  const start = hasFormat(left.type, 'duration') ? toDuration(context, left) : left
  const duration = toDuration(context, right).tree
  const signed: Tree =
    operator === '-' ? {type: 'unary', operator, operand: duration, at} : duration
  const sum: Tree = {...tree, operator: 'addDuration', left: start.tree, right: signed}
  if (isTime) return {tree: sum, type: TIME}
  return {tree: sum, type: isNumberType(start.type) ? DURATION : ANY}
}

/** Whether something that is subtracted from a time is a duration, and not another time. */
function isDuration(operand: Checked): boolean {
  const constant = readConstant(operand)
  if (typeof constant === 'string') return parseInstant(constant) === undefined
  return hasFormat(operand.type, 'duration') || isNumberType(operand.type)
}
