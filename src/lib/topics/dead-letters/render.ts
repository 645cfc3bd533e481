import {localTime, number} from '../../core/output/human.ts'
import {renderTable} from '../../core/output/layout/table.ts'
import type {Span} from '../../core/output/sanitize.ts'
import type {Letter} from './letters.ts'
import type {LetterSummary} from './record.ts'

export const formatReason = ({cause, reason}: Letter): string =>
  cause === 'max_deliver' ? 'delivery limit' : `terminated${reason ? `: ${reason}` : ''}`

export const renderLetter = (letter: Letter, problem = ''): string => {
  const {id, stream, consumer, deliveries, given_up} = letter
  const facts = `${formatReason(letter)}, deliveries: ${number(deliveries)}`
  return `Dead letter ${id} of ${stream} > ${consumer}, ${localTime(given_up)} (${facts})${problem && `: ${problem}`}`
}

export function renderLetters(letters: LetterSummary[]): Span {
  const head = [
    'ID',
    'Given Up',
    'Stream',
    'Consumer',
    'Sequence',
    'Subject',
    'Deliveries',
    'Reason',
  ]

  const rows = letters.map((letter) => [
    String(letter.id),
    localTime(letter.given_up),
    letter.stream,
    letter.consumer,
    String(letter.sequence),
    letter.subject ?? letter.problem ?? '',
    number(letter.deliveries),
    formatReason(letter),
  ])
  return renderTable('Dead Letters', head, rows, {
    shorten: ['Stream', 'Subject', 'Reason', 'Consumer'],
    drop: ['Sequence', 'Deliveries'],
  })
}
