import {age, isTime, localTime, serverClock} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import type {ClusterInfo, DesiredCluster} from '../api/cluster.ts'
import {formatTargetNames} from './cluster-info.ts'

type Settings = NonNullable<DesiredCluster['origin']>

/**
 * Renders a move of replicas with the labels of the Go client. It has no rows if nothing moves.
 *
 * @param config of a stream; it already has the settings that the move leads to
 */
export function moveSection(
  info: {cluster?: ClusterInfo | null; ts?: string},
  config: Pick<Settings, 'placement' | 'retention'> & {num_replicas?: number} = {},
): Section {
  const title = 'Cluster Migration Status'
  const {cluster} = info
  if (!cluster?.desired) return {title, rows: []}

  const {status, created, origin, name, replicas} = cluster.desired
  const target = {
    replicas: config.num_replicas || replicas?.length,
    placement: config.placement,
    retention: config.retention,
  }
  const started = isTime(created)
    ? `${localTime(created)} (${age(created, serverClock(info))})`
    : undefined

  return {
    title,
    rows: [
      ['Status', status?.description || 'starting'],
      ['Type', status?.type || undefined],
      ['Error', status?.err || undefined],
      ['Created', started],
      ['Cluster', describeChange(origin?.placement?.cluster || cluster.name, name || cluster.name)],
      ...(origin ? changedSettings(origin, target) : []),
      ['Desired Peers', formatTargetNames(cluster) || undefined],
    ],
  }
}

function changedSettings(origin: Settings, target: Settings): Row[] {
  const tags = ({placement}: Settings) => placement?.tags?.join(', ')
  return [
    ['Replicas', describeChange(origin.replicas || target.replicas, target.replicas)],
    ['Placement Tags', describeChange(tags(origin), tags(target))],
    ['Preferred', describeChange(origin.placement?.preferred, target.placement?.preferred)],
    ['Retention Policy', describeChange(origin.retention ?? target.retention, target.retention)],
  ]
}

/** `1 -> 3`; undefined without a change. */
function describeChange(before?: string | number, after?: string | number): string | undefined {
  const from = before || 'none'
  const to = after || 'none'
  return from === to ? undefined : `${from} -> ${to}`
}
