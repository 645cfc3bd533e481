// Splits a line into commands and their words, which keep their quotes.
import {UsageError} from '#core/base/errors.ts'
import {isEscapedByBackslash, SYSTEM} from '#core/os/platform.ts'

export type Separator = ';' | '&&' | '||'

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
  /** `;` also stands for a line break, and for the beginning of the text. */
  separatorBefore: Separator
  /** The positions of its beginning and end in the text. */
  from: number
  to: number
  /** The words as they are written, up to the first pipe or redirection. */
  words: string[]
  /** The position of the first pipe or redirection. */
  operatorAt?: number
  /** Whether its words are followed by a comment that looks like one of them, such as `#ff0000`. */
  endsWithHashWord?: boolean
  /** Why this cannot be the command line of a NATS command. */
  problem?: UsageError
}

/** The text after `<<END`, which begins in the next line and ends with the line `END`. */
type HereDocument = {
  closingLine: string
  /** With `<<-`, tabs may precede the closing line. */
  allowsTabs: boolean
}

/** How many characters after `>` are searched for the dash of a flag. */
const FLAG_LOOKAHEAD = 100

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
export const split = (text: string, platform = SYSTEM): Part[] =>
  new Splitter(text, platform).split()

class Splitter {
  private readonly text: string
  private readonly platform: NodeJS.Platform
  private at = 0
  private readonly parts: Part[] = []
  private part: Part = {separatorBefore: ';', from: 0, to: 0, words: []}
  /** The here-documents that begin after the current line. */
  private readonly documents: HereDocument[] = []
  /** The last pipe, `&&` or `||`, if no command follows yet; otherwise ''. */
  private pendingOperator = ''

  constructor(text: string, platform: NodeJS.Platform) {
    this.text = text
    this.platform = platform
  }

  split(): Part[] {
    for (;;) {
      this.take(BLANKS)
      const isHashWord = /^#(\S|\s*$)/.test(this.take(COMMENT))
      if (isHashWord && this.part.operatorAt === undefined) this.part.endsWithHashWord = true

      const begin = this.at
      const separator = this.take(SEPARATOR)
      if (separator === '\n' && this.pendingOperator) continue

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
    const separatorBefore = separator === '&&' || separator === '||' ? separator : ';'
    this.pendingOperator = separatorBefore === ';' ? '' : separatorBefore
    this.part = {separatorBefore, from: this.at, to: this.at, words: []}
  }

  /** @param separator '' at the end of the text */
  private endPart(to: number, separator: string): void {
    const isEmpty = this.part.words.length === 0 && this.part.operatorAt === undefined
    if (isEmpty && separator && separator !== '\n') {
      throw new UsageError(`a command is missing before ${separator}`)
    }
    if (this.pendingOperator) {
      throw new Unfinished(`a command is missing after ${this.pendingOperator}`, (line) =>
        /^\s*[^\s#]/.test(line),
      )
    }

    if (!isEmpty) this.parts.push({...this.part, to})
    if (separator === '\n') this.skipDocuments()

    const [document] = this.documents
    if (document !== undefined) throw unfinishedDocument(document)
  }

  private skipDocuments(): void {
    for (const document of this.documents.splice(0)) {
      this.at = documentEnd(this.text, this.at, document)
    }
  }

  /** Reads a word or an operator. */
  private readToken(): void {
    if (this.take(ALL_SUBJECTS)) {
      this.pendingOperator = ''
      if (this.part.operatorAt === undefined) this.part.words.push('>')
      return
    }

    const begin = this.at
    if (this.readPipe() || this.readRedirection() || this.readAmpersand()) {
      this.part.operatorAt ??= begin
    } else {
      this.readWord()
    }
  }

  private readPipe(): boolean {
    const pipe = this.take(PIPE)
    if (!pipe) return false

    this.pendingOperator = pipe
    return true
  }

  private readRedirection(): boolean {
    const redirection = this.take(REDIRECTION)
    if (!redirection) return false

    this.pendingOperator = ''
    const following = this.text.slice(this.at, this.at + FLAG_LOOKAHEAD)
    if (redirection.endsWith('>') && /^\s*-/.test(following)) {
      this.part.problem ??= new UsageError('a flag follows >', "write the subject in quotes: '>'")
    }

    this.take(BLANKS)
    // Without a word after it, `<<` shifts a number: `$((1 << 2))`.
    if (/^\d*<<-?$/.test(redirection) && /['"\\\p{L}_]/u.test(this.peek())) {
      const closingLine = this.takeWord().replace(/['"\\]/g, '')
      this.documents.push({closingLine, allowsTabs: redirection.endsWith('-')})
    }

    return true
  }

  private readAmpersand(): boolean {
    if (this.peek() !== '&') return false

    this.at++
    this.part.problem ??= new UsageError(
      'background jobs (&) are not supported',
      'quote the text, or begin the line with ! to run it in your system shell',
    )
    return true
  }

  private readWord(): void {
    const written = this.takeWord()
    this.pendingOperator = ''
    if (this.part.operatorAt !== undefined) return

    this.part.words.push(written)
    if (/[<>]/.test(this.peek())) {
      this.part.problem ??= new UsageError(
        `${this.peek()} is part of a word`,
        'quote the word, or add a space before the redirection',
      )
    }
  }

  /** Returns the next word as it is written, and moves past it. */
  private takeWord(): string {
    const from = this.at
    for (;;) {
      if (this.take(PLAIN) || this.take(WILDCARD)) continue
      if (!/['"\\]/.test(this.peek())) return this.text.slice(from, this.at)
      const isText =
        this.peek() === '\\' && !isEscapedByBackslash(this.text.charAt(this.at + 1), this.platform)
      this.at = isText ? this.at + 1 : quoteEnd(this.text, this.at, this.platform)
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
function quoteEnd(text: string, from: number, platform: NodeJS.Platform): number {
  const quote = text.charAt(from)
  if (quote === '\\') {
    if (from + 1 < text.length) return from + 2
    throw new Unfinished('nothing follows the \\ at the end', () => true)
  }

  for (let at = from + 1; at < text.length; at++) {
    if (quote === "'") at = text.indexOf(quote, at)
    if (at < 0) break
    if (text[at] === quote) return at + 1
    if (text[at] === '\\' && isEscapedByBackslash(text.charAt(at + 1), platform)) at++
  }

  // The error does not quote the text, which may be a secret.
  throw new Unfinished('a quote is not closed', (line) => line.includes(quote))
}

/** The position at the end of the closing line of a here-document. */
function documentEnd(text: string, from: number, document: HereDocument): number {
  for (let at = from; at < text.length;) {
    const newline = text.indexOf('\n', at)
    const next = newline < 0 ? text.length : newline
    if (isClosingLine(text.slice(at, next), document)) return next
    at = next + 1
  }
  throw unfinishedDocument(document)
}

const isClosingLine = (line: string, {closingLine, allowsTabs}: HereDocument) =>
  (allowsTabs ? line.replace(/^\t+/, '') : line) === closingLine

function unfinishedDocument(document: HereDocument): Unfinished {
  const problem = `the here-document (<<) is missing its closing line ${document.closingLine}`
  return new Unfinished(problem, (line) => isClosingLine(line, document))
}
