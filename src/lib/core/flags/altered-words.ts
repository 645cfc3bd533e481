// Recognizes what shells and word processors do to a command line before it arrives. Such a line
// is never corrected, because a wrong guess could delete data.

import {existsSync, fstatSync, readdirSync, statSync} from 'node:fs'
import type {FlagTable} from '#core/base/flag-words.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {
  ASCII_DASH,
  CLOSING_QUOTE,
  OPENING_QUOTE,
  TYPOGRAPHIC_DASH,
  withoutQuotes,
} from '#core/base/typography.ts'
import {type Notice, toWarning} from '#core/output/reporter.ts'
import type {Syntax} from './syntax.ts'
import type {Token} from './tokens.ts'

/** A `pattern` is a subject that is expected to have wildcards. A key is a `subject`. */
type Role = 'pattern' | 'subject' | 'setting' | 'surplus' | 'text'
type Word = {text: string; role: Role; isArgument: boolean}

type Alteration = {
  word: string
  /** Makes sense without the word, which may be a secret. */
  advice: string
  meant?: string
  /** The subject is invalid, so the advice is for the error that follows. */
  isInvalid?: boolean
}

/** The placeholders of values that do not begin with a quote on purpose. */
const SETTING = /^(NAME|STREAM|CONSUMER|BUCKET|URL|DURATION|COUNT|BYTES|SEQUENCE|EXPRESSION)$/

export function findAlterations(tokens: Token[], command: Syntax, table: FlagTable): Alteration[] {
  const words = listWords(tokens, command)
  const found = [
    ...words.map((word) => findDash(word, table)),
    ...words.map(findQuote),
    ...words.map((_, i) => findFiles(words, i)),
    ...words.map(findLostWildcard),
  ].filter((one) => one !== undefined)
  return found.filter(({advice}, i) => i === found.findIndex((other) => other.advice === advice))
}

/** For a line that is accepted. */
export function addAlterations<Line extends {tokens: Token[]; warnings: Notice[]}>(
  line: Line,
  command: Syntax,
  table: FlagTable,
) {
  const found = findAlterations(line.tokens, command, table)
  const lost = found.find(({isInvalid}) => isInvalid)
  const warnings = found
    .filter((one) => one !== lost)
    .map((one) => toWarning(describeAlteration(one)))
  return {
    ...line,
    warnings: [...line.warnings, ...warnings],
    lostWildcard: lost && describeAlteration(lost),
  }
}

export const describeAlteration = ({word, advice, meant}: Alteration): string =>
  `${quote(word)}: ${advice}${meant ? `: ${meant}` : ''}`

function listWords(tokens: Token[], {id, args = {}, flags = {}}: Syntax): Word[] {
  const names = Object.keys(args)
  const repeated = names.find((name) => args[name]?.multiple)
  let position = 0
  return tokens.flatMap((token): Word[] => {
    if (token.kind === 'argument') {
      const name = names[position++] ?? repeated
      return [{text: token.value, role: findArgumentRole(id, name), isArgument: true}]
    }
    if (token.kind !== 'option' || token.value === undefined) return []

    const {name} = token.flag
    const flag = flags[name] ?? {helpValue: /^(server|context|timeout)$/.test(name) ? 'NAME' : ''}
    return [{text: token.value, role: findFlagRole(id, name, flag), isArgument: false}]
  })
}

function findArgumentRole(id: string, name: string | undefined): Role {
  if (name === undefined) return 'surplus'
  if (name === 'subjects' || name === 'filter') return 'pattern'
  if (name === 'subject') return /^(reply|bench:sub|counter:list|auth:)/.test(id) ? 'pattern' : name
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
    return /^(reply|target|to)$|^schedule|destination$/.test(name) ? 'subject' : 'pattern'
  }
  return options || SETTING.test(String(helpValue)) ? 'setting' : 'text'
}

const isSubject = ({role}: Word) => role === 'subject' || role === 'pattern'

/** `—count` and `–s`. Other text may begin with a dash. */
function findDash({text, isArgument}: Word, table: FlagTable): Alteration | undefined {
  if (!isArgument || !TYPOGRAPHIC_DASH.test(text)) return undefined
  const [name = ''] = text.replace(TYPOGRAPHIC_DASH, '').split('=')
  const meant = [`--${name}`, `-${name}`].find((flag) => table.has(flag) || flag === '--help')
  return meant ? {word: text.split('=')[0]!, advice: ASCII_DASH, meant} : undefined
}

/** A text in such quotes is split at its spaces, and its end is then a surplus argument. */
function findQuote(word: Word): Alteration | undefined {
  const {text, role} = word
  const isQuoted = (role === 'surplus' ? CLOSING_QUOTE : OPENING_QUOTE).test(text)
  if (role === 'text' || !isQuoted) return undefined

  const plain = withoutQuotes(text).replace(/\.$/, '.>')
  return {
    word: text,
    advice: "the shell does not recognize typographic quotes; type ' instead",
    meant: isSubject(word) && /[*>]/.test(plain) ? quoteForShell(plain) : undefined,
  }
}

/** `orders.>` arrives as `orders.`, and so does `orders.$ID` if the variable is not set. */
function findLostWildcard(word: Word): Alteration | undefined {
  const {text} = word
  if (!isSubject(word) || !/[^.]\.$/.test(text) || OPENING_QUOTE.test(text)) return undefined
  return {
    word: text,
    advice: 'if you typed > after the dot, the shell read it as a redirection; put it in quotes',
    meant: quoteForShell(`${text}>`),
    isInvalid: true,
  }
}

/**
 * Subjects and keys are often named like one file (`kv put CONFIG app.json < app.json`), or like
 * some folders (`sub orders payments`).
 */
function findFiles(words: Word[], start: number): Alteration | undefined {
  const first = words[start]!
  if (!isSubject(first) || !isFileName(first.text)) return undefined

  const rest = words.slice(start + 1)
  const end = rest.findIndex(({text, isArgument}) => !isArgument || !isFileName(text))
  const names = [first, ...(end < 0 ? rest : rest.slice(0, end))].map(({text}) => text)
  const count = new Set(names).size
  const isExpanded = names.slice(0, 2).every((name) => /[^.]\.[^.]/.test(name))
    ? count > 1 || first.role === 'pattern'
    : count > 1 && count === listFolder().filter((name) => name[0] !== '.').length
  if (!isExpanded) return undefined

  const advice = 'if you typed a *, the shell replaced it with file names; put it in quotes'
  return {word: first.text, advice}
}

const isFileName = (text: string) => !/[\\/]/.test(text) && existsSync(text)

function listFolder(): string[] {
  try {
    return readdirSync('.')
  } catch {
    return []
  }
}

/** A `>` that is a word by itself leaves no trace in the line, but takes the flag after it. */
export function explainRedirection(): string | undefined {
  const files = listFolder().filter((name) => /^--?[a-z]/i.test(name))
  const file = files.find(
    (name) => statSync(name, {throwIfNoEntry: false})?.ino === fstatSync(1).ino,
  )
  return file && `the shell wrote the output to a file named ${quote(file)}: put > in quotes`
}
