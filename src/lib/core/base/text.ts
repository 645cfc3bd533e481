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

/** Adds flags to a command. If a name begins with a dash, it and the later ones follow `--`. */
export function appendFlags(words: string[], flags: string[]): string[] {
  // A word may be quoted for a shell already.
  const dashed = words.findIndex((word) => /^'?-/.test(word))
  return dashed < 0 ? [...words, ...flags] : words.toSpliced(dashed, 0, ...flags, '--')
}

/**
 * Builds a command to suggest. Each value becomes one word for a shell, and a list one for each
 * item: shellLine`nats kv get ${bucket} ${key}`. The flags of a `nats` command begin at the first
 * one in the text.
 */
export function shellLine(text: TemplateStringsArray, ...values: (Word | readonly Word[])[]) {
  const quoted = values.map((value) => [value].flat().map(String).map(quoteForShell).join(' '))
  const hasDashedValue = values.some((value) => typeof value === 'string' && value[0] === '-')
  if (!hasDashedValue || !text[0]!.startsWith('nats ')) return String.raw({raw: text}, ...quoted)

  // NUL stands for each value, whose spaces must not split it.
  const templates = text.join('\0').split(' ')
  const words = templates.map((word) => word.replaceAll('\0', () => quoted.shift()!))
  const firstFlag = templates.findIndex((word) => word.startsWith('-'))
  const flags = firstFlag < 0 ? [] : words.splice(firstFlag)
  return appendFlags(words, flags).join(' ')
}
type Word = string | number | bigint

/** Joins names: `a, b and c`. */
export const joinWithAnd = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
