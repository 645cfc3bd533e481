import {statSync} from 'node:fs'
import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {readNamedText} from '#core/os/files.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isInputTerminal} from '#core/output/terminal.ts'

/** What to type in place of the body, by the way in which a command can get a file. */
const REPLACEMENTS = {
  stdin: (file: string) => `< ${file}`,
  dash: (file: string) => `- < ${file}`,
  argument: (file: string) => `"$(cat ${file})"`,
}

/**
 * The body for an argument. curl and the Go client read a file for `@order.json`. Here that would
 * depend on the files in the working folder, so it is only done with NATS_COMPAT=go.
 *
 * @throws UsageError if it names a file that exists
 */
export function resolveFileBody<Body extends string | undefined>(
  body: Body,
  way: keyof typeof REPLACEMENTS,
): Body | string {
  if (!body?.startsWith('@') || !isFile(body.slice(1))) return body

  const file = body.slice(1)
  // The Go client takes the lines of the file, without their ends.
  if (followsGoClient()) return readNamedText(file).replace(/\r?\n$/, '')
  const textAdvice =
    way === 'argument'
      ? 'run the command in another folder'
      : `${way === 'dash' ? 'write -' : 'omit it'}, and begin with: printf %s ${quoteForShell(body)} |`
  throw new UsageError(
    `${quote(body)} names a file, but would be sent as text`,
    `to send the file, replace it with ${REPLACEMENTS[way](quoteForShell(file))}; to send the text, ${textAdvice}`,
  )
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
