// Checks the operands of `==`, `<` and similar operators. It refuses comparisons that can never
// hold, and converts operands where the meaning is clear, such as "1h" beside a duration.
//
// A type can be a union. `hasKind` tests whether one of its members has a kind, and `isOnly`
// whether all have it. `mayBe` is like `hasKind`, but is also true if the type is unknown.

import {parseNanoseconds} from '#core/base/units.ts'
import {noteBareNumber, noteSpecialValue} from './caveats.ts'
import {
  addAssumption,
  type CheckContext,
  type Checked,
  describe,
  fault,
  formatPath,
  readConstant,
  requireKind,
} from './check-context.ts'
import {isNumeric, parseNumber} from './numbers.ts'
import {formatTree} from './parse.ts'
import {suggestSimilar} from './suggest.ts'
import {isDate, isPartOfTime, parseInstant} from './times.ts'
import {
  DURATION,
  hasFormat,
  hasKind,
  isNumberType,
  isOnly,
  isOpen,
  listUnionMembers,
  mayBe,
  NUMBER,
  type ValueType,
} from './types.ts'
import {isNil, toText} from './values.ts'

type Operands = [Checked, Checked]

/**
 * Checks the operands of `==`, and converts them to the same unit.
 *
 * @throws UsageError if they are never equal
 */
export function checkEquality(context: CheckContext, left: Checked, right: Checked): Operands {
  const [a, b] = convertOperands(context, left, right)
  checkFieldCanEqual(context, a, b)
  checkFieldCanEqual(context, b, a)
  if (mayBeEqual(a.type, b.type)) return [a, b]

  const list = [a, b].find(({type}) => isOnly(type, 'list'))
  const other = list === a ? b : a
  const hint =
    list &&
    `to check whether the list contains an item, write: ${formatTree(other.tree)} in ${formatTree(list.tree)}`
  throw incomparableError(context, a, b, hint)
}

/**
 * Checks the operands of `<`, and converts them to the same unit.
 *
 * @throws UsageError if they have no order
 */
export function checkOrder(
  context: CheckContext,
  operator: string,
  left: Checked,
  right: Checked,
): Operands {
  for (const operand of [left, right]) {
    if (readConstant(operand) === null) {
      throw fault(context, operand.tree, 'nil can only be compared with == or !=')
    }
    requireKind(context, operand, operator, ['number', 'text'])
  }
  noteSpecialValue(context, left, right)
  noteSpecialValue(context, right, left)
  return convertOperands(context, left, right)
}

/**
 * For a field of unknown type, notes the assumption that its values can be equal to the constants.
 */
export function assumeComparable(
  context: CheckContext,
  field: Checked,
  constants: Checked[],
): void {
  const values = constants.map(readConstant).filter((value) => !isNil(value))
  if (values.length === 0 || !hasKind(field.type, 'any')) return

  // In `paid == true or paid == "true"`, the user allows for both types. So constants with the same
  // text share an assumption, which either type confirms. Other constants each get their own.
  const path = formatPath(context, field.tree)
  const earlier = context.assumptions.find(
    (one) =>
      one.kind === 'comparable' && one.path === path && toText(one.values) === toText(values),
  )
  if (earlier?.kind === 'comparable') earlier.values = earlier.values.concat(values)
  else addAssumption(context, field.tree, {kind: 'comparable', values}, field.tree)
}

const incomparableError = (context: CheckContext, a: Checked, b: Checked, hint?: string) =>
  fault(context, b.tree, `${describe(a)} and ${describe(b)}, so they cannot be compared`, hint)

function convertOperands(context: CheckContext, left: Checked, right: Checked): Operands {
  // Times and durations in text are compared with "" to see whether they are set.
  if (readConstant(right) === '' && mayBe(left.type, 'text')) return [left, right]
  if (readConstant(left) === '' && mayBe(right.type, 'text')) return [left, right]
  return [convertOperand(context, left, right), convertOperand(context, right, left)]
}

/**
 * Converts an operand for a comparison with the other one.
 *
 * @throws UsageError for a constant that does not fit
 */
function convertOperand(context: CheckContext, operand: Checked, other: Checked): Checked {
  const constant = readConstant(operand)
  if (hasFormat(other.type, 'time')) {
    // Times stay text, and are parsed when they are compared.
    checkComparableWithTime(context, operand, other)
    return operand
  }

  // `uptime > 60` is refused, because the field is a text such as "1m30s".
  const lacksUnit = isNumeric(constant) && constant !== 0 && !hasFormat(operand.type, 'duration')
  if (lacksUnit && hasFormat(other.type, 'duration') && isOnly(other.type, 'text')) {
    throw incomparableError(context, other, operand, `write a unit, such as "${constant}s"`)
  }
  noteBareNumber(context, operand, other)

  // In `state.messages > "5"`, the text becomes a number.
  const number = typeof constant === 'string' ? parseNumber(constant) : undefined
  if (number !== undefined && isNumberType(other.type)) {
    return {tree: {type: 'value', value: number, at: operand.tree.at}, type: NUMBER}
  }

  // In `config.max_age > "1h"`, both sides become nanoseconds.
  if (hasFormat(operand.type, 'duration') || hasFormat(other.type, 'duration')) {
    return toDuration(context, operand)
  }
  // `state.messages > "many"` is refused.
  if (typeof constant === 'string' && isNumberType(other.type)) {
    throw incomparableError(context, other, operand)
  }
  return operand
}

/** @throws UsageError unless the operand can be a time or the start of one, such as "2026-01" */
function checkComparableWithTime(context: CheckContext, operand: Checked, time: Checked): void {
  const constant = readConstant(operand)
  const mayBeTime =
    typeof constant !== 'string' || isPartOfTime(constant) || parseInstant(constant) !== undefined
  if (mayBeTime && mayBe(operand.type, 'text')) return

  throw incomparableError(
    context,
    time,
    operand,
    'write a time such as "2026-01-31T08:15:00Z", or now() - duration("1h")',
  )
}

/**
 * Converts a text such as "1h" to nanoseconds.
 *
 * @throws UsageError for a constant that is no duration
 */
export function toDuration(context: CheckContext, operand: Checked): Checked {
  const {tree, type} = operand
  const constant = readConstant(operand)
  if (!hasKind(type, 'text', 'any')) return operand
  if (typeof constant !== 'string') {
    return {tree: {type: 'call', name: 'duration', args: [tree], at: tree.at}, type: DURATION}
  }

  const value = parseNanoseconds(constant)
  if (value === undefined) {
    throw fault(context, tree, `${formatTree(tree)} is not a duration`, 'write it like "1h30m"')
  }
  return {tree: {type: 'value', value, at: tree.at}, type: DURATION}
}

/** @throws UsageError if a field never has the value of a constant */
function checkFieldCanEqual(context: CheckContext, field: Checked, constant: Checked): void {
  const value = readConstant(constant)
  const written = formatTree(constant.tree)
  if (isNil(value)) return

  if (hasKind(field.type, 'enum')) checkEnumValue(context, field, constant)

  const isIncompleteTime = typeof value === 'string' && (isDate(value) || isPartOfTime(value))
  if (isIncompleteTime && hasFormat(field.type, 'time')) {
    const hint = `write ${formatTree(field.tree)} startsWith ${written}`
    throw fault(context, constant.tree, `${describe(field)}, but ${written} is incomplete`, hint)
  }

  if (typeof value === 'string') return
  const constantKind = isNumeric(value) ? 'number' : 'boolean'
  if (hasKind(field.type, 'text') && !mayBe(field.type, constantKind)) {
    throw incomparableError(context, field, constant, `write "${written}" in quotes`)
  }
}

/**
 * Checks a name or number that is compared with an enum. If the type does not list it, but the data
 * may still have it, that becomes an assumption.
 */
function checkEnumValue(context: CheckContext, field: Checked, constant: Checked): void {
  const {type, tree} = field
  const value = readConstant(constant)
  const known = listUnionMembers(type).flatMap((option) =>
    option.kind === 'enum' ? option.names : [],
  )
  const isName = typeof value === 'string'
  if (!isName && !isNumeric(value)) return
  if (isName && known.includes(value)) return

  // In a union with any text or any number, the constant need not be one of the enum.
  if (hasKind(type, isName ? 'text' : 'number')) return

  // Enums usually count from 0, so only a higher number can be one without a name.
  const mayBeUnnamed = !isName && Number(value) >= known.length
  const mayHaveMoreNames = isOpen(type) || hasKind(type, 'any')
  if (mayBeUnnamed || mayHaveMoreNames) {
    addAssumption(context, tree, {kind: 'enum', value, known}, tree)
    return
  }
  const message = `${formatTree(tree)} has no value ${formatTree(constant.tree)}`
  throw fault(context, constant.tree, message, suggestSimilar(String(value), known))
}

/** The kinds in each of these lists can be equal to each other. */
const COMPARABLE_KINDS: ValueType['kind'][][] = [
  ['text', 'number', 'enum'],
  ['boolean'],
  ['list'],
  ['map', 'object'],
]

function mayBeEqual(a: ValueType, b: ValueType): boolean {
  return COMPARABLE_KINDS.some((kinds) => mayBe(a, ...kinds) && mayBe(b, ...kinds))
}
