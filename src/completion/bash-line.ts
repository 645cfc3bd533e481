type BashLine = {
  /** The words without quotes and redirections, starting with the program's name. */
  words: string[]
  /**
   * The beginning of the last word that bash keeps: it only replaces the part after the last break
   * or open quote.
   */
  kept: string
  /** The quote that is open at the cursor, or ''. */
  quote: string
  /** Whether the last word is the file of a redirection. */
  isTarget: boolean
}

/**
 * Parses a simple command up to the cursor. COMP_WORDS cannot be used, because bash splits words at
 * `:` and `=`.
 *
 * @param breaks characters at which readline splits words: COMP_WORDBREAKS
 */
export const readBashLine = (line: string, breaks: string): BashLine =>
  new BashLineReader(breaks).read(line)

class BashLineReader {
  private readonly breaks: string
  private readonly words: string[] = []
  private word = ''
  /** Whether a word has begun. It can still be empty, as in `''`. */
  private isInWord = false
  private isTarget = false
  private quote = ''
  /** The position in `word` at which the last quote was opened. */
  private quoteAt = 0
  /** The position in `word` after the last of the `breaks` outside of quotes. */
  private afterBreak = 0

  constructor(breaks: string) {
    this.breaks = breaks
  }

  read(line: string): BashLine {
    for (let i = 0; i < line.length; i++) {
      const char = line.charAt(i)
      if (char === '\\' && this.quote !== "'") {
        i++
        this.readEscaped(line.charAt(i))
      } else if (this.quote === '') {
        this.readUnquoted(char)
      } else if (char === this.quote) {
        this.quote = ''
      } else {
        this.word += char
      }
    }

    const {words, word, quote, isTarget} = this
    const kept = word.slice(0, quote ? this.quoteAt : this.afterBreak)
    return {words: isTarget ? words : [...words, word], kept, quote, isTarget}
  }

  /** In double quotes, a backslash escapes only a few characters, and stays before the others. */
  private readEscaped(char: string): void {
    this.isInWord = true
    this.word += this.quote === '' || '$`"\\'.includes(char) ? char : `\\${char}`
  }

  private readUnquoted(char: string): void {
    if (/\s/.test(char)) {
      this.endWord()
    } else if (/[<>]/.test(char)) {
      // The `2` of `2>` and the `&` of `&>` belong to the redirection, and are not words.
      if (/^(\d+|&)$/.test(this.word)) this.clearWord()
      else this.endWord()
      this.isTarget = true
    } else if (/["']/.test(char)) {
      this.isInWord = true
      this.quote = char
      this.quoteAt = this.word.length
    } else {
      this.isInWord = true
      this.word += char
      if (this.breaks.includes(char)) this.afterBreak = this.word.length
    }
  }

  private endWord(): void {
    if (!this.isInWord) return
    if (!this.isTarget) this.words.push(this.word)
    this.isTarget = false
    this.clearWord()
  }

  private clearWord(): void {
    this.word = ''
    this.isInWord = false
    this.afterBreak = 0
  }
}
