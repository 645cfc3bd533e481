import {UsageError} from '#core/base/errors.ts'
import {hasWildcard, overlap} from '#core/message/subject.ts'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import type {Transform} from '../api/streams.ts'

/** A token of a destination that repeats a `*` of the source: `$1` or `{{wildcard(1)}}`. */
const WILDCARD_REFERENCE = /^(?:\$(\d+)|\{\{\s*wildcard\s*\(\s*(\d+)\s*\)\s*\}\})$/i
const ONE_TOKEN_FUNCTION = /^\{\{\s*(partition|random|left|right)\s*\(/i
const RANDOM_FUNCTION = /\{\{\s*random\s*\(/i

const mappings = new WeakMap<Transform, (subject: string) => string | undefined>()

/**
 * Applies a subject transform of a stream (ADR-36). The result has wildcards if the subject has
 * some, or if it cannot be predicted, as with `random`.
 *
 * @returns undefined if the transform does not apply to the subject
 */
export function applyTransform(transform: Transform, subject: string): string | undefined {
  const source = transform.src || '>'
  if (!overlap(source, subject)) return undefined
  if (!transform.dest) return subject

  const mapped = hasWildcard(subject)
    ? undefined
    : findMapping(transform, source, transform.dest)(subject)
  return (
    mapped ?? transformPattern(source.split('.'), transform.dest.split('.'), subject.split('.'))
  )
}

/**
 * The cached function that maps a subject without wildcards. That function returns undefined if it
 * cannot predict the result.
 */
function findMapping(transform: Transform, source: string, destination: string) {
  let mapping = mappings.get(transform)
  try {
    mapping ??= RANDOM_FUNCTION.test(destination)
      ? () => undefined
      : subjectMapping(source, destination)
  } catch (error) {
    // Newer servers can have more functions.
    if (!(error instanceof UsageError)) throw error
    mapping = () => undefined
  }

  mappings.set(transform, mapping)
  return mapping
}

/**
 * Builds a pattern that covers every result of a transform, token by token: `a.*.*` to `b.$2.$1`
 * turns `a.x.*` into `b.*.x`.
 *
 * @param subject the tokens of the subject to transform, which can be wildcards
 */
function transformPattern(source: string[], destination: string[], subject: string[]): string {
  const result: string[] = []
  for (const token of destination) {
    const position = findWildcard(source, token)
    if (token === '>') {
      // The source also ends with `>`, which stands for the tokens of the subject from there on.
      const rest = subject.slice(source.length - 1)
      result.push(...(rest.length > 0 ? rest : ['>']))
    } else if (position !== undefined) {
      // A `*` of the source takes exactly one token, also if the subject has its `>` at or before
      // that position.
      const matched = subject[position] ?? '>'
      result.push(matched === '>' ? '*' : matched)
    } else if (ONE_TOKEN_FUNCTION.test(token)) {
      result.push('*')
    } else if (token.startsWith('{{')) {
      // The other functions create any number of tokens.
      return [...result, '>'].join('.')
    } else {
      result.push(token)
    }
  }
  return result.join('.')
}

/**
 * The position in the source of the wildcard that a token of the destination repeats, if it is such
 * a token.
 */
function findWildcard(source: string[], token: string): number | undefined {
  const [, short, long] = WILDCARD_REFERENCE.exec(token) ?? []
  const positions = source.flatMap((part, i) => (part === '*' ? [i] : []))
  // For any other token the index is NaN, which gives undefined.
  return positions[Number(short ?? long) - 1]
}

/**
 * Finds the subject that a transform turns into the given one.
 *
 * @returns undefined if there is none, or if the transform drops or splits one of its tokens
 */
export function reverseTransform(transform: Transform, subject: string): string | undefined {
  if (!transform.dest) return applyTransform(transform, subject)
  const source = (transform.src || '>').split('.')
  const tokens = subject.split('.')

  const original = [...source]
  for (const [i, token] of transform.dest.split('.').entries()) {
    const position = findWildcard(source, token)
    if (token === '>') original.splice(-1, 1, ...tokens.slice(i))
    else if (position !== undefined) original[position] = tokens[i] ?? '*'
  }

  const found = original.join('.')
  return !hasWildcard(found) && applyTransform(transform, found) === subject ? found : undefined
}
