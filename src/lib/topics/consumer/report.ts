import type {Integer} from '#core/base/integers.ts'
import {isPush} from '#core/jetstream/api/consumers.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {formatPeerNames} from '#core/jetstream/cluster/cluster-info.ts'
import {apiLevel} from '#core/jetstream/config/rows.ts'
import {consumerProblems} from '#core/jetstream/health/consumer.ts'
import {duration, formatNumber, goDuration, serverClock} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import type {Span} from '#core/output/sanitize.ts'
import {formatPolicy} from './info.ts'
import type {ConsumerRow} from './list.ts'
import {
  BESIDE_PROBLEMS,
  type Columns,
  describeProblems,
  type Extra,
  problemColumn,
  renderColumns,
  stateColumn,
  streamColumn,
} from './table.ts'

export type ConsumerReportOptions = Extra & {
  title: string
  /** The number of messages of each stream. */
  messages: Map<string, Integer>
  raw?: boolean
}

/**
 * The table of `consumer report`. Unless `raw`, it shows unprocessed messages also as a percentage
 * of those in the stream.
 */
export function renderConsumerReport(list: ConsumerRow[], options: ConsumerReportOptions): Span {
  const {title, messages, raw = false, streams, problems} = options
  const [count, wait] = raw ? [String, goDuration] : [formatNumber, duration]
  const share = (pending: Integer, all: Integer = 0) =>
    raw || pending === 0 || all === 0
      ? ''
      : ` / ${Math.floor((Number(pending) / Number(all)) * 100)}%`

  const columns: Columns = {
    ...(streams && streamColumn),
    Consumer: ({name}) => name,
    Mode: ({config}) => (isPush(config) ? 'Push' : 'Pull'),
    'Ack Policy': ({config}) => formatPolicy(config.ack_policy),
    'Ack Wait': ({config}) => wait(Number(config.ack_wait ?? 0) / 1e6),
    'Ack Pending': stateColumn(({num_ack_pending = 0}) => count(num_ack_pending)),
    Redelivered: stateColumn(({num_redelivered = 0}) => count(num_redelivered)),
    Unprocessed: stateColumn(
      ({stream_name, num_pending = 0}) =>
        `${count(num_pending)}${share(num_pending, messages.get(stream_name))}`,
    ),
    'Ack Floor': stateColumn(({ack_floor}) => count(ack_floor?.stream_seq ?? 0)),
    'API Level': ({config}) => apiLevel(config),
    Cluster: (info) => formatPeerNames(info.cluster, serverClock(info)),
    ...(problems && problemColumn),
  }

  return renderColumns(title, list, columns, {
    empty: ['Cluster', 'Redelivered'],
    drop: [
      'API Level',
      'Ack Wait',
      'Ack Policy',
      'Mode',
      'Ack Floor',
      'Cluster',
      ...(problems ? ['Redelivered', ...BESIDE_PROBLEMS] : []),
    ],
  })
}

/** All columns of `renderConsumerReport`, with exact numbers and the ack wait in seconds. */
export function renderConsumerCsv(list: ConsumerRow[]): string {
  const head =
    'stream,consumer,mode,ack_policy,ack_wait_seconds,ack_pending,redelivered,unprocessed,ack_floor,api_level,replicas,problems'
  const rows = list.map((info) => [
    info.stream_name,
    info.name,
    isPush(info.config) ? 'push' : 'pull',
    info.config.ack_policy,
    Number(info.config.ack_wait ?? 0) / 1e9,
    isOnline(info) ? (info.num_ack_pending ?? 0) : '',
    isOnline(info) ? (info.num_redelivered ?? 0) : '',
    isOnline(info) ? (info.num_pending ?? 0) : '',
    isOnline(info) ? (info.ack_floor?.stream_seq ?? 0) : '',
    apiLevel(info.config),
    formatPeerNames(info.cluster, serverClock(info)),
    describeProblems({problems: info.problems ?? consumerProblems(info)}),
  ])
  return renderCsv(head.split(','), rows)
}
