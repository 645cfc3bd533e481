import {toTextOrBase64} from '#core/base/decode-text.ts'
import {dateTime, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type Span, styled} from '#core/output/sanitize.ts'
import type {Entry} from './entry.ts'

/** A row of `kv history`. Long values are shortened, so that they need little memory. */
export type HistoryRow = string[]

/** Characters that are shown of a value. */
const MAX_VALUE_LENGTH = 200

/** Copies whole characters. A mere slice could split one, and would keep the long text in memory. */
function shorten(text: string): string {
  const start = [...text.slice(0, 2 * MAX_VALUE_LENGTH)].slice(0, MAX_VALUE_LENGTH).join('')
  return start.length < text.length ? `${start}…` : text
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
    shorten(toTextOrBase64(decoded?.value ?? value)),
  ]
}

export function renderHistory(bucket: string, key: string, rows: HistoryRow[]): Span {
  const head = ['Key', 'Revision', 'Op', 'Created', 'Length', 'Value']
  return styled`${renderTable(`History for ${bucket} > ${key}`, head, rows, {shorten: ['Value'], drop: ['Length', 'Created']})}\n`
}
