// Quotes, shortens and joins values for messages.
import {maskSecrets} from './secrets.ts'

/** Longer values are shortened in errors. */
const SHOWN = 100

/** Quotes a value of the user for an error: on one line, shortened and without secrets. */
export function quote(value: string): string {
  const shown = truncate(maskSecrets(value), SHOWN)
  const quoted = JSON.stringify(shown)
  // Paths of Windows keep their backslashes, if nothing else needs one.
  return quoted.replaceAll('\\\\', '\\') === `"${shown}"` ? `"${shown}"` : quoted
}

export function truncate(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text
}

/** Quotes a word for a shell if necessary. */
export const quoteForShell = (word: string) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** Joins names: `a, b and c`. */
export const joinWithAnd = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
