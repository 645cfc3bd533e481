// Requests the subjects or the deleted sequences of a stream whose state is already known. After a
// partition, both the leader and a replica that has not found it yet respond, and the first response
// counts. So the details can be old, although the known state came from the leader.

import type {Json} from '#core/base/json.ts'
import type {JetStreamApi} from './api.ts'
import {
  isLeaderless,
  isLeaderlessState,
  NoLeaderError,
  retryInOutage,
  toStreamSummary,
  waitForState,
} from './stream-state.ts'
import {readStreamInfo, type StreamInfo} from './streams.ts'

/**
 * Sends a STREAM.INFO request. If a replica without a leader responds, this waits for a leader and
 * sends it again. If `known` is from such a replica too, any response counts.
 *
 * @throws as `request`; as waitForLeader
 */
export function requestDetails(
  api: JetStreamApi,
  known: StreamInfo,
  request: () => Promise<Json>,
): Promise<Json> {
  if (isLeaderless(known)) return request()

  const {name} = known.config
  const attempt = async (isRetry: boolean) => {
    // Details are expensive for the server, so wait for the leader without them.
    if (isRetry) await waitForState(api, name)
    const answer = await request()
    if (isLeaderlessState(toStreamSummary(answer))) throw new NoLeaderError()
    return answer
  }
  return retryInOutage(api, name, attempt, (error) => error instanceof NoLeaderError)
}

/** The information about a stream, with the sequences of deleted messages in `state.deleted`. */
export async function infoWithDeleted(api: JetStreamApi, known: StreamInfo): Promise<StreamInfo> {
  const request = () => api.request(`STREAM.INFO.${known.config.name}`, {deleted_details: true})
  return readStreamInfo(await requestDetails(api, known, request))
}
