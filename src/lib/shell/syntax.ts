import {UsageError} from '../base/errors.ts'
import {quoteForShell} from '../base/text.ts'

/** A part of a word: text, or a variable that is not replaced yet. */
type Piece = string | {variable: string}
type Word = Piece[]

/** Runs after the previous step: always, or only if that succeeded or failed. */
export type PipelineStep = {after: ';' | '&&' | '||'; words: string[]}

/**
 * What a line means: commands of this program, or a script for the user's shell. `names` are the
 * commands of this program in the script.
 */
export type ShellLine =
  | {kind: 'steps'; steps: PipelineStep[]}
  | {kind: 'script'; script: string; names: string[]}

/** The line continues in the next one. */
export class Unfinished extends UsageError {
  /** Whether the missing end can be in the next line. */
  readonly canEndWith: (line: string) => boolean

  constructor(problem: string, canEndWith: (line: string) => boolean) {
    super(problem)
    this.canEndWith = canEndWith
  }
}

/** A part of a line, up to `;`, `&&`, `||` or the end of the line. */
type Part = {
  after: PipelineStep['after']
  from: number
  to: number
  /** The words as they are written, up to the first pipe or redirection. */
  words: string[]
  /** The position of the first pipe or redirection. */
  operator?: number
  /** Why this cannot be the command line of a NATS command. */
  problem?: UsageError
}

const BLANKS = /(?:[ \t\r]|\\\n)+/y
const COMMENT = /#[^\n]*/y
const SEPARATOR = /;|&&|\|\||\n/y
const PIPE = /\|&?/y
const REDIRECTION = /&>>?|\d*(?:<<<|<<-?|<>|>>|>\||[<>]&?)/y
const PLAIN = /[^ \t\r\n'"\\;&|<>]+/y
/** A single `>` is a subject if no file follows. */
const ALL_SUBJECTS = />(?![|&])(?=[^\S\n]*(?:[\n;&|#]|$))/y
/** The end of a subject such as `orders.>`. */
const WILDCARD = /(?<=\.)>(?=[\s;&|]|$)/y

/**
 * Splits a text into commands, by the rules of POSIX shells except for subjects.
 *
 * @throws Unfinished, UsageError
 */
const split = (text: string): Part[] => new Splitter(text).split()

class Splitter {
  private readonly text: string
  private at = 0
  private readonly parts: Part[] = []
  private part: Part = {after: ';', from: 0, to: 0, words: []}
  /** The ends of here-documents, which begin in the next line. */
  private readonly documents: string[] = []
  /** The last pipe, `&&` or `||`, if no command follows yet. */
  private pending = ''

  constructor(text: string) {
    this.text = text
  }

  split(): Part[] {
    for (;;) {
      this.take(BLANKS)
      this.take(COMMENT)

      const begin = this.at
      const separator = this.take(SEPARATOR)
      if (separator === '\n' && this.pending) continue

      if (separator) {
        this.endPart(begin, separator)
        this.beginPart(separator)
      } else if (this.at < this.text.length) {
        this.readToken()
      } else {
        this.endPart(begin, '')
        return this.parts
      }
    }
  }

  private beginPart(separator: string): void {
    const after = separator === '&&' || separator === '||' ? separator : ';'
    this.pending = after === ';' ? '' : after
    this.part = {after, from: this.at, to: this.at, words: []}
  }

  /** @param separator '' at the end of the text */
  private endPart(to: number, separator: string): void {
    const isEmpty = this.part.words.length === 0 && this.part.operator === undefined
    if (isEmpty && separator && separator !== '\n') {
      throw new UsageError(`a command is missing before ${separator}`)
    }
    if (this.pending) {
      throw new Unfinished(`a command is missing after ${this.pending}`, (line) =>
        /^\s*[^\s#]/.test(line),
      )
    }

    if (!isEmpty) this.parts.push({...this.part, to})
    if (separator === '\n') this.skipDocuments()

    const [document] = this.documents
    if (document !== undefined) throw unfinishedDocument(document)
  }

  private skipDocuments(): void {
    for (const end of this.documents.splice(0)) this.at = documentEnd(this.text, this.at, end)
  }

  /** Reads a word or an operator. */
  private readToken(): void {
    if (this.take(ALL_SUBJECTS)) {
      this.pending = ''
      if (this.part.operator === undefined) this.part.words.push('>')
      return
    }

    const begin = this.at
    if (this.readPipe() || this.readRedirection() || this.readAmpersand()) {
      this.part.operator ??= begin
    } else {
      this.readWord()
    }
  }

  private readPipe(): boolean {
    const pipe = this.take(PIPE)
    if (!pipe) return false

    this.pending = pipe
    return true
  }

  private readRedirection(): boolean {
    const redirection = this.take(REDIRECTION)
    if (!redirection) return false

    this.pending = ''
    if (redirection.endsWith('>') && /^\s*-/.test(this.text.slice(this.at, this.at + 100))) {
      this.part.problem ??= new UsageError('a flag follows >', "write the subject in quotes: '>'")
    }

    this.take(BLANKS)
    // Without a word after it, `<<` shifts a number: `$((1 << 2))`.
    if (/^\d*<<-?$/.test(redirection) && /['"\\\p{L}_]/u.test(this.peek())) {
      this.documents.push(redirection.at(-1) + this.takeWord().replace(/['"\\]/g, ''))
    }

    return true
  }

  private readAmpersand(): boolean {
    if (this.peek() !== '&') return false

    this.at++
    this.part.problem ??= new UsageError(
      '& starts a background job, which does not work here',
      'put the text in quotes; to run the line in your shell, begin it with !',
    )
    return true
  }

  private readWord(): void {
    const written = this.takeWord()
    this.pending = ''
    if (this.part.operator !== undefined) return

    this.part.words.push(written)
    if (/[<>]/.test(this.peek())) {
      this.part.problem ??= new UsageError(
        `${this.peek()} is part of a word`,
        'put the word in quotes, or a space before the redirection',
      )
    }
  }

  /** Returns the next word as it is written, and moves past it. */
  private takeWord(): string {
    const from = this.at
    for (;;) {
      if (this.take(PLAIN) || this.take(WILDCARD)) continue
      if (!/['"\\]/.test(this.peek())) return this.text.slice(from, this.at)
      this.at = quoteEnd(this.text, this.at)
    }
  }

  /** Returns what a pattern matches at the current position, or '', and moves past it. */
  private take(pattern: RegExp): string {
    pattern.lastIndex = this.at
    const [found = ''] = pattern.exec(this.text) ?? []
    this.at += found.length
    return found
  }

  private peek(): string {
    return this.text.charAt(this.at)
  }
}

/** The position after a quoted text or an escaped character. */
function quoteEnd(text: string, from: number): number {
  const quote = text.charAt(from)
  if (quote === '\\') {
    if (from + 1 < text.length) return from + 2
    throw new Unfinished('nothing follows the \\ at the end', () => true)
  }

  for (let at = from + 1; at < text.length; at++) {
    if (quote === "'") at = text.indexOf(quote, at)
    if (at < 0) break
    if (text[at] === quote) return at + 1
    if (text[at] === '\\') at++
  }

  // The error does not quote the text, which may be a secret.
  throw new Unfinished('a quote is not closed', (line) => line.includes(quote))
}

/**
 * The end of a here-document.
 *
 * @param end its last line; after `-`, tabs may precede that
 */
function documentEnd(text: string, from: number, end: string): number {
  for (let at = from; at < text.length; ) {
    const newline = text.indexOf('\n', at)
    const next = newline < 0 ? text.length : newline
    if (isEnd(text.slice(at, next), end)) return next
    at = next + 1
  }
  throw unfinishedDocument(end)
}

const isEnd = (line: string, end: string) =>
  (end[0] === '-' ? line.replace(/^\t+/, '') : line) === end.slice(1)

const unfinishedDocument = (end: string) =>
  new Unfinished(`the line ${end.slice(1)} is missing, which ends the text after <<`, (line) =>
    isEnd(line, end),
  )

/**
 * Prefixes of NATS subjects and names of accounts. They are text, although they look like
 * variables.
 */
const NATS_NAMES = ['G', 'JS', 'KV', 'MQTT', 'O', 'SRV', 'SYS']

/** The home folder at the beginning of a word, or of the value in NAME=VALUE. */
const HOME = /(?<=^(?:[A-Za-z_]\w*=)?)~(?=\/|$)/

/** Text without special characters, which may be long. */
const PLAIN_TEXT = /[^'"\\$`~]+/y

const VARIABLE = /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/y

/**
 * Removes the quotes of a word.
 *
 * @throws UsageError for what only a shell can replace, such as `$(date)`
 */
export function unquote(written: string): Word {
  const word: Word = []
  let text = ''
  const add = (piece: Piece) => {
    if (typeof piece === 'string') {
      text += piece
      return
    }
    if (text) word.push(text)
    word.push(piece)
    text = ''
  }

  const home = HOME.exec(written)?.index
  let isQuoted = false
  for (let at = 0; at < written.length; at++) {
    const character = written.charAt(at)
    const next = written.charAt(at + 1)

    PLAIN_TEXT.lastIndex = at
    const [plain] = PLAIN_TEXT.exec(written) ?? []
    if (plain) {
      add(plain)
      at += plain.length - 1
    } else if (character === '"') {
      isQuoted = !isQuoted
    } else if (character === "'" && !isQuoted) {
      const end = written.indexOf("'", at + 1)
      add(written.slice(at + 1, end))
      at = end
    } else if (character === '\\' && (!isQuoted || /["\\$`\n]/.test(next))) {
      if (next !== '\n') add(next)
      at++
    } else if (at === home) {
      add({variable: 'HOME'})
    } else if (beginsExpansion(character, next, isQuoted)) {
      const {piece, length} = readVariable(written, at)
      add(piece)
      at += length - 1
    } else {
      add(character)
    }
  }

  if (text || word.length === 0) word.push(text)
  return word
}

/** Whether a shell would replace the text that begins with these two characters. */
function beginsExpansion(character: string, next: string, isQuoted: boolean): boolean {
  if (character === '`') return true
  if (character !== '$') return false
  return /[\w({[?!#*@$-]/.test(next) || (!isQuoted && /['"]/.test(next))
}

/**
 * Reads `$NAME` or `${NAME}`.
 *
 * @throws UsageError for any other expansion
 */
function readVariable(written: string, at: number): {piece: Piece; length: number} {
  VARIABLE.lastIndex = at
  const [whole, bare = '', braced] = VARIABLE.exec(written) ?? []
  if (!whole) {
    const start = written[at] === '$' ? written.slice(at, at + 2) : written[at]
    throw new UsageError(
      `${start} works only in your shell`,
      "put the text in single quotes ('); to run the line in your shell, begin it with !nats",
    )
  }

  const piece = NATS_NAMES.includes(bare) ? natsName(bare) : {variable: braced ?? bare}
  return {piece, length: whole.length}
}

function natsName(name: string): string {
  if (process.env[name] === undefined) return `$${name}`
  throw new UsageError(
    `$${name} is a variable, and also a name in NATS`,
    `write '$${name}' for the name, \${${name}} for the variable`,
  )
}

/**
 * The text of a word.
 *
 * @throws UsageError if a variable is not set: without its value, a command could do something else
 */
export const getWordText = (word: Word): string =>
  word
    .map((piece) => {
      if (typeof piece === 'string') return piece
      const value = process.env[piece.variable]
      if (value !== undefined) return value
      throw new UsageError(
        `the variable ${piece.variable} is not set`,
        `for the text, write '$${piece.variable}'`,
      )
    })
    .join('')

/** Writes a word for a shell. */
const toShell = (word: Word): string =>
  word
    .map((piece) =>
      typeof piece === 'string' ? quoteForShell(piece) : `"\${${piece.variable}?is not set}"`,
    )
    .join('')

/**
 * Reads a line. If it has a pipe or redirection, all of it becomes a script for the user's shell.
 * Commands of this program at the beginning of a part are quoted, so that their arguments mean the
 * same as without a pipe.
 *
 * @param isCommand whether a word is a command of this program
 * @throws Unfinished if the line continues in the next one, UsageError if it cannot be run
 */
export function parseLine(line: string, isCommand: (name: string) => boolean): ShellLine {
  const text = line.trimStart()
  if (text.startsWith('!')) return {kind: 'script', script: text.slice(1), names: []}

  const parts = split(text)
  if (parts.every(({operator}) => operator === undefined)) {
    const steps = parts.map(({after, words}) => ({
      after,
      words: words.map((word) => getWordText(unquote(word))),
    }))
    return {kind: 'steps', steps}
  }

  const names: string[] = []
  let script = ''
  let copied = 0

  for (const {from, to, words, operator, problem} of parts) {
    const name = words[0] ?? ''
    if (!name.startsWith('-') && !isCommand(name)) continue
    if (problem) throw problem

    const own = name === 'nats' ? words.slice(1) : words
    names.push(own[0] ?? '')
    const before = text.slice(copied, from)
    const command = ['nats', ...own.map((word) => toShell(unquote(word)))].join(' ')
    script += `${before}${/\S$/.test(before) ? ' ' : ''}${command} `
    copied = operator ?? to
  }

  return {kind: 'script', script: script + text.slice(copied), names}
}

/**
 * The words of each command in a line as they are written, up to a pipe or redirection. Never
 * throws.
 */
export function listWrittenCommands(line: string): string[][] {
  try {
    return split(line).map(({words}) => words)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return line.split(/[;&|\n]/).map((part) => part.trim().split(/\s+/))
  }
}

/** `nats` before a command is optional. */
export const withoutProgram = (words: string[]): string[] =>
  words[0] === 'nats' ? words.slice(1) : words

/**
 * The words of the last command up to the cursor, and the word at the cursor as it is written.
 *
 * @throws like parseLine
 */
export function wordsBefore(line: string): {words: string[]; last: string} | undefined {
  // The letter stands for the rest of the last word, which may be empty.
  const {words = [], operator} = split(`${line}x`).at(-1) ?? {}
  const last = words.at(-1)
  if (last === undefined || operator !== undefined) return undefined
  return {
    words: words.slice(0, -1).map((word) => getWordText(unquote(word))),
    last: last.slice(0, -1),
  }
}

/** Joins lines until they are a whole command. */
export class CommandReader {
  private text: string | undefined
  private canEndWith: Unfinished['canEndWith'] = () => true

  /** Whether a command has begun. */
  get isOpen(): boolean {
    return this.text !== undefined
  }

  /**
   * Adds a line.
   *
   * @returns the command if it is complete
   */
  add(line: string): string | undefined {
    this.text = this.text === undefined ? line : `${this.text}\n${line}`
    if (!this.canEndWith(line)) return undefined

    try {
      split(this.text.replace(/^\s*!/, ''))
    } catch (error) {
      if (error instanceof Unfinished) {
        this.canEndWith = error.canEndWith
        return undefined
      }
    }

    return this.take()
  }

  /** Returns what was added since the last command. */
  take(): string | undefined {
    const {text} = this
    this.text = undefined
    this.canEndWith = () => true
    return text
  }
}
