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

/** Quotes a word for a shell if necessary. zsh replaces `=ls` with the path of that program. */
export const quoteForShell = (word: string) =>
  /^(?!=)[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/**
 * Builds a command to suggest. Each value becomes one word for a shell, and a list one for each
 * item: shellLine`nats kv get ${bucket} ${key}`.
 */
export const shellLine = (text: TemplateStringsArray, ...values: (Word | readonly Word[])[]) =>
  String.raw(
    {raw: text},
    ...values.map((value) => [value].flat().map(String).map(quoteForShell).join(' ')),
  )
type Word = string | number | bigint

/** Joins names: `a, b and c`. */
export const joinWithAnd = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
