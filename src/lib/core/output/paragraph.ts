import {pass, perScreen, type Span, type Text} from './sanitize.ts'

/**
 * On a terminal, breaks a line between words; further lines are indented. Commands and long words
 * stay whole, and so does everything in a pipe.
 *
 * @param start precedes the text, and can have styles
 * @param paint styles the text
 */
export const paragraph = (
  start: Text,
  text: string,
  indent = 2,
  paint: (text: string) => Text = String,
): Span =>
  perScreen((screen) => {
    const isWrapped = screen.terminal && !text.includes('\n')
    const lines = isWrapped ? breakLines(text, String(start).length, indent, screen.columns) : text
    return [...pass(start, screen), ...pass(paint(lines), screen)].join('')
  })

/** A command is in backticks, or runs from the word `nats` to a semicolon or the end of the text. */
const COMMAND = /`[^`]*`|(?<![^ (])nats (?:'[^']*'|"[^"]*"|[^;])*/
const WORD = new RegExp(` (?:${COMMAND.source}|[^ ])*`, 'g')

export function breakLines(text: string, offset: number, indent: number, columns: number): string {
  const [first = '', ...words] = (` ${text}`.match(WORD) ?? []).map((word) => word.slice(1))
  let lines = first
  let used = offset + first.length
  for (const word of words) {
    const fits = used + 1 + word.length <= columns
    lines += fits ? ` ${word}` : `\n${' '.repeat(indent)}${word}`
    used = (fits ? used + 1 : indent) + word.length
  }
  return lines
}
