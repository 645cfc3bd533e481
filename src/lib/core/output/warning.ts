import {clock} from './human.ts'
import {paragraph} from './layout/paragraph.ts'
import {styled} from './sanitize.ts'
import {writeError} from './stdout.ts'

/** Prints a line with the time on stderr. */
export function writeWarning(text: string): void {
  const start = `${clock()} `
  const line = text.includes('WARNING: ') ? paragraph(start, text, start.length) : start + text
  writeError(styled`${line}\n`)
}
