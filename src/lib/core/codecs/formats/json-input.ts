import {parseJsonWith} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import type {Codec} from '../codec.ts'
import {parseExactNumber} from './json-numbers.ts'

/**
 * Encodes a text that is valid JSON.
 *
 * @throws Error if the body would not have what the text says
 */
export function encodeJson(text: string, codec: Codec): Uint8Array {
  const value = parseJsonWith(text, {
    parseNumber: codec.parseNumber ?? parseExactNumber,
    onRepeatedKey(key) {
      throw new Error(`it has the key ${quote(key)} twice`)
    },
    onEscapedText(escaped) {
      if (!escaped.isWellFormed()) {
        throw new Error('a text has half of a surrogate pair, which UTF-8 cannot store')
      }
    },
  })
  return codec.encode(value)
}
