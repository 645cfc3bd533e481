// An account can map the API subjects of one stream name to another stream. Most requests then work,
// but the creation of a consumer also has the name in its body, where it is not mapped.

import type {JetStreamApi} from './api.ts'
import {hasErrorCode, ifFound} from './api-error.ts'
import {ErrorCode} from './error-codes.ts'
import {isBucket} from './stream-state.ts'
import {streamSettings} from './streams.ts'

/**
 * Asks for the real name of a stream after the creation of a consumer has failed.
 *
 * @returns undefined if a mapping does not explain the error
 */
export async function findRealName(api: JetStreamApi, stream: string, error: unknown) {
  if (!hasErrorCode(error, ErrorCode.StreamMismatch, ErrorCode.StreamNotFound)) return undefined
  // The subjects of a bucket contain its name too, so a reader would find a mapped one empty.
  if (isBucket(stream)) return undefined

  const lookUp = (api: JetStreamApi) => ifFound(streamSettings(api, stream))
  // "Not found" usually means just that, so the request for it is optional.
  const isMapped = hasErrorCode(error, ErrorCode.StreamMismatch)
  const info = await (isMapped ? api.ifPermitted(lookUp) : api.optional(lookUp))
  return info?.config.name === stream ? undefined : info?.config.name
}

/**
 * The name to use in the subjects of requests for a consumer. The real one works even if only some
 * subjects are mapped, but another account or domain may share only the given one.
 */
export const nameForSubjects = (api: JetStreamApi, given: string, real = given): string =>
  api.isForeign ? given : real
