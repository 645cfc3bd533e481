import {type Integer, plus} from '#core/base/integers.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {bytes, counted, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'

/** `12 streams with 4,312 messages (1.2 MiB)` */
export function describeStreams(streams: StreamInfo[]): string {
  const total = (field: 'messages' | 'bytes') =>
    streams.reduce<Integer>((sum, {state}) => plus(sum, state[field]), 0)
  return `${counted(streams.length, 'stream')} with ${counted(total('messages'), 'message')} (${bytes(total('bytes'))})`
}

/**
 * The streams that a command will change.
 *
 * @param purged the numbers of messages that it deletes, if not all
 */
export function renderSelected(streams: StreamInfo[], purged?: Integer[]): Span {
  const rows = streams.map(({config, state}, i) => [
    config.name,
    formatNumber(state.messages),
    ...(purged ? [formatNumber(purged[i]!)] : []),
    bytes(state.bytes),
    formatNumber(state.consumer_count),
  ])

  const head = ['Stream', 'Messages', ...(purged ? ['To Delete'] : []), 'Size', 'Consumers']
  return renderTable('Selected Streams', head, rows)
}
