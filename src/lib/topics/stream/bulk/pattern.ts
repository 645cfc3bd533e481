export const isPattern = (word: string): boolean => /[*?]/.test(word)

/** Whether a name matches a pattern: `*` stands for any text, `?` for one character. */
export function matches(pattern: string, name: string): boolean {
  let at = 0
  let position = 0

  // After a mismatch, the last * takes one more character.
  let star = -1
  let taken = 0
  while (position < name.length) {
    if (pattern[at] === '*') {
      star = at++
      taken = position
    } else if (pattern[at] === '?' || pattern[at] === name[position]) {
      at++
      position++
    } else if (star >= 0) {
      at = star + 1
      position = ++taken
    } else {
      return false
    }
  }

  return /^\**$/.test(pattern.slice(at))
}
