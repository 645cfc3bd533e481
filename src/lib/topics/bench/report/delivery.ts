import {formatNumber} from '#core/output/human.ts'
import {describeLostSequences} from '../measure/delivery/describe.ts'
import {findLongestPause, type Pause} from '../measure/delivery/pauses.ts'
import {NOT_MEASURED} from '../result/figures.ts'
import {formatLatency} from '../result/format.ts'
import type {Run} from '../result/result.ts'

/** `4.21s, from 12.3s` */
export const describePause = ({start, duration}: Pause): string =>
  `${formatLatency(duration * 1000)}, from ${(start / 1000).toFixed(1)}s`

function describeLongest(pauses: Pause[]): string {
  const longest = findLongestPause(pauses)
  return longest ? describePause(longest) : NOT_MEASURED
}

const withDetail = (count: number, detail: string | undefined): string =>
  count > 0 && detail ? `${formatNumber(count)} (${detail})` : formatNumber(count)

/** What became of the messages of `js pubsub`, as names and values; nothing for other kinds. */
export function listDeliveryRows({delivery, lost, duplicates, redelivered}: Run) {
  if (!delivery) return []

  const {conclusive, undelivered, unknown, unknown_delivered: delivered} = delivery
  const lostText = withDetail(lost, describeLostSequences(delivery))
  const inconclusive = lost > 0 ? `at least ${lostText}` : NOT_MEASURED
  const rows: [name: string, value: string][] = [
    ['Acknowledged', formatNumber(delivery.acknowledged)],
    ['Lost', conclusive ? lostText : inconclusive],
  ]

  const {not_stored: notStored} = delivery
  rows.push(['No Longer Stored', notStored === undefined ? NOT_MEASURED : formatNumber(notStored)])
  if (undelivered > 0) rows.push(['Not Delivered Yet', formatNumber(undelivered)])
  rows.push(
    ['Stored Twice', formatNumber(duplicates)],
    ['Redelivered', formatNumber(redelivered)],
    ['Out of Order', formatNumber(delivery.out_of_order)],
    ['Unknown Outcome', withDetail(unknown, `${formatNumber(delivered)} of them delivered`)],
    ['Longest Ack Pause', describeLongest(delivery.ack_pauses)],
    ['Longest Delivery Pause', describeLongest(delivery.delivery_pauses)],
  )
  return rows
}
