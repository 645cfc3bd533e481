/** A word for the shell, which can contain spaces in quotes. A flag stays with its value. */
const WORD = /(?:--[\w-]+ (?![-|&<>]))?(?:'[^']*'|"(?:\\.|[^"\\])*"|\S)+/g

/** The lines of two examples: the first, and if possible one that needs a single line. */
export function chooseExamples(examples: string[], width: number): string[] {
  const [first = [], ...others] = examples.map((text) =>
    text.split('\n').flatMap((line) => fold(line, width)),
  )
  const second = others.find((lines) => lines.length === 1) ?? others[0] ?? []
  return [...first, ...second]
}

/** Continues a long command line after a backslash, so that it can still be copied. */
function fold(text: string, width: number): string[] {
  if (text.length <= width) return [text]

  const lines: string[] = []
  let line = ''
  for (const [word] of text.matchAll(WORD)) {
    const isFull = line !== '' && `${line} ${word} \\`.length > width
    if (isFull || line.endsWith(' &&')) {
      lines.push(`${line} \\`)
      line = `  ${word}`
    } else {
      line = line ? `${line} ${word}` : word
    }
  }
  return [...lines, line]
}
