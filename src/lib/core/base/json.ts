import {parse, stringify} from 'lossless-json'
import {parseInteger} from './integers.ts'

/** An object as it was sent, including fields that are unknown here. */
export type Json = {[field: string]: unknown}

/** Numbers with this many digits may lose precision. */
const LONG = /\d{16,}/g

const isDigit = (code: number) => code >= 48 && code <= 57

/** Whether LONG matches. Checking only each 16th character first is much faster. */
function hasLong(text: string): boolean {
  for (let i = 15; i < text.length; i += 16) {
    if (!isDigit(text.charCodeAt(i))) continue
    let first = i
    let last = i
    while (isDigit(text.charCodeAt(first - 1))) first--
    while (isDigit(text.charCodeAt(last + 1))) last++
    if (last - first >= 15) return true
  }
  return false
}

/**
 * Parses JSON like JSON.parse, but keeps large whole numbers exact as bigints (see Integer). Texts
 * without them are parsed at the speed of JSON.parse.
 *
 * @throws SyntaxError for invalid JSON
 */
export function parseJson(text: string): unknown {
  const parsed: unknown = JSON.parse(text)
  const isExact = (digits: string) => String(Number(digits)) === digits
  if (!hasLong(text) || text.match(LONG)!.every(isExact)) return parsed
  const parseNumber = (number: string) => parseInteger(number) ?? Number(number)
  return parse(text, undefined, {parseNumber, onDuplicateKey: ({newValue}) => newValue})
}

/** Parses JSON; undefined if it is not valid. */
export function tryJson(text: string): unknown {
  try {
    return parseJson(text)
  } catch {
    return undefined
  }
}

/** Like JSON.stringify, but writes bigints as numbers. */
export function toJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent)
  } catch (error) {
    // The value contains a bigint, or a cycle, which stringify reports too.
    if (!(error instanceof TypeError)) throw error
    return stringify(value, undefined, indent)!
  }
}

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
