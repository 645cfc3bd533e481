type Value = string | number | bigint | boolean | undefined

/**
 * Formats rows as CSV (RFC 4180) with LF. Texts that a spreadsheet would run as a formula are
 * prefixed with `'`.
 */
export const renderCsv = (head: string[], rows: Value[][], delimiter = ','): string =>
  [head, ...rows]
    .map((row) => `${row.map((value) => field(value, delimiter)).join(delimiter)}\n`)
    .join('')

/** Numbers, and a dash for a missing one, are no formulas. */
const FORMULA = /^(?![+-]?(\d[\d,.]*%?)?$)[=+\-@\t\r\n]/

/** A spreadsheet may split at another delimiter than ours, and then ignores our quotes. */
const INNER_FORMULA = /(?<=([;,\t\r\n])"*)(?=[=+\-@])/g

function field(value: Value = '', delimiter: string): string {
  const prefix = typeof value === 'string' && FORMULA.test(value) ? "'" : ''
  const text =
    prefix + String(value).replace(INNER_FORMULA, (_, before) => (before === delimiter ? '' : "'"))
  return text.includes(delimiter) || /["\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
