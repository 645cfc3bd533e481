import {posix} from 'node:path'
import {lexer, type Token, type Tokens, walkTokens} from 'marked'
import {maxOfList} from '#core/base/integers.ts'
import {wrap} from '#core/output/layout/wrap.ts'
import {join, styled, styles, type Text} from '#core/output/sanitize.ts'
import {columns} from '#core/output/terminal.ts'
import {guides} from './guides.ts'

/** Long lines are hard to read. */
const MAX_WIDTH = 100
/** Narrower last columns of tables are hard to read. */
const MIN_COLUMN = 30

/**
 * Renders a page of docs/ for a terminal.
 *
 * @param name of the guide
 * @param text its Markdown
 */
export async function renderGuide(name: string, text: string): Promise<Text> {
  const {bold} = await styles()
  const width = Math.min(columns(), MAX_WIDTH)
  const tokens = lexer(text)
  walkTokens(tokens, (token) => {
    if (token.type === 'link') token.href = findLinkTarget(token.href, guides[name]!.page) ?? ''
  })

  const blocks = tokens.flatMap((token): Text[] => {
    if (token.type === 'heading') return [bold(plain(token))]
    const lines = block(token, width)
    return lines.length > 0 ? [lines.join('\n')] : []
  })
  return styled`${join(blocks, '\n\n')}\n`
}

/** The lines of a paragraph, list, table or code block. */
function block(token: Token, width: number): string[] {
  switch (token.type) {
    case 'code':
      return codeLines(token as Tokens.Code)
    case 'list':
      return listLines(token as Tokens.List, width)
    case 'table':
      return isTaskTable(token as Tokens.Table)
        ? taskLines(token as Tokens.Table, width)
        : tableLines(token as Tokens.Table, width)
    case 'paragraph':
    case 'text':
      return wrap(plain(token), width)
    default:
      return []
  }
}

/** Commands get a prompt, so that they differ from their output. */
function codeLines({text, lang}: Tokens.Code): string[] {
  const lines = text.trimEnd().split('\n')
  return lines.map((line, i) => {
    // No command starts in an indented or empty line, at `done` or `fi`, or after a backslash.
    const isContinued = /^(\s|done\b|fi\b|$)/.test(line) || lines[i - 1]?.endsWith('\\')
    return lang === 'bash' && !isContinued ? `  $ ${line}` : `    ${line}`
  })
}

const listLines = ({items, ordered, start}: Tokens.List, width: number): string[] =>
  items.flatMap((item, i) => {
    const mark = ordered ? `${Number(start || 1) + i}. ` : '- '
    const lines = item.tokens.flatMap((token) => block(token, width - mark.length))
    return lines.map((line, at) => (at === 0 ? mark : ' '.repeat(mark.length)) + line)
  })

/** A table with the columns "to" and "run" lists tasks and the commands for them. */
const isTaskTable = ({header}: Tokens.Table): boolean => header.map(plain).join() === 'to,run'

/** Each task, and below it its commands. They are not wrapped, so that they can be pasted. */
function taskLines({rows}: Tokens.Table, width: number): string[] {
  const toLines = ([task, commands]: Tokens.TableCell[]) => [
    ...wrap(`To ${plain(task!)}:`, width),
    ...commands!.tokens.flatMap((token) => (token.type === 'codespan' ? `  $ ${token.text}` : [])),
  ]
  return rows.flatMap((row) => ['', ...toLines(row)]).slice(1)
}

/** Wraps only the last column. If there is too little room for it, each row becomes a block. */
function tableLines({header, rows}: Tokens.Table, width: number): string[] {
  const cells = [header, ...rows].map((row) => row.map(plain))
  const widths = header
    .slice(0, -1)
    .map((_, i) => maxOfList(cells.map((row) => row[i]!.length)) + 2)
  const lastColumnStart = widths.reduce((sum, each) => sum + each, 0)
  if (width - lastColumnStart < MIN_COLUMN) return rowBlocks(cells, width)

  return cells.flatMap((row) => {
    const first = widths.map((each, i) => row[i]!.padEnd(each)).join('')
    const [text = '', ...more] = wrap(row.at(-1)!, width - lastColumnStart)
    return [first + text, ...more.map((line) => ' '.repeat(lastColumnStart) + line)].map((line) =>
      line.trimEnd(),
    )
  })
}

/** Shows each row as lines of `heading: cell`, with an empty line between the rows. */
function rowBlocks([headings = [], ...rows]: string[][], width: number): string[] {
  const toLines = (cell: string, column: number) => {
    const lines = cell ? wrap(`${headings[column]}: ${cell}`, width - 2) : []
    return lines.map((line, i) => (i === 0 ? line : `  ${line}`))
  }
  return rows.flatMap((row) => ['', ...row.flatMap(toLines)]).slice(1)
}

/** The text without its markup. A link is followed by its target. */
function plain(token: {type?: string; text?: string; tokens?: Token[]}): string {
  if (token.type === 'link') return linkText(token as Tokens.Link)
  if (token.type === 'codespan') return `\`${token.text}\``
  if (token.type === 'br') return '\n'
  if (token.tokens) return token.tokens.map(plain).join('')
  return (token.text ?? '').replaceAll('\n', ' ')
}

function linkText({href, tokens}: Tokens.Link): string {
  const text = tokens.map(plain).join('')
  return href && href !== text ? `${text} (${href})` : text
}

/**
 * The command that shows the target of a link, or its URL. Undefined for a link within the page.
 *
 * @param page the path of the page that has the link, relative to docs/
 */
export function findLinkTarget(href: string, page: string): string | undefined {
  if (/^https?:/.test(href)) return href
  const [file, anchor] = href.split('#')
  if (!file) return undefined

  const path = posix.join('docs', posix.dirname(page), file)
  const isTarget = (name: string) => posix.join('docs', guides[name]!.page) === path
  const guide = Object.keys(guides).find(isTarget)
  if (guide) return `nats help ${guide}`
  if (posix.dirname(path) !== 'docs/commands') return `${path} in the source code`

  const topic = posix.basename(path, '.md')
  if (topic === 'README') return 'nats COMMAND --help'
  if (topic === 'connection-flags') return 'nats help flags'
  if (topic === 'json-objects') return 'nats help --json'
  // In stream.md, the anchor `nats-stream-add` stands for the command `add`.
  const command = anchor?.slice(`nats-${topic}-`.length)
  return command ? `nats ${topic} ${command} --help` : `nats ${topic} --help`
}
