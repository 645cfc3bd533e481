// Subjects that are valid, but written in the syntax of something else: shell patterns, MQTT, AMQP
// or JSON. The server takes each of their characters literally.

import {joinWithAnd, quote} from '#core/base/text.ts'
import {OPENING_QUOTE, withoutTypographicQuotes} from '#core/base/typography.ts'
import type {Reporter} from '#core/output/reporter.ts'

type Mistake = {
  pattern: RegExp
  reason: string
  /** The subjects that were probably meant. */
  correct: (subject: string) => string[]
}

/** Only the first one that matches is reported. */
const MISTAKES: Mistake[] = [
  {
    pattern: OPENING_QUOTE,
    reason: 'the typographic quotes are part of it',
    correct: (subject) => [withoutTypographicQuotes(subject)],
  },
  {
    // A quote at either end, or a JSON array: `[a,b]`, or `[a` and `b]` if it was split at commas.
    pattern: /^["']|["']$|^\[.*\]$|^\[[^\]]*$|^[^[]*\]$/,
    reason: 'the brackets or quotes are part of it',
    correct: (subject) => subject.replaceAll(/[[\]"'\\]/g, '').split(','),
  },
  {
    pattern: /[*>][,;]|[,;].*[*>]/,
    reason: 'it is one subject, not a list',
    correct: (subject) => subject.split(/[,;]/),
  },
  {
    pattern: /(^|[./])[#+]([./]|$)/,
    reason: 'the wildcards are * and >, not + and #',
    correct: (subject) => [correctWildcards(subject)],
  },
  {
    pattern: /[^.][*>]|[*>][^.]/,
    reason: 'a wildcard must be a whole token between dots',
    correct: (subject) => [correctWildcards(subject)],
  },
]

/** A warning for a subject that will not match what it seems to, with the likely meaning. */
export function describeUnlikelySubject(subject: string): string | undefined {
  const mistake = MISTAKES.find(({pattern}) => pattern.test(subject))
  if (!mistake) return undefined

  const meant = guessSubjects(subject).map(quote)
  const question = meant.length > 0 ? `; did you mean ${joinWithAnd(meant)}?` : ''
  return `subject ${quote(subject)} is taken literally: ${mistake.reason}${question}`
}

/** Warns of the subjects of a subscription that will not match what they seem to. */
export function warnOfUnlikelySubjects(subjects: string[], reporter: Reporter): void {
  for (const subject of subjects) {
    // The parser of the command line has already warned of typographic quotes.
    if (OPENING_QUOTE.test(subject)) continue
    const problem = describeUnlikelySubject(subject)
    if (problem) reporter.warn(problem)
  }
}

/** An empty subject, an empty token, or `>` before the last token. */
const INVALID_SUBJECT = /^$|^\.|\.\.|\.$|(^|\.)>\./

/** The subjects that an unlikely subject probably stands for. Any other one stands for itself. */
export function guessSubjects(subject: string): string[] {
  let subjects = [subject]
  for (const {pattern, correct} of MISTAKES) {
    subjects = subjects.flatMap((one) => (pattern.test(one) ? correct(one) : [one]))
  }
  return subjects.filter((one) => !INVALID_SUBJECT.test(one))
}

/** Rewrites the separators and wildcards of MQTT, AMQP and shell patterns as those of NATS. */
function correctWildcards(subject: string): string {
  const tokens = subject.split(/[./]/).filter(Boolean)
  const last = tokens.length - 1
  return tokens
    .map((token, i) => {
      if (token === '+') return '*'
      // `#`, `>`, `\>` and `**` stand for any number of tokens, which NATS allows only at the end.
      if (/^(#|\\?>|[*>]{2,})$/.test(token)) return i === last ? '>' : '*'

      // `orders*`, `orders:*` and `eu.orders>` mean everything below `orders`. But the last token
      // of `eu.orders*` is more likely a pattern for one token, and becomes `*`.
      const [, prefix, wildcard] = /^([^*<>]*[^*<>:\\]):?([*>])$/.exec(token) ?? []
      const meansAllBelow = i === last && (tokens.length === 1 || wildcard === '>')
      if (prefix && meansAllBelow) return `${prefix}.>`
      return /[*>]/.test(token) ? '*' : token
    })
    .join('.')
}
