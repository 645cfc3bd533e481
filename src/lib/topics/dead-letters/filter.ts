import {chooseEncoding} from '#core/base/decode-text.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import {MESSAGE_FIELDS, MessageFilter, MessageScope} from '#core/codecs/filter.ts'
import {NOW} from '#core/expression/now.ts'
import {BOOLEAN, NUMBER, TEXT, TIME, type ValueType} from '#core/expression/types.ts'
import {checkSubject, matcher} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Letter} from './letters.ts'
import {type LetterWithMessage, mayBeStored} from './messages.ts'

/** In an expression, such a field is an empty text if it is absent. */
const OPTIONAL_TEXT: ValueType = {...TEXT, fallback: ''}

const LETTER_FIELDS: {[name in keyof Letter]-?: ValueType} = {
  id: NUMBER,
  store: TEXT,
  stream: TEXT,
  consumer: TEXT,
  sequence: NUMBER,
  deliveries: NUMBER,
  cause: {kind: 'enum', names: ['max_deliver', 'terminated'] satisfies Letter['cause'][]},
  reason: OPTIONAL_TEXT,
  given_up: TIME,
  domain: OPTIONAL_TEXT,
}

/** The fields that an expression can use are those of `dead-letters show --json`. */
const FIELDS: {[name: string]: ValueType} = {
  ...LETTER_FIELDS,
  ...MESSAGE_FIELDS,
  stored: BOOLEAN,
  problem: OPTIONAL_TEXT,
  encoding: {kind: 'enum', names: ['utf8', 'base64']},
}

class LetterScope extends MessageScope {
  constructor({letter, message, problem}: LetterWithMessage, now: number) {
    super(message?.message, {sequence: letter.sequence, time: message?.time})
    Object.assign(this, letter, {stored: mayBeStored(problem), problem, [NOW]: now})
  }

  get encoding() {
    const data = this.useMessage()?.data
    if (!data) return undefined
    return chooseEncoding(data)
  }
}

/** Both methods throw as those of MessageFilter. `now` is the server's time, for `now()`. */
export type LetterFilter = {matches(found: LetterWithMessage, now: number): boolean; finish(): void}

type Options = {
  subjects?: string[]
  expression?: string
  decoder?: Decoder
  reporter: Reporter
  /** For commands that delete: doubts about the expression are errors instead of warnings. */
  isStrict: boolean
}

/**
 * Creates the filter of --subject and --expression.
 *
 * @throws UsageError if one is invalid
 */
export function createLetterFilter({
  subjects,
  expression,
  decoder,
  reporter,
  isStrict,
}: Options): LetterFilter {
  for (const subject of subjects ?? []) checkSubject(subject, '--subject', {wildcards: true})
  const isOnSubject = subjects && matcher(subjects)
  const options = {decoder, reporter, isStrict, fields: FIELDS}
  const filter = expression === undefined ? undefined : new MessageFilter(expression, options)

  function matches(found: LetterWithMessage, now: number): boolean {
    const message = found.message?.message
    if (isOnSubject && !(message && isOnSubject(message.subject))) return false
    if (!filter) return true

    const scope = new LetterScope(found, now)
    const isMatch = filter.matches(scope)
    // `data != "keep"` must not select a message only because it cannot be read now.
    const isUnreadable = !message && mayBeStored(found.problem)
    return isMatch && !(isUnreadable && scope.isMessageUsed)
  }

  return {matches, finish: () => filter?.finish()}
}
