import {type ConsumerInfo, isLastDeliveryUnknown} from '#core/jetstream/api/consumers.ts'
import {showState} from '#core/jetstream/api/offline.ts'
import {emptyColumns} from '#core/jetstream/config/rows.ts'
import {age, formatNumber, localTime, serverClock} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import type {ConsumerRow} from './list.ts'

/** Columns that only some lists have. */
export type Extra = {
  /** For the consumers of several streams. */
  streams?: boolean
  problems?: boolean
}

export type Columns = {[head: string]: (info: ConsumerRow) => string}

/**
 * Columns that are omitted beside problems if space is short, because the problems mention these
 * numbers.
 */
export const BESIDE_PROBLEMS = ['Ack Pending', 'Unprocessed']

export const stateColumn = (show: (info: ConsumerInfo) => string) => (info: ConsumerRow) =>
  showState(info, show)
export const streamColumn: Columns = {Stream: ({stream_name}) => stream_name}
export const describeProblems = ({problems = []}: Pick<ConsumerRow, 'problems'>): string =>
  problems.map(({evidence}) => evidence).join('; ')
export const problemColumn: Columns = {Problem: describeProblems}

/**
 * @param options columns to shorten or omit on a narrow terminal, and those to omit first if they
 *   are empty
 */
export function renderColumns(
  title: string,
  list: ConsumerRow[],
  columns: Columns,
  options: {shorten?: string[]; empty?: string[]; drop: string[]},
): Span {
  const head = Object.keys(columns)
  const rows = list.map((info) => Object.values(columns).map((show) => show(info)))
  const drop = [...emptyColumns(head, rows, options.empty ?? []), ...options.drop]
  return renderTable(title, head, rows, {shorten: options.shorten, drop})
}

export function renderConsumers(list: ConsumerRow[], {streams, problems}: Extra = {}): Span {
  const columns: Columns = {
    ...(streams && streamColumn),
    Name: ({name}) => name,
    Description: ({config}) => config.description ?? '',
    Created: ({created}) => localTime(created),
    'Ack Pending': stateColumn(({num_ack_pending = 0}) => formatNumber(num_ack_pending)),
    Unprocessed: stateColumn(({num_pending = 0}) => formatNumber(num_pending)),
    'Last Delivery': stateColumn(describeLastDelivery),
    ...(problems && problemColumn),
  }
  return renderColumns('Consumers', list, columns, {
    shorten: ['Description'],
    drop: ['Created', 'Description', 'Last Delivery', ...(problems ? BESIDE_PROBLEMS : [])],
  })
}

const describeLastDelivery = (info: ConsumerInfo): string =>
  isLastDeliveryUnknown(info) ? 'unknown' : age(info.delivered?.last_active, serverClock(info))
