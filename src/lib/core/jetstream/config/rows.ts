// Renders settings for `info` commands and tables.
import type {Integer} from '#core/base/integers.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Row} from '#core/output/layout/record.ts'
import type {StreamConfig} from '../api/streams.ts'
import {ownMetadata, serverMetadata, type WithMetadata} from './metadata.ts'

/** Renders a setting or counter; undefined if it is absent, 0 or -1. */
export const ifPositive = (
  value: Integer | undefined,
  show: (value: Integer) => string = formatNumber,
) => (value !== undefined && value > 0 ? show(value) : undefined)

/** Renders a limit; `unlimited` if it is absent, 0 or -1. */
export const formatLimit = (value: Integer | undefined, show: (value: Integer) => string): string =>
  ifPositive(value, show) ?? 'unlimited'

export const placementRows = ({placement}: StreamConfig): Row[] => [
  ['Placement Cluster', placement?.cluster || undefined],
  ['Placement Tags', placement?.tags?.length ? placement.tags.join(', ') : undefined],
]

/** The metadata that users set, sorted by key. */
export const metadataRows = (config: WithMetadata): Row[] =>
  Object.entries(ownMetadata(config))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => [key, String(value)])

/**
 * The JetStream API level that a server needs for this configuration (ADR-44); 0 before server
 * 2.11.
 */
export const apiLevel = (config: WithMetadata): string =>
  serverMetadata(config)['_nats.req.level'] ?? '0'

/**
 * The version and API level of the server that hosts the stream or consumer; empty before server
 * 2.11.
 */
export function hostRows(config: WithMetadata): Row[] {
  const {'_nats.ver': version, '_nats.level': hosted} = serverMetadata(config)
  return [
    ['Host Version', version],
    ['Required API Level', hosted ? `${apiLevel(config)} hosted at level ${hosted}` : undefined],
  ]
}

/** Selects the columns without information, which a table omits first when it is too wide. */
export const emptyColumns = (head: string[], rows: string[][], titles: string[]): string[] =>
  titles.filter((title) => {
    const column = head.indexOf(title)
    return rows.every((row) => row[column] === '' || row[column] === '0')
  })
