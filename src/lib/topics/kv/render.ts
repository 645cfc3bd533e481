import {toTextOrBase64} from '#core/base/decode-text.ts'
import {truncate} from '#core/base/text.ts'
import {dateTime, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type Span, styled} from '#core/output/sanitize.ts'
import type {Entry} from './entry.ts'

/** A row of `kv history`. Long values are shortened, so that they need little memory. */
export type HistoryRow = string[]

const MAX_UNSHORTENED_LENGTH = 40

/** Characters that are shown of each end of a long value. */
const SHOWN_AT_EACH_END = 15

/** Characters that are shown of a value with --decode. */
const MAX_DECODED_LENGTH = 200

/** Shortens a text without splitting characters that consist of two UTF-16 units. */
function shorten(text: string): string {
  if (text.length <= MAX_UNSHORTENED_LENGTH) return text
  // A character has at most two units, so the rest of a long text need not be split.
  const start = [...text.slice(0, 2 * SHOWN_AT_EACH_END)].slice(0, SHOWN_AT_EACH_END)
  const end = [...text.slice(-2 * SHOWN_AT_EACH_END)].slice(-SHOWN_AT_EACH_END)
  return `${start.join('')}...${end.join('')}`
}

/** @param decoded the entry with its decoded value, which is shown as far as it fits */
export function historyRow(
  {key, revision, operation, marker, created, value}: Entry,
  decoded?: Entry,
): HistoryRow {
  return [
    key,
    String(revision),
    marker ? `${operation} (${marker})` : operation,
    dateTime(new Date(created)),
    formatNumber(value.length),
    decoded
      ? truncate(toTextOrBase64(decoded.value), MAX_DECODED_LENGTH)
      : shorten(toTextOrBase64(value)),
  ]
}

export function renderHistory(bucket: string, key: string, rows: HistoryRow[]): Span {
  const head = ['Key', 'Revision', 'Op', 'Created', 'Length', 'Value']
  return styled`${renderTable(`History for ${bucket} > ${key}`, head, rows, {shorten: ['Value'], drop: ['Length', 'Created']})}\n`
}
