import {dateTime, formatNumber, localTime} from '#core/output/human.ts'
import {renderTable, type TableOptions} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import type {Letter} from './letters.ts'
import type {LetterSummary} from './record.ts'

export const formatReason = ({cause, reason}: Letter): string =>
  cause === 'max_deliver' ? 'delivery limit' : `terminated${reason ? `: ${reason}` : ''}`

export const renderLetter = (letter: Letter, problem = ''): string => {
  const {id, stream, consumer, deliveries, given_up} = letter
  const facts = `${formatReason(letter)}, deliveries: ${formatNumber(deliveries)}`
  return `Dead letter ${id} of ${stream} > ${consumer}, ${localTime(given_up)} (${facts})${problem && `: ${problem}`}`
}

const TITLE = 'Dead Letters'
const WIDE = ['ID', 'Given Up', 'Stream', 'Consumer', 'Sequence', 'Subject', 'Deliveries', 'Reason']
const NARROW = ['ID', 'Given Up', 'Stream', 'Consumer', 'Subject', 'Reason']

/** The time of day for today, otherwise the date. */
function formatShortTime(time: string): string {
  const [date = '', timeOfDay = ''] = localTime(time).split(' ')
  return dateTime(new Date()).startsWith(date) ? timeOfDay : date
}

/** A narrow terminal first loses the date and the frame, and only then parts of the texts. */
export function renderLetters(letters: LetterSummary[]): Span {
  const toRows = (head: string[], formatTime: (time: string) => string) =>
    letters.map((letter) => {
      const cells: Record<string, string> = {
        ID: String(letter.id),
        'Given Up': formatTime(letter.given_up),
        Stream: letter.stream,
        Consumer: letter.consumer,
        Sequence: String(letter.sequence),
        Subject: letter.subject ?? letter.problem ?? '',
        Deliveries: formatNumber(letter.deliveries),
        Reason: formatReason(letter),
      }
      return head.map((title) => cells[title]!)
    })

  const renderNarrow = (options: TableOptions) =>
    renderTable(TITLE, NARROW, toRows(NARROW, formatShortTime), options)
  const shorten = ['Stream', 'Consumer', 'Reason', 'Subject']
  return renderTable(TITLE, WIDE, toRows(WIDE, localTime), {
    narrower: () => renderNarrow({narrower: () => renderNarrow({plain: true, shorten})}),
  })
}
