import {statSync} from 'node:fs'
import {quote, quoteForShell} from '#core/base/text.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isInputTerminal} from '#core/output/terminal.ts'

/** What to type in place of the body, by the way in which a command can get a file. */
const REPLACEMENTS = {
  stdin: (file: string) => `< ${file}`,
  dash: (file: string) => `- < ${file}`,
  argument: (file: string) => `"$(cat ${file})"`,
}

/** curl reads a file for `@order.json`. Here it is text, which scripts may rely on. */
export function warnOfFileBody(
  body: string | undefined,
  way: keyof typeof REPLACEMENTS,
  reporter: Reporter,
): void {
  if (!body?.startsWith('@') || !isFile(body.slice(1))) return

  const replacement = REPLACEMENTS[way](quoteForShell(body.slice(1)))
  reporter.warn(`${quote(body)} is sent as text; to send the file, replace it with ${replacement}`)
}

function isFile(path: string): boolean {
  try {
    return !statSync(path).isDirectory()
  } catch {
    // A body can be any text, also one that is too long for a path.
    return false
  }
}

/** In a terminal this is printed even without status lines, because the command would seem to hang. */
export function announceStdin(reporter: Reporter, isQuiet = false): void {
  const status = 'Reading payload from STDIN'
  if (isInputTerminal()) {
    reporter.inform(`${status}: type it and press Ctrl-D, or pass it as an argument`)
  } else if (!isQuiet) {
    reporter.notice(status)
  }
}
