import {InvalidLiteralSubject, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'

type SubjectRules = {
  wildcards?: boolean
  /** The hint for a wildcard, where the user does not publish to the subject. */
  patternHint?: string
}

const PUBLISHED_WILDCARD = 'has a wildcard: messages cannot be published to wildcards'

/** The server's default for max_control_line, which contains the subject. */
export const MAX_SUBJECT_LENGTH = 4096

/**
 * Checks a subject (https://docs.nats.io/nats-concepts/subjects) before it is sent: the server
 * closes the connection for some invalid subjects, and accepts others that no subscription can
 * receive.
 *
 * @param what names the text in an error: `subject`, `--reply`
 * @throws UsageError
 */
export function checkSubject(
  subject: string,
  what = 'subject',
  {wildcards = false, patternHint}: SubjectRules = {},
): string {
  const wrong = problem(subject, wildcards)
  if (wrong === PUBLISHED_WILDCARD && patternHint) {
    throw new InvalidLiteralSubject(`${what} ${quote(subject)} has a wildcard`, patternHint)
  }
  if (wrong) {
    const Refusal = wildcards ? UsageError : InvalidLiteralSubject
    throw new Refusal(`${what} ${quote(subject)} ${wrong}`, suggestSubject(subject, wildcards))
  }
  return subject
}

function suggestSubject(subject: string, wildcards: boolean): string | undefined {
  // Without its last dot, `orders.` would match nothing below `orders`.
  const similar = subject
    .replace(/([^.*>]|\*)\.$/, '$1.>')
    .split(/[\s.]/)
    .filter(Boolean)
    .map((token) => (!wildcards && hasWildcard(token) ? 'NAME' : token))
    .join('.')
  return problem(similar, wildcards) ? undefined : `write it like ${quote(similar)}`
}

function problem(subject: string, wildcards: boolean): string | undefined {
  if (subject === '') return 'is empty'
  if (Buffer.byteLength(subject) > MAX_SUBJECT_LENGTH) {
    return `is longer than ${MAX_SUBJECT_LENGTH} bytes`
  }
  if (/[\s\0]/.test(subject)) return 'contains whitespace'
  if (/^\.|\.\.|\.$/.test(subject)) return 'has an empty token: add the token, or remove the dot'
  if (!wildcards && /(^|\.)[*>](\.|$)/.test(subject)) return PUBLISHED_WILDCARD
  if (/(^|\.)>\./.test(subject)) return 'has > before its end: > must be the last token'
  return undefined
}

/**
 * Checks the name of a queue group.
 *
 * @throws UsageError
 */
export function checkQueue(queue: string): void {
  if (queue === '' || /[\s\0]/.test(queue)) {
    throw new UsageError(`--queue: ${quote(queue)} must not contain whitespace`)
  }
  if (Buffer.byteLength(queue) > MAX_SUBJECT_LENGTH) {
    throw new UsageError(`--queue: ${quote(queue)} is longer than ${MAX_SUBJECT_LENGTH} bytes`)
  }
}

/** Returns a function that matches subjects with any of the patterns. */
export function matcher(patterns: string[]): (subject: string) => boolean {
  const split = patterns.map((pattern) => pattern.split('.'))
  return (subject) => {
    const tokens = subject.split('.')
    return split.some((pattern) => matches(pattern, tokens))
  }
}

function matches(pattern: string[], tokens: string[]): boolean {
  const rest = pattern.at(-1) === '>'
  if (rest ? tokens.length < pattern.length : tokens.length !== pattern.length) return false
  return pattern.every(
    (token, i) => token === '*' || (token === '>' && rest) || token === tokens[i],
  )
}

/** Whether every subject that matches `inner` also matches `outer`. */
export function covers(outer: string, inner: string): boolean {
  const wide = outer.split('.')
  const narrow = inner.split('.')
  for (const [i, token] of wide.entries()) {
    if (token === '>') return narrow.length > i
    if (i >= narrow.length || narrow[i] === '>' || (token !== '*' && token !== narrow[i])) {
      return false
    }
  }

  return wide.length === narrow.length
}

/** Whether some subject matches both patterns. */
export function overlap(one: string, other: string): boolean {
  const a = one.split('.')
  const b = other.split('.')
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    if (i >= a.length || i >= b.length) return false
    if (a[i] === '>' || b[i] === '>') return true
    if (a[i] !== b[i] && a[i] !== '*' && b[i] !== '*') return false
  }

  return true
}

/**
 * Refuses `orders.1*`, because a wildcard within a token has no special meaning.
 *
 * @param what names the text in the error: `key`
 */
export function refusePartialWildcards(text: string, what: string): string {
  if (!/[^.][*>]|[*>][^.]/.test(text)) return text
  throw new UsageError(
    `${what} ${quote(text)} has a wildcard within a token`,
    'a wildcard must be a whole token: a.*, a.>',
  )
}

export const hasWildcard = (subject: string): boolean => /(^|\.)[*>](\.|$)/.test(subject)

/** A narrow pattern that matches all of the subjects. */
export function commonPattern(subjects: Iterable<string>): string {
  let common: string[] | undefined
  for (const subject of subjects) {
    const tokens = subject.split('.')
    common = common ? widen(common, tokens) : tokens
  }
  return common?.join('.') ?? '>'
}

function widen(one: string[], other: string[]): string[] {
  const length = Math.min(one.length, other.length)
  const tokens = one.slice(0, length).map((token, i) => (token === other[i] ? token : '*'))
  const hasOpenEnd = one.length !== other.length || one.at(-1) === '>' || other.at(-1) === '>'
  return hasOpenEnd ? tokens.with(-1, '>') : tokens
}
