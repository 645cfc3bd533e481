import {createSpan, renderText, type Span, type Text} from './sanitize.ts'

/**
 * On a terminal, breaks a line between words; further lines are indented. Commands and long words
 * stay whole, and so does everything in a pipe.
 *
 * @param start precedes the text, and can have styles
 * @param indent the spaces before each further line
 * @param paint styles the text
 */
export const paragraph = (
  start: Text,
  text: string,
  indent = 2,
  paint: (text: string) => Text = String,
): Span =>
  createSpan((screen) => {
    const isWrapped = screen.terminal && !text.includes('\n')
    const lines = isWrapped ? breakLines(text, String(start).length, indent, screen.columns) : text
    return [...renderText(start, screen), ...renderText(paint(lines), screen)].join('')
  })

/**
 * A command is in backticks, or runs from the word `nats` to a semicolon outside quotes, or to the
 * end of the text. The lookbehind allows only a space, `(` or nothing before `nats`.
 */
const COMMAND = /`[^`]*`|(?<![^ (])nats (?:'[^']*'|"[^"]*"|[^;])*/
/** A space and the word after it. A command counts as part of one word, with all its spaces. */
const SPACE_AND_WORD = new RegExp(` (?:${COMMAND.source}|[^ ])*`, 'g')

/**
 * Breaks a text between words, and keeps commands whole.
 *
 * @param firstLineOffset the columns that are already used in the first line
 * @param indent the spaces before each further line
 */
export function breakLines(
  text: string,
  firstLineOffset: number,
  indent: number,
  columns: number,
): string {
  // The added space lets the pattern match the first word too.
  const [first = '', ...words] = (` ${text}`.match(SPACE_AND_WORD) ?? []).map((word) =>
    word.slice(1),
  )
  let lines = first
  let column = firstLineOffset + first.length
  for (const word of words) {
    const fits = column + 1 + word.length <= columns
    lines += fits ? ` ${word}` : `\n${' '.repeat(indent)}${word}`
    column = (fits ? column + 1 : indent) + word.length
  }
  return lines
}
