import {formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import type {ClusterInfo} from '../api/cluster.ts'

export type Leader = {server: string; cluster: string; led: number}

/** Counts the leaders per server, in ascending order. Servers without leaders are omitted. */
export function countLeaders(groups: (ClusterInfo | null | undefined)[]): Leader[] {
  const leaders = new Map<string, Leader>()
  for (const {name: cluster = '', leader: server} of groups.map((group) => group ?? {})) {
    if (!cluster || !server) continue
    const key = `${cluster} ${server}`
    leaders.set(key, {server, cluster, led: (leaders.get(key)?.led ?? 0) + 1})
  }
  return [...leaders.values()].sort((a, b) => a.led - b.led || (a.server < b.server ? -1 : 1))
}

/** @param of the kind of leaders: `Streams`, `Consumers` */
export function renderLeaders(leaders: Leader[], of: string): Span {
  const total = leaders.reduce((sum, {led}) => sum + led, 0)
  const rows = leaders.map(({server, cluster, led}) => {
    const share = '*'.repeat(Math.round((led / total) * 10))
    return [server, cluster, formatNumber(led), share]
  })
  return renderTable('RAFT Leader Report', ['Server', 'Cluster', of, 'Distribution'], rows, {
    drop: ['Distribution', 'Cluster'],
  })
}
