// Writes man pages with the man(7) macros that pass `mandoc -Tlint`.
import {markUp} from './program.mjs'

const WIDTH = 80
/** groff would replace these characters, and commands could no longer be copied. */
const SPECIAL = {'\\': '\\(rs', '-': '\\-', "'": '\\(aq', '`': '\\(ga', '^': '\\(ha', '~': '\\(ti'}

const escaped = (text) =>
  text.replaceAll(
    /[\\'`^~-]|[^\x00-\x7f]/gu,
    (character) =>
      SPECIAL[character] ??
      `\\[u${character.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}]`,
  )

/** A line that begins with a dot would be a macro. */
const guard = (line) => line.replace(/^\./, '\\&.')

export const bold = (text) => `\\fB${escaped(text)}\\fR`
export const italic = (text) => `\\fI${escaped(text)}\\fR`

/** Breaks lines between words; `joint` ends all but the last. */
function fold(line, joint = '') {
  const lines = ['']
  for (const word of line.split(/(?<= )/)) {
    if (lines.at(-1) && lines.at(-1).length + word.trimEnd().length + joint.length > WIDTH) {
      lines.push('')
    }
    lines[lines.length - 1] += word
  }
  return lines.map((part) => guard(joint ? part : part.trimEnd())).join(`${joint}\n`)
}

/** Help text with flags and code in bold. */
export const prose = (text) =>
  text
    .split('\n\n')
    .map((paragraph) => fold(markUp(paragraph, bold, escaped)))
    .join('\n.PP\n')

export const code = (lines) =>
  [
    '.nf',
    ...lines
      .join('\n')
      .split('\n')
      .map((line) => fold(escaped(line), '\\')),
    '.fi',
  ].join('\n')

/** Tagged paragraphs. Their text is already in roff. */
export const list = (rows) =>
  rows.map(([tag, text]) => `.TP\n${fold(tag, '\\')}\n${prose(text)}`).join('\n')

export const subsection = (title, text) => `.SS ${escaped(title)}\n${text}`

/** References to other pages of section 1. */
export const references = (names) => fold(names.map((name) => `${bold(name)}(1)`).join(', '))

/**
 * Renders a page of section 1.
 *
 * @param names of the page; the first is its title
 * @param sections by title; empty ones are omitted
 */
export function page({names, summary, source, date}, sections) {
  const [title] = names
  const all = [
    ['NAME', fold(`${names.map(escaped).join(', ')} \\- ${escaped(summary)}`)],
    ...sections,
  ]
  const texts = all.filter(([, text]) => text).map(([heading, text]) => `.SH ${heading}\n${text}\n`)

  // Hyphenated or justified commands could not be copied. After a list, groff 1.23 aligns as AD says.
  return `.TH ${title.toUpperCase()} 1 ${date} "${source}" "NATS"\n.nh\n.ds AD l\n.ad l\n${texts.join('')}`
}
