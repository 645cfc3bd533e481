// Removes the quotes of a word, and replaces its variables.
import {UsageError} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import {isEscapedByBackslash, SYSTEM} from '#core/os/platform.ts'

/** A part of a word: text, or a variable that is not replaced yet. */
type Piece = string | {variable: string}
type Word = Piece[]

/**
 * Prefixes of NATS subjects and names of accounts. They are text, although they look like
 * variables.
 */
const NATS_NAMES = ['G', 'JS', 'KV', 'MQTT', 'O', 'SRV', 'SYS']

/** A `~` for the home folder at the beginning of a word, or of the value in NAME=VALUE. */
const HOME = /(?<=^(?:[A-Za-z_]\w*=)?)~(?=\/|$)/

/** Text without special characters, which may be long. */
const PLAIN_TEXT = /[^'"\\$`~]+/y

const VARIABLE = /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/y

/**
 * Removes the quotes of a word.
 *
 * @throws UsageError for what only a shell can replace, such as `$(date)`
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a parser, with a branch for each token
export function unquote(written: string, platform = SYSTEM): Word {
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

  const tildeAt = HOME.exec(written)?.index
  let inDoubleQuotes = false
  for (let at = 0; at < written.length; at++) {
    const character = written.charAt(at)
    const next = written.charAt(at + 1)

    PLAIN_TEXT.lastIndex = at
    const [plain] = PLAIN_TEXT.exec(written) ?? []
    if (plain) {
      add(plain)
      at += plain.length - 1
    } else if (character === '"') {
      inDoubleQuotes = !inDoubleQuotes
    } else if (character === "'" && !inDoubleQuotes) {
      const end = written.indexOf("'", at + 1)
      add(written.slice(at + 1, end))
      at = end
    } else if (
      character === '\\' &&
      isEscapedByBackslash(next, platform) &&
      (!inDoubleQuotes || /["\\$`\n]/.test(next))
    ) {
      if (next !== '\n') add(next)
      at++
    } else if (at === tildeAt) {
      add({variable: 'HOME'})
    } else if (beginsExpansion(character, next, inDoubleQuotes)) {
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
function beginsExpansion(character: string, next: string, inDoubleQuotes: boolean): boolean {
  if (character === '`') return true
  if (character !== '$') return false
  return /[\w({[?!#*@$-]/.test(next) || (!inDoubleQuotes && /['"]/.test(next))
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
      `${start} works only in your system shell`,
      "put the text in single quotes ('), or begin the line with !nats to run it in your system shell",
    )
  }

  const piece = NATS_NAMES.includes(bare) ? natsNameOrThrow(bare) : {variable: braced ?? bare}
  return {piece, length: whole.length}
}

function natsNameOrThrow(name: string): string {
  if (process.env[name] === undefined) return `$${name}`
  throw new UsageError(
    `$${name} is ambiguous: it is both a variable and a NATS name`,
    `write '$${name}' for the literal text, or \${${name}} for the variable`,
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
        `for the literal text, write '$${piece.variable}'`,
      )
    })
    .join('')

/** Writes a word for a POSIX shell. The `?` makes the shell fail if a variable is not set. */
export const toShell = (word: Word): string =>
  word
    .map((piece) =>
      typeof piece === 'string' ? quoteForShell(piece) : `"\${${piece.variable}?is not set}"`,
    )
    .join('')
