// Requests the subjects or the deleted sequences of a stream. As with `streamInfo`, only the answer
// of a leader counts. But details are expensive for the server, so they are not polled.

import type {Json} from '#core/base/json.ts'
import type {JetStreamApi} from './api.ts'
import {NoLeaderError} from './api-error.ts'
import {retryInOutage, waitForInfo} from './stream-state.ts'
import {isFromLeader, type LeaderInfo, readStreamInfo} from './streams.ts'

/**
 * Sends a STREAM.INFO request. If a replica without a leader responds, this waits for a leader and
 * sends it again, unless the request is optional.
 *
 * @throws as `request`; as waitForInfo
 */
export function requestDetails(
  api: JetStreamApi,
  stream: string,
  request: () => Promise<Json>,
): Promise<Json> {
  const attempt = async (isRetry: boolean) => {
    if (isRetry) await waitForInfo(api, stream)
    const answer = await request()
    if (!isFromLeader(readStreamInfo(answer))) throw new NoLeaderError()
    return answer
  }
  const isRetried = (error: unknown) => error instanceof NoLeaderError && !api.isOptional
  return retryInOutage(api, stream, attempt, isRetried)
}

/** The information about a stream, with the sequences of deleted messages in `state.deleted`. */
export async function infoWithDeleted(api: JetStreamApi, stream: string): Promise<LeaderInfo> {
  const request = () => api.request(`STREAM.INFO.${stream}`, {deleted_details: true})
  return readStreamInfo(await requestDetails(api, stream, request)) as LeaderInfo
}
