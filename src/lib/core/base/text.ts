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
 * item: shellLine`nats kv get ${bucket} ${key}`. If a name before the flags of a `nats` command
 * begins with a dash, it and the names after it follow `--` at the end.
 */
export function shellLine(text: TemplateStringsArray, ...values: (Word | readonly Word[])[]) {
  const words = values.map((value) => [value].flat().map(String).map(quoteForShell).join(' '))
  const fill = (parts: readonly string[]) => String.raw({raw: parts}, ...words)
  const line = fill(text)

  const flagsPart = text.findIndex((part) => part.includes(' -'))
  const dashed = values
    .slice(0, flagsPart < 0 ? undefined : flagsPart)
    .findIndex(
      (value, i) => typeof value === 'string' && value[0] === '-' && text[i]!.endsWith(' '),
    )
  if (dashed < 0 || !line.startsWith('nats ')) return line

  const namesStart = fill(text.slice(0, dashed + 1)).length - 1
  const namesEnd =
    flagsPart < 0
      ? line.length
      : fill([...text.slice(0, flagsPart), text[flagsPart]!.split(' -')[0]!]).length
  return `${line.slice(0, namesStart)}${line.slice(namesEnd)} --${line.slice(namesStart, namesEnd)}`
}
type Word = string | number | bigint

/** Joins names: `a, b and c`. */
export const joinWithAnd = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
