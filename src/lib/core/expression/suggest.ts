import {findSimilarWord} from '#core/base/flag-words.ts'

const MAX_LISTED = 12

/** Without case and separators, so that `maxAge` is `max_age`. */
const simplify = (name: string): string => name.toLowerCase().replace(/[-_]/g, '')

/** The known name that differs from this one only by a typing error. */
export function findSimilar(name: string, known: string[]): string | undefined {
  const wanted = simplify(name)
  const simple = known.map(simplify)
  // Of equally near names the first is taken, and the first letter is rarely the wrong one.
  const near = findSimilarWord(wanted, [
    ...simple.filter((other) => other[0] === wanted[0]),
    ...simple,
  ])
  return near === undefined ? undefined : known[simple.indexOf(near)]
}

/**
 * Whether one name has the first letter of the other, and some more of its letters in order:
 * `msgs`, `messages`.
 */
function abbreviates(short: string, long: string): boolean {
  let found = 0
  for (const letter of long) {
    if (letter === short[found]) found++
  }
  return found === short.length && short.length > 2 && short[0] === long[0]
}

function findRelated(name: string, known: string[]): string | undefined {
  const wanted = simplify(name)
  const singular = wanted.replace(/s$/, '')
  const isRelated = (other: string) =>
    abbreviates(wanted, other) ||
    abbreviates(other, wanted) ||
    (singular.length > 2 && other.includes(singular))
  return known.filter((other) => isRelated(simplify(other))).sort((a, b) => a.length - b.length)[0]
}

/** A hint with the name that was probably meant, or else with the known ones. */
export function suggestSimilar(name: string, known: string[]): string | undefined {
  const near = findSimilar(name, known) ?? findRelated(name, known)
  if (near !== undefined) return `did you mean ${near}?`
  if (known.length === 0) return undefined
  return `known: ${known.slice(0, MAX_LISTED).join(', ')}${known.length > MAX_LISTED ? ', …' : ''}`
}
