import {isUtf8} from 'node:buffer'
import {UsageError} from '#core/base/errors.ts'
import {toJson, tryJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {compileJsonPath} from '#core/documents/json-path.ts'
import type {Message} from '#core/message/headers.ts'
import {headerLines} from '#core/message/record.ts'
import type {StreamMessage} from './messages.ts'

export type GrepPlace = 'body' | 'headers' | 'subject'

export type MatchOptions = {
  /** A JavaScript regular expression. It can be missing with `jsonPath`; then any value matches. */
  pattern?: string
  /** The pattern is plain text. */
  fixed?: boolean
  ignoreCase?: boolean
  /** Select messages that do not match. */
  invert?: boolean
  /** What to search. A header is searched as `Name: value`. */
  places: GrepPlace[]
  /** Search the values at this path of JSON bodies. */
  jsonPath?: string
}

/**
 * Compiles the conditions of `stream grep`.
 *
 * @throws UsageError for an invalid expression or path
 */
export function compileMatcher({places, jsonPath, invert = false, ...options}: MatchOptions) {
  const test = compilePattern(options)
  const texts = jsonPath === undefined ? undefined : compileJsonPath(jsonPath)
  const inBody = ({data}: Message) => {
    const text = toText(data)
    if (!texts) return test(text)
    return texts(tryJson(text, 'brief')).some((v) => test(typeof v === 'string' ? v : toJson(v)))
  }

  const inPlace: {[place in GrepPlace]: (message: Message) => boolean} = {
    subject: ({subject}) => test(subject),
    headers: ({headers = []}) => headerLines(headers).some(test),
    body: inBody,
  }

  const searched = texts ? (['body'] as const) : places
  return (message: Message): boolean => searched.some((place) => inPlace[place](message)) !== invert
}

function compilePattern({
  pattern,
  fixed,
  ignoreCase,
}: Omit<MatchOptions, 'places'>): (text: string) => boolean {
  if (pattern === undefined) return () => true

  const source = fixed ? RegExp.escape(pattern) : pattern
  try {
    // With `m`, ^ and $ match at line breaks, as in grep.
    const expression = new RegExp(source, ignoreCase ? 'imu' : 'mu')
    return (text) => expression.test(text)
  } catch (error) {
    const reason = (error as Error).message.replace(/^Invalid regular expression: (.*: )?/s, '')
    throw new UsageError(
      `${quote(source)} is not a regular expression: ${reason}`,
      'use --fixed-strings to search for plain text',
    )
  }
}

/** If the data is not valid UTF-8, each byte becomes one character, so that `\xff` matches it. */
function toText(data: Uint8Array): string {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
}

/**
 * A message to show. `match` is false for context; `gap` is true if messages before it were
 * omitted.
 */
type Shown = {stored: StreamMessage; match: boolean; gap: boolean}

/** Selects matches and the messages around them, each once, like `grep -B before -A after`. */
export function contextWindow(before: number, after: number, show: (shown: Shown) => void) {
  /** Messages that are shown if a match follows. */
  const held: StreamMessage[] = []
  let following = 0
  let isGap = false
  let isFirst = true

  const emit = (stored: StreamMessage, match: boolean) => {
    show({stored, match, gap: isGap && !isFirst})
    isFirst = false
    isGap = false
  }

  return {
    /** @param stored must stay valid, because it may be shown later */
    add(stored: StreamMessage, match: boolean): void {
      if (match) {
        for (const context of held.splice(0)) emit(context, false)
        emit(stored, true)
        following = after
      } else if (following > 0) {
        following--
        emit(stored, false)
      } else if (held.push(stored) > before) {
        held.shift()
        isGap = true
      }
    },
    /** Whether nothing more is shown without another match. */
    isSettled: () => following === 0,
  }
}
