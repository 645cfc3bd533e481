import {clock} from './human.ts'
import {writeError} from './stdout.ts'

/** Prints a line with the time on stderr. */
export function writeWarning(text: string): void {
  writeError(`${clock()} ${text}\n`)
}
