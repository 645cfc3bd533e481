import {formatNumber, isTime, localTime, serverClock} from '#core/output/human.ts'
import {formatOrigin} from '../api/domains.ts'
import {isOnline} from '../api/offline.ts'
import type {ListedStream, StreamInfo} from '../api/streams.ts'
import {critical, type HealthProblem} from './health.ts'

// A mirror has the sequences and times of its origin. If the origin is created again, the mirror
// ignores the sequences that it has already, and no server reports that.

/** The origin may have been read this much earlier than its mirror. */
const MAX_READ_DELAY_MS = 10_000

/** The origin of a mirror among the streams of its account and domain, if just one fits. */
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
  const creationText = `${origin.config.name} was created at ${localTime(origin.created)}`
  if (isAhead(mirror, origin)) {
    const positions = `is at sequence ${formatNumber(mirror.state.last_seq)}, but its origin ${name} ends at ${formatNumber(origin.state.last_seq)}`
    const isOriginNewer = isBefore(mirror.state.last_ts, origin.created)
    return [critical('origin', isOriginNewer ? `${positions}; ${creationText}` : positions)]
  }

  if (hasMessagesOfFormerOrigin(mirror, origin)) {
    const evidence = `has messages of a deleted stream ${name}, and lacks the new ones with the same sequences; ${creationText}`
    return [critical('origin', evidence)]
  }
  return []
}

/** Whether a mirror has a higher last sequence than its origin. */
function isAhead({config, state}: StreamInfo, origin: StreamInfo): boolean {
  const isWaitingForStart = state.last_seq < (config.mirror?.opt_start_seq ?? 0)
  if (state.last_seq <= origin.state.last_seq || isWaitingForStart) return false
  // The mirror may have been read later than its origin, and have copied more meanwhile. That is
  // ruled out if its last message predates the creation of the origin, or was stored well before
  // the origin was read.
  if (isBefore(state.last_ts, origin.created)) return true
  return (
    isTime(state.last_ts) && serverClock(origin) - Date.parse(state.last_ts) > MAX_READ_DELAY_MS
  )
}

/** A stream, or the backup of one, for which `created` is undefined. */
type SavedStream = Pick<StreamInfo, 'state' | 'created'>

/**
 * Whether a mirror has messages of a deleted stream with the name of its origin. In one stream, a
 * lower sequence never has a later time. So if the origin begins at the same or a lower sequence,
 * an older first message of the mirror cannot be a copy from it.
 */
export const hasMessagesOfFormerOrigin = ({state}: SavedStream, origin: SavedStream): boolean =>
  state.messages > 0 &&
  origin.state.messages > 0 &&
  origin.state.first_seq <= state.first_seq &&
  isBefore(state.first_ts, origin.state.first_ts) &&
  (origin.created === undefined || isBefore(state.first_ts, origin.created))

export const isBefore = (one: string | undefined, other: string | undefined): boolean =>
  isTime(one) && isTime(other) && Date.parse(one) < Date.parse(other)
