import {maxOfList} from '#core/base/integers.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {join, styled, styles, type Text} from '#core/output/sanitize.ts'
import {columns} from '#core/output/terminal.ts'

export type Row = [string, string]
type Section = {title: string; lines: string[]}
/** The parts of a page, in which those without content are false or undefined. */
export type Parts = (string | Section | undefined | false)[]

/** The height of a small terminal. */
const SCREEN_LINES = 24

export function fitsScreen(parts: Parts): boolean {
  const lines = join(toTexts(parts, String), '\n\n').toString().split('\n')
  return lines.length <= SCREEN_LINES && lines.every((line) => line.length <= columns())
}

export async function renderPage(parts: Parts): Promise<Text> {
  const {bold} = await styles()
  return styled`${join(toTexts(parts, bold), '\n\n')}\n`
}

function toTexts(parts: Parts, emphasize: (title: string) => Text): Text[] {
  const render = ({title, lines}: Section) =>
    styled`${emphasize(title)}\n${lines.map((line) => `  ${line}`).join('\n')}`
  return parts.flatMap((part) => (part ? [typeof part === 'string' ? part : render(part)] : []))
}

export const paragraph = (text: string): string => wrap(text, columns()).join('\n')

export const section = (title: string, lines: string[]): Section | false =>
  lines.length > 0 && {title, lines}

export const measureNames = (rows: Row[]): number => maxOfList(rows.map(([name]) => name.length))

/**
 * Two columns. The left one has at most 34 characters; after a longer name, the text begins on the
 * next line.
 */
export function listing(title: string, rows: Row[], widest = measureNames(rows)): Section | false {
  const left = Math.min(34, widest) + 2
  const width = Math.min(columns(), 120) - left - 2
  const lines = rows.flatMap(([name, text]) => {
    const [first = '', ...more] = wrap(text, width)
    const indented = more.map((line) => ' '.repeat(left) + line)
    return name.length > left - 2
      ? [name, ' '.repeat(left) + first, ...indented]
      : [name.padEnd(left) + first, ...indented]
  })
  return section(
    title,
    lines.map((line) => line.trimEnd()),
  )
}
