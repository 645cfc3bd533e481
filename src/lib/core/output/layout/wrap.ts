type Measure = (text: string) => number
const length: Measure = (text) => text.length

/**
 * Breaks a text into lines at spaces, and within words that are too long, in linear time.
 *
 * @param measure width of a text (default: its length)
 */
export function wrap(text: string, width: number, measure: Measure = length): string[] {
  return text.split('\n').flatMap((paragraph) => {
    const lines: string[] = []
    let line = ''
    let used = 0

    for (const word of paragraph.split(' ').flatMap((word) => [...pieces(word, width, measure)])) {
      const length = measure(word)
      if (line && used + 1 + length > width) {
        lines.push(line)
        line = ''
        used = 0
      }

      used += length + (line ? 1 : 0)
      line += line ? ` ${word}` : word
    }

    return [...lines, line]
  })
}

/** Splits a text into pieces of at most this width. */
export function* pieces(text: string, width: number, measure: Measure): Generator<string> {
  if (measure(text) <= width) {
    yield text
    return
  }

  let piece = ''
  let used = 0

  // Keep together a character with its accents and joiners, and the two letters of a flag
  // (simplified from Unicode TR 29).
  for (const [cluster] of text.matchAll(
    /\p{RI}{2}|\P{M}(?:[\p{M}\p{EMod}]|\u200d\P{M})*|\p{M}+/gsu,
  )) {
    const length = measure(cluster)
    if (piece && used + length > width) {
      yield piece
      piece = ''
      used = 0
    }

    piece += cluster
    used += length
  }

  yield piece
}
