import {maxOfList} from '#core/base/integers.ts'

/** A list or text with several lines is shown below its label; rows with undefined are omitted. */
export type Row = [label: string, value: string | number | boolean | string[] | undefined]

export type Section = {
  title?: string
  /** Indentation of the title. */
  indent?: number
  /** `null` is an empty line. */
  rows: (Row | null)[]
}

/**
 * Formats sections of labels and values, with all labels aligned. Sections whose rows are all
 * undefined are omitted; one with `rows: []` is a heading.
 */
export function renderRecord(headline: string, sections: Section[]): string {
  const kept = sections.flatMap((section) => {
    const rows = section.rows.filter((row) => row === null || row[1] !== undefined)
    const isHeading = section.rows.length === 0
    return rows.length > 0 || isHeading ? [{...section, rows}] : []
  })

  const width = maxOfList(
    kept.flatMap(({rows}) => rows.map((row) => row?.[0].length ?? 0)),
    0,
  )
  const lines = [headline]

  for (const {title, indent = 0, rows} of kept) {
    if (title) lines.push('', `${' '.repeat(indent)}${title}:`)
    if (rows.length > 0) lines.push('')
    for (const row of rows) {
      for (const line of row ? renderRow(row, indent + 2 + width) : ['']) lines.push(line)
    }
  }

  return lines.join('\n')
}

function renderRow([label, value]: Row, column: number): string[] {
  const [first = '', ...more] = [value].flat().flatMap((text) => String(text).split('\n'))
  return [
    `${label.padStart(column)}: ${first}`,
    ...more.map((line) => `${' '.repeat(column + 2)}${line}`),
  ]
}
