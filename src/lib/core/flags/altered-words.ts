// Recognizes what shells and word processors do to a command line before it arrives. Such a line
// is never corrected, because a wrong guess could delete data.

import {existsSync, fstatSync, readdirSync, statSync} from 'node:fs'
import type {FlagTable} from '#core/base/flag-words.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {
  ASCII_DASH_HINT,
  CLOSING_QUOTE,
  OPENING_QUOTE,
  TYPOGRAPHIC_DASH,
  withoutTypographicQuotes,
} from '#core/base/typography.ts'
import {type Notice, toWarning} from '#core/output/reporter.ts'
import type {Syntax} from './syntax.ts'
import type {Token} from './tokens.ts'

/**
 * What a word is used for, which decides which alterations are looked for:
 * - `pattern`: a subject that is expected to have wildcards
 * - `subject`: any other subject, or the key of a bucket
 * - `setting`: a name, a number or a choice, which never begins with a quote
 * - `surplus`: an argument after the last one that the command takes
 * - `text`: anything else, such as a body
 */
type Role = 'pattern' | 'subject' | 'setting' | 'surplus' | 'text'
type Word = {text: string; role: Role; isArgument: boolean}

/** A word that the user has probably typed differently. */
type Alteration = {
  word: string
  /** It does not quote the word, so that it can be shown alone if the word may be a secret. */
  advice: string
  /** What to type instead. */
  meant?: string
  /** The shell has probably removed the `>` at the end of a subject, which is now invalid. */
  isLostWildcard?: boolean
}

/** The placeholders in help (`helpValue`) of the flags whose role is `setting`. */
const SETTING_PLACEHOLDER =
  /^(NAME|STREAM|CONSUMER|BUCKET|URL|DURATION|COUNT|BYTES|SEQUENCE|EXPRESSION)$/

/** Each kind of advice is returned once, for the first word that needs it. */
export function findAlterations(tokens: Token[], command: Syntax, table: FlagTable): Alteration[] {
  const words = listWords(tokens, command)
  const found = [
    ...words.map((word) => findTypographicDash(word, table)),
    ...words.map(findTypographicQuote),
    ...words.map((_, i) => findExpandedStar(words, i)),
    ...words.map(findLostWildcard),
  ].filter((one) => one !== undefined)
  return found.filter(({advice}, i) => i === found.findIndex((other) => other.advice === advice))
}

/**
 * Adds a warning for each alteration to a line that was parsed without an error. A lost wildcard is
 * returned separately, to become the hint of the error that the command will probably end with.
 */
export function withAlterationWarnings<Line extends {tokens: Token[]; warnings: Notice[]}>(
  line: Line,
  command: Syntax,
  table: FlagTable,
) {
  const found = findAlterations(line.tokens, command, table)
  const lostWildcard = found.find(({isLostWildcard}) => isLostWildcard)
  const warnings = found
    .filter((one) => one !== lostWildcard)
    .map((one) => toWarning(describeAlteration(one)))
  return {
    ...line,
    warnings: [...line.warnings, ...warnings],
    lostWildcard: lostWildcard && describeAlteration(lostWildcard),
  }
}

export const describeAlteration = ({word, advice, meant}: Alteration): string =>
  `${quote(word)}: ${advice}${meant ? `: ${meant}` : ''}`

function listWords(tokens: Token[], {id, args = {}, flags = {}}: Syntax): Word[] {
  const names = Object.keys(args)
  const repeatableName = names.find((name) => args[name]?.multiple)
  let position = 0
  return tokens.flatMap((token): Word[] => {
    if (token.kind === 'argument') {
      const name = names[position++] ?? repeatableName
      return [{text: token.value, role: findArgumentRole(id, name), isArgument: true}]
    }
    if (token.kind !== 'option' || token.value === undefined) return []

    const {name} = token.flag
    const ownFlag = flags[name]
    const isGlobalSetting = !ownFlag && /^(server|context|timeout)$/.test(name)
    const role = isGlobalSetting ? 'setting' : findFlagRole(id, name, ownFlag ?? {})
    return [{text: token.value, role, isArgument: false}]
  })
}

/** @param name undefined for a word after the last declared argument */
function findArgumentRole(id: string, name: string | undefined): Role {
  if (name === undefined) return 'surplus'
  if (name === 'subjects' || name === 'filter') return 'pattern'
  if (name === 'subject') {
    const isFilterOrPermission = /^(reply|bench:sub|counter:list|auth:)/.test(id)
    return isFilterOrPermission ? 'pattern' : 'subject'
  }
  if (name === 'key' && id.startsWith('kv:')) return 'subject'
  if (name === 'source' && id.includes('mappings')) return 'pattern'
  return /^(stream|consumer|bucket)$/.test(name) ? 'setting' : 'text'
}

function findFlagRole(
  id: string,
  name: string,
  {helpValue = '', options}: {helpValue?: string | string[]; options?: readonly string[]},
): Role {
  if (name === 'key' && id === 'server:check:kv') return 'subject'
  if (name === 'subjects' || /^SUBJECTS?$/.test(String(helpValue))) {
    const isDestination = /^(reply|target|to)$|^schedule|destination$/.test(name)
    return isDestination ? 'subject' : 'pattern'
  }
  return options || SETTING_PLACEHOLDER.test(String(helpValue)) ? 'setting' : 'text'
}

const isSubjectOrPattern = ({role}: Word) => role === 'subject' || role === 'pattern'

/** Finds `—count` and `–s`. Only known flags count, because other text may begin with a dash. */
function findTypographicDash({text, isArgument}: Word, table: FlagTable): Alteration | undefined {
  if (!isArgument || !TYPOGRAPHIC_DASH.test(text)) return undefined
  const [name = ''] = text.replace(TYPOGRAPHIC_DASH, '').split('=')
  const meant = [`--${name}`, `-${name}`].find((flag) => table.has(flag) || flag === '--help')
  return meant ? {word: text.split('=')[0]!, advice: ASCII_DASH_HINT, meant} : undefined
}

/**
 * Finds “ and similar quotes. The shell splits a text in them at its spaces, so the first word has
 * the opening quote, and a surplus argument has the closing one.
 */
function findTypographicQuote(word: Word): Alteration | undefined {
  const {text, role} = word
  const isQuoted = (role === 'surplus' ? CLOSING_QUOTE : OPENING_QUOTE).test(text)
  if (role === 'text' || !isQuoted) return undefined

  // These quotes do not protect a final `>`, so the shell has probably removed one after the dot.
  const plain = withoutTypographicQuotes(text).replace(/\.$/, '.>')
  return {
    word: text,
    advice: "the shell does not recognize typographic quotes; type ' instead",
    meant: isSubjectOrPattern(word) && /[*>]/.test(plain) ? quoteForShell(plain) : undefined,
  }
}

/** Finds `orders.`, which is what the shell leaves of `orders.>`, or of an unset `orders.$ID`. */
function findLostWildcard(word: Word): Alteration | undefined {
  const {text} = word
  if (!isSubjectOrPattern(word) || !/[^.]\.$/.test(text) || OPENING_QUOTE.test(text)) {
    return undefined
  }
  return {
    word: text,
    advice: 'if you typed > after the dot, the shell read it as a redirection; put it in quotes',
    meant: quoteForShell(`${text}>`),
    isLostWildcard: true,
  }
}

/**
 * Finds a `*` that the shell has replaced with file names, beginning with the word at `start`. Not
 * every file name is suspect: subjects and keys are often named like one file
 * (`kv put CONFIG app.json < app.json`), or like some folders (`sub orders payments`).
 */
function findExpandedStar(words: Word[], start: number): Alteration | undefined {
  const first = words[start]!
  if (!isSubjectOrPattern(first) || !isFileName(first.text)) return undefined

  const rest = words.slice(start + 1)
  const end = rest.findIndex(({text, isArgument}) => !isArgument || !isFileName(text))
  const names = [first, ...(end < 0 ? rest : rest.slice(0, end))].map(({text}) => text)
  const nameCount = new Set(names).size
  // Names such as `orders.json` can come from `orders.*`. Even one is suspect if wildcards are
  // expected. Other names are suspect only if they are the whole folder, as after a lone `*`.
  const haveDots = names.slice(0, 2).every((name) => /[^.]\.[^.]/.test(name))
  const countVisibleFiles = () => listWorkingDirectory().filter((name) => name[0] !== '.').length
  const isExpanded = haveDots
    ? nameCount > 1 || first.role === 'pattern'
    : nameCount > 1 && nameCount === countVisibleFiles()
  if (!isExpanded) return undefined

  const advice = 'if you typed a *, the shell replaced it with file names; put it in quotes'
  return {word: first.text, advice}
}

const isFileName = (text: string) => !/[\\/]/.test(text) && existsSync(text)

function listWorkingDirectory(): string[] {
  try {
    return readdirSync('.')
  } catch {
    return []
  }
}

/**
 * Returns advice if stdout is a file that is named like a flag. The shell removes an unquoted `>`
 * from the line, and takes the next word for a file: `sub > --count 1` writes to `--count`.
 */
export function explainRedirection(): string | undefined {
  const files = listWorkingDirectory().filter((name) => /^--?[a-z]/i.test(name))
  const file = files.find(
    (name) => statSync(name, {throwIfNoEntry: false})?.ino === fstatSync(1).ino,
  )
  return file && `the shell wrote the output to a file named ${quote(file)}: put > in quotes`
}
