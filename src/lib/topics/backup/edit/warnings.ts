import {type Integer, integerOrZero} from '#core/base/integers.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import {bytes, counted, formatNumber, nanoDuration} from '#core/output/human.ts'
import type {EditFlags} from './flags.ts'

type EditResult = {
  before: StreamConfig
  config: StreamConfig
  restored: StreamState
  /** Those that may belong to keys in the copy. */
  droppedMarkers: number
  droppedChunks: number
  flags: EditFlags
}

/** Says where a restored stream will differ from what the report suggests. */
export function listEditWarnings(result: EditResult): string[] {
  const {before, config, restored, droppedMarkers, droppedChunks, flags} = result
  const warnings = listExceededLimits(config, restored).map(
    (limit) => `the copy exceeds the stream's limit of ${limit}, which can remove messages`,
  )

  if (droppedMarkers > 0) {
    warnings.push(`without ${counted(droppedMarkers, 'delete marker')}, deleted keys may reappear`)
  }
  if (droppedChunks > 0) {
    warnings.push(`without ${counted(droppedChunks, 'chunk')}, some objects cannot be read`)
  }
  if (flags.renumber && config.mirror) {
    warnings.push('the sequences of this mirror no longer match its origin')
  }
  if (config.max_msg_size !== before.max_msg_size) {
    warnings.push(
      `max_msg_size was raised to ${config.max_msg_size}, the size of the largest message`,
    )
  }
  return warnings
}

function listExceededLimits(config: StreamConfig, state: StreamState): string[] {
  const age = state.messages > 0 ? (Date.now() - Date.parse(state.first_ts ?? '')) * 1e6 : 0
  const limits: [Integer, Integer, (limit: Integer) => string][] = [
    [state.messages, integerOrZero(config.max_msgs), (limit) => `${formatNumber(limit)} messages`],
    [state.bytes, integerOrZero(config.max_bytes), bytes],
    [age, integerOrZero(config.max_age), nanoDuration],
  ]
  return limits
    .filter(([value, limit]) => limit > 0 && value > limit)
    .map(([, limit, format]) => format(limit))
}
