import stringWidth from 'string-width'
import {pieces} from './wrap.ts'

/** Each character is one column wide and safe for a terminal. */
export const ASCII = /^[ -~]*$/

/** Width on a terminal; of several lines, the widest. Follows the rules of cli-table3. */
export function textWidth(text: string): number {
  if (ASCII.test(text)) return text.length
  return text.split('\n').reduce((widest, line) => Math.max(widest, stringWidth(line)), 0)
}

/** @param right whether to align the text to the right */
export function pad(text: string, width: number, right = false): string {
  const space = ' '.repeat(Math.max(0, width - textWidth(text)))
  return right ? space + text : text + space
}

/** Shortens each line to this width, ending in `…`, in linear time. */
export function cut(text: string, width: number): string {
  if (textWidth(text) <= width) return text
  return text
    .split('\n')
    .map((line) =>
      textWidth(line) <= width ? line : `${pieces(line, width - 1, textWidth).next().value ?? ''}…`,
    )
    .join('\n')
}
