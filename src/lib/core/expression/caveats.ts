import {type CheckContext, type Checked, readConstant} from './check-context.ts'
import {isNumeric} from './numbers.ts'
import {formatTree} from './parse.ts'
import {hasFormat} from './types.ts'

/** Settings in which 0 and -1 mean "no limit" or "never". */
const LIMIT = /\bconfig\.(max_\w+|inactive_threshold|subject_delete_marker_ttl|rate_limit_bps)$/
const ZERO_TIME = '0001-01-01'

/** Notes a number that is compared with a duration, or added to one. */
export function noteBareNumber(context: CheckContext, operand: Checked, duration: Checked): void {
  const value = readConstant(operand)
  const isBare = isNumeric(value) && Number(value) > 0 && !hasFormat(operand.type, 'duration')
  if (!isBare || !hasFormat(duration.type, 'duration')) return

  const text = `${value} is read as nanoseconds, because ${formatTree(duration.tree)} is a duration; write a unit, such as "${value}s"`
  context.caveats.push({text, at: operand.tree.at})
}

/** Notes an operand of `<` or `>` that can have a special value for "no limit" or "never". */
export function noteSpecialValue(context: CheckContext, field: Checked, other: Checked): void {
  const {tree, type} = field
  const path = formatTree(tree)
  // A comparison with 0 or -1 is about the special value itself.
  const comparesWithSpecial = isNumeric(readConstant(other)) && Number(readConstant(other)) <= 0
  // Caveats are tested on the scope alone, where the `#` of a list function has no value.
  if (tree.type !== 'member' || context.lists.length > 0 || comparesWithSpecial) return

  const note = (text: string, isSpecial: (value: unknown) => boolean) => {
    // An expression that names the field twice probably tests for the special value already.
    const occurrences = context.source.split(path).length - 1
    if (occurrences > 1) return
    context.caveats.push({text, at: tree.at, special: {tree, isSpecial}})
  }

  // `decoded` is the body of a message, whose fields do not follow the conventions of servers.
  if (LIMIT.test(path) && !path.startsWith('decoded')) {
    const text = `${path} is 0 or -1 where there is no limit, which counts as the lowest value; test for that with ${path} <= 0`
    note(text, (value) => Number(value) <= 0)
  } else if (hasFormat(type, 'time')) {
    const text = `${path} is in the year 1 where it means "never", which counts as the earliest time; test for that with ${path} < "1970-01-01"`
    note(text, (value) => String(value).startsWith(ZERO_TIME))
  }
}
