// While `stream add` prompts, the answers so far are checked after each question. An objection is
// something that the server will probably refuse, or that can hardly be meant: the question is
// asked again, but the user can insist. Options that are certainly invalid throw instead.
import {ifSuccessful} from '#core/base/if-successful.ts'
import {OLDEST_VERSION} from '#core/base/server-versions.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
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
import {checkSubject} from '#core/message/subject.ts'
import {buildStream, type StreamOptions} from './flags.ts'

/**
 * Refusals that may only be caused by the default of an option that has not been asked for yet.
 * Such an objection is held back until the question about that option is answered.
 */
const DECIDING_OPTIONS: {[errCode: number]: keyof StreamOptions} = {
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
  // The server of a draft is unknown, so the rules of the oldest supported version apply.
  const version = api ? await jetstreamVersion(api) : OLDEST_VERSION
  const room = api && (await ifSuccessful(AccountRoom.read(api.asOptional, version)))
  /** From the previous call, so that the server is asked again only if the subjects change. */
  let checkedSubjects: string[] = []

  return async (options: StreamOptions): Promise<Objection[]> => {
    const config = buildStream(defaultStreamConfig(name), options)
    checkConfig(config, STREAM_FIELDS)
    const subjects = config.subjects ?? []
    for (const subject of subjects) checkSubject(subject, 'subject', {wildcards: true})
    if (api && !sameValue(subjects, checkedSubjects)) await refuseTakenSubjects(api, name, subjects)
    checkedSubjects = subjects

    const refusals = [
      ...listRefusals(STREAM_RULES, config, version),
      ...listLimitRefusals(room, config),
    ]
    const objections: Objection[] = refusals.map(({errCode, description}) => ({
      text: description,
      option: DECIDING_OPTIONS[errCode],
    }))
    if (api && Number(config.num_replicas) > 1 && seemsSingle(api)) {
      objections.push({text: 'the server is not in a cluster, so a stream has only 1 replica'})
    }
    return [...objections, ...findUnlikelyInStream(config)]
  }
}

/** The refusal if the stream exceeds the limits of the account; none if these are unknown. */
function listLimitRefusals(room: AccountRoom | undefined, config: StreamConfig): ApiError[] {
  try {
    // `true` says that the stream is new. Each call replaces the earlier one for the same name.
    room?.take(config, true)
    return []
  } catch (error) {
    if (error instanceof ApiError) return [error]
    throw error
  }
}

/** @throws the error of the server if another stream stores one of the subjects */
async function refuseTakenSubjects(
  api: JetStreamApi,
  name: string,
  subjects: string[],
): Promise<void> {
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
