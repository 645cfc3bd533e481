import type {Integer} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'

export type PeerInfo = Json & {
  name: string
  current?: boolean
  offline?: boolean
  active?: Integer
  lag?: Integer
  peer?: string
  /** The peer is joining or leaving, and is not a member of the RAFT group. Since 2.15. */
  pending?: boolean
}

/** The target of a move, or of a change of the number of replicas. */
export type DesiredCluster = Json & {
  created?: string
  name?: string
  /** All target peers, including the leader. */
  replicas?: (Json & {name: string; peer?: string; offline?: boolean})[] | null
  /** What cancelling returns to. An evacuation has none, and cannot be cancelled. */
  origin?: Json & {
    replicas?: number
    placement?: (Json & {cluster?: string; tags?: string[] | null; preferred?: string}) | null
    retention?: string
  }
  /** The current step. `err` is a lasting fault. */
  status?: Json & {description?: string; type?: string; err?: string}
}

/**
 * The cluster of a stream or consumer. Without a cluster, the server only has `leader`, with its
 * own name.
 */
export type ClusterInfo = Json & {
  name?: string
  raft_group?: string
  leader?: string
  leader_since?: string
  system_account?: boolean
  traffic_account?: string
  replicas?: PeerInfo[] | null
  /** Only while replicas are moving. Since 2.15. */
  desired?: DesiredCluster | null
}
