import {CliError} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {hasNoGaps, toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'

/**
 * Server 2.9 crashes when it searches a memory stream with gaps for the start of a new consumer.
 * A sequence in its place would differ from the file in every later plan.
 *
 * @throws CliError
 */
export function checkStartTime(
  version: string,
  stream: StreamInfo,
  consumer: string,
  {opt_start_time: time}: Json,
): void {
  if (serverHas(version, 'searchesByTime') || stream.config.storage !== 'memory') return

  const state = toStreamSummary(stream)
  const needsSearch = state.messages > 0 && Date.parse(String(time)) > state.firstTime
  if (!needsSearch || hasNoGaps(state)) return

  throw new CliError(
    `consumer ${stream.config.name} > ${consumer}: opt_start_time can crash server 2.9 in a memory stream with deleted messages`,
    {
      hint: 'nothing was changed; write deliver_policy: by_start_sequence and opt_start_seq instead',
    },
  )
}
