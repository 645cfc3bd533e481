import {OLDEST_VERSION} from '#core/base/server-versions.ts'
import {ApiError, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {seemsSingle} from '#core/jetstream/api/clustered.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {jetstreamVersion} from '#core/jetstream/api/requirements.ts'
import {type StreamConfig, streamNames} from '#core/jetstream/api/streams.ts'
import type {Objection} from '#core/jetstream/change/answers.ts'
import {findUnlikelyInStream} from '#core/jetstream/change/plausibility.ts'
import {listRefusals, toRefusal} from '#core/jetstream/change/refusal.ts'
import {AccountRoom} from '#core/jetstream/change/refusals/room.ts'
import {STREAM_RULES} from '#core/jetstream/change/refusals/stream-rules.ts'
import {checkConfig, sameValue} from '#core/jetstream/config/fields.ts'
import {defaultStreamConfig, STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {ifSuccessful} from '#core/jetstream/hints/failure.ts'
import {checkSubject} from '#core/message/subject.ts'
import {buildStream, type StreamOptions} from './flags.ts'

/** The options that can remove a refusal, where the default answer may cause it. */
const DECIDED_BY: {[errCode: number]: keyof StreamOptions} = {
  [ErrorCode.StreamMaxBytesRequired]: 'max-bytes',
  [ErrorCode.NoLimits]: 'replicas',
  [ErrorCode.StorageResourcesExceeded]: 'storage',
}

/**
 * Returns the check for the answers about a new stream.
 *
 * @param api undefined for a draft
 */
export async function createStreamCheck(name: string, api: JetStreamApi | undefined) {
  const version = api ? await jetstreamVersion(api) : OLDEST_VERSION
  const room = api && (await ifSuccessful(AccountRoom.read(api.asOptional, version)))
  let freeSubjects: string[] = []

  return async (options: StreamOptions): Promise<Objection[]> => {
    const config = buildStream(defaultStreamConfig(name), options)
    checkConfig(config, STREAM_FIELDS)
    const subjects = config.subjects ?? []
    for (const subject of subjects) checkSubject(subject, 'subject', {wildcards: true})
    if (api && !sameValue(subjects, freeSubjects)) await refuseTaken(api, name, subjects)
    freeSubjects = subjects

    const refusals = [...listRefusals(STREAM_RULES, config, version), ...checkRoom(room, config)]
    const objections: Objection[] = refusals.map(({errCode, description}) => ({
      text: description,
      option: DECIDED_BY[errCode],
    }))
    if (api && Number(config.num_replicas) > 1 && seemsSingle(api)) {
      objections.push({text: 'the server is not in a cluster, so a stream has only 1 replica'})
    }
    return [...objections, ...findUnlikelyInStream(config)]
  }
}

function checkRoom(room: AccountRoom | undefined, config: StreamConfig): ApiError[] {
  try {
    room?.take(config, true)
    return []
  } catch (error) {
    if (error instanceof ApiError) return [error]
    throw error
  }
}

/** @throws the error of the server if another stream stores one of the subjects */
async function refuseTaken(api: JetStreamApi, name: string, subjects: string[]): Promise<void> {
  for (const subject of subjects) {
    const owners = await ifSuccessful(streamNames(api.asOptional, subject))
    if (!owners) return

    const owner = owners.find((other) => other !== name)
    if (!owner) continue
    throw toRefusal(
      ErrorCode.StreamSubjectOverlap,
      'subjects overlap with an existing stream',
      `${subject} is already stored by stream ${owner}; choose another subject`,
    )
  }
}
