/**
 * Commands with their output, in an indented block of a Markdown file:
 *
 *     $ nats kv get CONFIG theme
 *     2> nats: error: key not found
 *     [3]
 */
export type Step = {
  /** May have several lines, for example with a here-document. Further lines begin with `> `. */
  command: string
  /** The lines of stdout, those of stderr after `2> `, and an exit code other than 0 as `[3]`. */
  output: string[]
}

const INDENT = '    '
const NO_NEWLINE = ' (no newline)'

/**
 * Values that differ from run to run. `<time>` and so on stand for them; `...` stands for any
 * number of lines.
 */
const VARIABLES: [name: string, pattern: RegExp][] = [
  [
    'time',
    /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?: ?Z| ?[+-]\d\d:?\d\d)?|(?<=^(?:2> |\[)?)\d\d:\d\d:\d\d(?=[ \]])/,
  ],
  ['address', /127\.0\.0\.1:\d+/],
  ['key', /[ACNOSUX][A-Z2-7]{55}/],
  ['id', /\b[A-Za-z0-9]{22}\b/],
]

/** A duration that looks measured. Settings such as `2m0s` and `30.00s` must stay the same. */
const MEASURED = /(?<![\w.])(?:\d+(?:\.\d+)?(?:ns|µs|ms)|\d+\.(?!0+s)\d+s)\b/

/** Placeholders that match more than --update replaces, because most numbers must stay the same. */
const WRITTEN: [name: string, pattern: RegExp][] = [
  ['duration', /(?:\d+(?:\.\d+)?(?:ns|µs|ms|s|m|h|d))+/],
  ['number', /-?\d[\d,.]*/],
  ['text', /.*/],
]

/**
 * Patterns by placeholder. They include the spaces around a value, because tables pad values to
 * equal width.
 */
const PATTERNS = new Map(
  [...VARIABLES, ...WRITTEN].map(([name, {source}]) => [`<${name}>`, ` *(?:${source}) *`]),
)

/** Splits the text between two headings into commands and everything else, which stays as it is. */
export function readSteps(lines: string[]): (Step | string)[] {
  const parts: (Step | string)[] = []
  let step: Step | undefined
  for (const line of lines) {
    const text = line.slice(INDENT.length)
    if (line.startsWith(`${INDENT}$ `)) {
      step = {command: text.slice(2), output: []}
      parts.push(step)
    } else if (!step || !(line === '' || line.startsWith(INDENT))) {
      step = undefined
      parts.push(line)
    } else if (text.startsWith('> ') && step.output.length === 0) {
      step.command += `\n${text.slice(2)}`
    } else {
      step.output.push(text)
    }
  }

  return parts
}

/** The reverse of readSteps. */
export const writeSteps = (parts: (Step | string)[]): string[] =>
  parts.flatMap((part) =>
    typeof part === 'string'
      ? [part]
      : [`$ ${part.command.replaceAll('\n', '\n> ')}`, ...part.output]
          .flatMap((text) => text.split('\n'))
          .map((text) => (text === '' ? '' : INDENT + text)),
  )

/** The lines for the result of a command. */
export function formatOutput({
  stdout,
  stderr,
  code,
}: {
  stdout: string
  stderr: string
  code: number | null
}): string[] {
  const errors = linesOf(stderr).map((line) => `2> ${line}`.trimEnd())
  return [...linesOf(stdout), ...errors, ...(code === 0 ? [] : [`[${code}]`])]
}

function linesOf(text: string): string[] {
  if (text === '') return []
  return text.endsWith('\n') ? text.slice(0, -1).split('\n') : `${text}${NO_NEWLINE}`.split('\n')
}

/**
 * Returns the expected output if it matches. Otherwise, returns the actual one, with those expected
 * lines that match, so that the difference is small. Blank lines at the end only separate commands.
 */
export function likeExpected(expected: string[], actual: string[]): string[] {
  const wanted = trimEnd(expected)
  const given = trimEnd(actual)
  if (matchesAll(wanted, given)) return expected

  let next = 0
  const lines = given.map((line) => {
    const found = wanted.findIndex((one, i) => i >= next && matches(one, line))
    if (found < 0) return generalize(line)
    next = found + 1
    return wanted[found]!
  })
  return [...lines, ...expected.slice(wanted.length)]
}

function matchesAll([wanted, ...others]: string[], given: string[]): boolean {
  if (wanted === undefined) return given.length === 0
  if (wanted === '...') return [...given, ''].some((_, i) => matchesAll(others, given.slice(i)))
  return given.length > 0 && matches(wanted, given[0]!) && matchesAll(others, given.slice(1))
}

const trimEnd = (lines: string[]) => lines.slice(0, lines.findLastIndex((line) => line !== '') + 1)

function matches(expected: string, line: string): boolean {
  if (expected === line) return true
  if (!expected.includes('<')) return false
  const pattern = expected
    .split(/( *<\w+> *)/)
    .map((part) => PATTERNS.get(part.trim()) ?? part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'))
    .join('')
  return new RegExp(`^${pattern}$`).test(line)
}

function generalize(line: string): string {
  const isRow = line.startsWith('│')
  const replace = (text: string, [name, pattern]: [string, RegExp]) =>
    text.replace(new RegExp(pattern, 'g'), (found) => `<${name}>`.padEnd(isRow ? found.length : 0))
  return replace(VARIABLES.reduce(replace, line), ['duration', MEASURED])
}
