import {formatTimeOfDay} from './human.ts'
import {paragraph} from './paragraph.ts'
import type {Notice} from './reporter.ts'
import {styled} from './sanitize.ts'
import {writeStderr} from './stdout.ts'

/** Prints a line with the time on stderr. A terminal wraps warnings. */
export function writeNotice({text, isWarning}: Notice): void {
  const start = `${formatTimeOfDay()} `
  // Commands and flags on their own lines are not wrapped, so that they can be copied.
  const [prose = ''] = text.split('\n  ')
  const line = isWarning ? paragraph(start, prose, start.length) : start + prose
  writeStderr(styled`${line}${text.slice(prose.length)}\n`)
}
