// From 2.15.0 on, servers can delete unread messages when an interest stream gets a new replica:
// - If at most half of the new servers have the stream, the new replicas start without the
//   consumers, and skip the messages since the last Raft snapshot.
// - A leader that is leaving loses its consumers, and empties itself while it is being copied.

import {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import {serverClock} from '#core/output/human.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import type {StreamConfig, StreamInfo} from '../api/streams.ts'
import {sameValue} from '../config/fields.ts'
import {serverMetadata} from '../config/metadata.ts'

/** The longest time between two Raft snapshots. */
const SNAPSHOT_MS = 180_000
/** From this size on, copying takes so long that a leaving leader loses its consumers meanwhile. */
const LARGE_BYTES = 40_000_000
export const SAFE_WAY = 'follow "Move an interest stream" in `nats help servers`'
export const MOVE_WARNING = `adding or moving a replica can delete unread messages, because of a server fault with interest retention. To avoid that, first ${SAFE_WAY}`

type Settings = Pick<StreamConfig, 'retention' | 'num_replicas' | 'placement'>

type MovedStream = {
  config: Settings
  state: {messages: Integer; consumer_count: Integer; bytes?: Integer; last_ts?: string}
  cluster?: ClusterInfo | null
  /** The time on the server. */
  ts?: string
}

/** `remove` takes a running server out of the cluster. */
type Move = {kind: 'edit'; after: Settings} | {kind: 'evacuate'; server: string} | {kind: 'remove'}

/** `certain` and `leader` lost messages in nearly every trial. A step-down avoids `leader`. */
type Risk = 'possible' | 'certain' | 'leader'

/** Whether a move can delete the unread messages of a stream; undefined if it cannot. */
export function judgeMove(stream: MovedStream, move: Move, version: string): Risk | undefined {
  const {config, state, cluster, ts} = stream
  // A single leaf node uses its own name as that of its cluster.
  const isClustered = Boolean(cluster?.name) && cluster?.name !== cluster?.leader
  if (config.retention !== 'interest' || state.consumer_count === 0) return undefined
  if (!isClustered || !serverHas(version, 'losesInterestInMoves')) return undefined

  const replicas = config.num_replicas || 1
  // Only the versions that lost messages in nearly every trial get more than a warning.
  const isKnownToLose =
    serverHas(version, 'movesConsumersLate') && !serverHas(version, 'mayHaveFixedMoves')
  if (replacesHalf(config, move)) {
    const age = serverClock({ts}) - Date.parse(state.last_ts ?? '')
    const isRecent = state.messages > 0 && age < SNAPSHOT_MS
    // With one replica, only messages that arrive in the first seconds of the move are at risk.
    return isKnownToLose && replicas > 1 && isRecent ? 'certain' : 'possible'
  }

  if (move.kind !== 'evacuate' || move.server !== cluster?.leader) return undefined
  return isKnownToLose && (state.bytes ?? 0) >= LARGE_BYTES ? 'leader' : 'possible'
}

/** Whether at most half of the new servers may have the stream already. */
function replacesHalf(before: Settings, move: Move): boolean {
  const replicas = before.num_replicas || 1
  if (move.kind === 'evacuate') return replicas <= 2
  // An only replica is not copied.
  if (move.kind === 'remove') return replicas === 2

  const {retention, placement, num_replicas: wanted = 1} = move.after
  // Nothing is lost if the same update ends the interest retention.
  if (retention !== 'interest') return false
  // The server chooses all servers anew for another placement, but not for a removed one.
  const changesPlacement = !sameValue(placement ?? {}, before.placement ?? {})
  const hasPlacement = !sameValue(placement ?? {}, {})
  return (changesPlacement && hasPlacement) || wanted >= 2 * replicas
}

export const describeProbableLoss = (title: string, version: string): string =>
  `this change would probably delete unread messages of ${title}, because of a fault of nats-server ${version} with interest retention`

/**
 * @returns the warning of a possible loss, if there is one
 * @throws CliError if the loss is nearly certain
 */
export function checkInterestMove(title: string, info: StreamInfo, move: Move): string[] {
  const {'_nats.ver': version} = serverMetadata(info.config)
  const risk = version && judgeMove(info, move, version)
  if (!risk) return []
  if (risk === 'possible') return [`${title}: ${MOVE_WARNING}`]

  const stepDown = `run ${shellLine`nats stream cluster step-down ${info.config.name}`} first`
  throw new CliError(describeProbableLoss(title, version), {
    hint: risk === 'leader' ? `${stepDown}, or ${SAFE_WAY}` : SAFE_WAY,
  })
}
