import {formatNumber, isTime, localTime, serverClock} from '#core/output/human.ts'
import {formatOrigin} from '../api/domains.ts'
import {isOnline} from '../api/offline.ts'
import type {ListedStream, StreamInfo} from '../api/streams.ts'
import {critical, type HealthProblem} from './health.ts'

// A mirror has the sequences and times of its origin. If the origin is created again, the mirror
// ignores the sequences that it has already, and no server reports that.

/** The origin may have been read this much earlier than its mirror. */
const MAX_READ_DELAY_MS = 10_000

/** The origin of a mirror among streams of its own account and domain. */
export function findMirrorOrigin({config: {mirror}}: ListedStream, streams: ListedStream[]) {
  if (!mirror || mirror.external?.api) return undefined
  const named = streams.filter(({config}) => config.name === mirror.name).filter(isOnline)
  return named.length === 1 ? named[0] : undefined
}

/** Finds a mirror whose messages are not those of its present origin. */
export function mirrorProblems(
  mirror: StreamInfo,
  origin: StreamInfo | undefined,
): HealthProblem[] {
  // A stream that has no leader reports an empty or old state.
  if (!origin || (origin.cluster?.name && !origin.cluster.leader)) return []

  const name = formatOrigin({...mirror.config.mirror, name: origin.config.name})
  const created = `${origin.config.name} was created at ${localTime(origin.created)}`
  if (isAhead(mirror, origin)) {
    const positions = `is at sequence ${formatNumber(mirror.state.last_seq)}, but its origin ${name} ends at ${formatNumber(origin.state.last_seq)}`
    const isNew = isBefore(mirror.state.last_ts, origin.created)
    return [critical('origin', isNew ? `${positions}; ${created}` : positions)]
  }

  if (hasEarlierMessages(mirror, origin)) {
    const evidence = `has messages of a deleted stream ${name}, and lacks the new ones with the same sequences; ${created}`
    return [critical('origin', evidence)]
  }
  return []
}

function isAhead({config, state}: StreamInfo, origin: StreamInfo): boolean {
  const isWaitingForStart = state.last_seq < (config.mirror?.opt_start_seq ?? 0)
  if (state.last_seq <= origin.state.last_seq || isWaitingForStart) return false
  if (isBefore(state.last_ts, origin.created)) return true
  return (
    isTime(state.last_ts) && serverClock(origin) - Date.parse(state.last_ts) > MAX_READ_DELAY_MS
  )
}

/** A backup has no time of creation. */
type SavedStream = Pick<StreamInfo, 'state' | 'created'>

/** In one stream, a lower sequence never has a later time. */
export const hasEarlierMessages = ({state}: SavedStream, origin: SavedStream): boolean =>
  state.messages > 0 &&
  origin.state.messages > 0 &&
  origin.state.first_seq <= state.first_seq &&
  isBefore(state.first_ts, origin.state.first_ts) &&
  (origin.created === undefined || isBefore(state.first_ts, origin.created))

export const isBefore = (one: string | undefined, other: string | undefined): boolean =>
  isTime(one) && isTime(other) && Date.parse(one) < Date.parse(other)
