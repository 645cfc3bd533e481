import {UsageError} from '#core/base/errors.ts'
import {covers, overlap} from '#core/message/subject.ts'
import {subjectMapping} from '#core/message/subject-mapping.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {listStoredSubjects, type StreamConfig, type Transform} from '../../api/streams.ts'
import {sameValue} from '../../config/fields.ts'
import {listOrigins} from '../../loss/origins.ts'
import {exceeds, hasPair, isTooShort, type RefusalRule, type RulesByVersion} from '../refusal.ts'

export const INVALID_STREAM = ErrorCode.StreamInvalidConfig

const API_SUBJECTS = ['$JS.>', '$JSC.>', '$NRG.>', '$SYS.>']
const EVENT_SUBJECTS = ['$JS.EVENT.>', '$SYS.ACCOUNT.>']

const storesApi = (subject: string): boolean =>
  API_SUBJECTS.some((api) => overlap(api, subject)) &&
  !EVENT_SUBJECTS.some((events) => covers(events, subject))

const listTransforms = (config: StreamConfig): Transform[] =>
  [
    config.subject_transform,
    config.republish,
    ...listOrigins(config).flatMap((origin) => origin.subject_transforms),
  ].flatMap((transform) => transform ?? [])

function isInvalid({src, dest}: Transform): boolean {
  try {
    // Without a destination, the transform of a source is only a filter.
    if (dest) subjectMapping(src || '>', dest)
    return false
  } catch (error) {
    if (error instanceof UsageError) return true
    throw error
  }
}

const invalid = (
  description: string,
  isBroken: RefusalRule<StreamConfig>[2],
): RefusalRule<StreamConfig> => [INVALID_STREAM, description, isBroken]

const COMMON_RULES: RefusalRule<StreamConfig>[] = [
  invalid('max age needs to be >= 100ms', ({max_age}) => isTooShort(max_age)),
  invalid('duplicates window can not be larger then max age', ({duplicate_window, max_age}) =>
    exceeds(duplicate_window, max_age),
  ),
  invalid('duplicates window needs to be >= 100ms', (one) => isTooShort(one.duplicate_window)),
  invalid(
    'roll-ups require the purge permission',
    (one) => one.deny_purge && one.allow_rollup_hdrs,
  ),
  invalid(
    'counter stream cannot use discard new or message TTLs, and needs limits retention',
    (one) =>
      one.allow_msg_counter &&
      (one.discard === 'new' || one.allow_msg_ttl || (one.retention ?? 'limits') !== 'limits'),
  ),
  invalid(
    'discard new per subject requires discard new policy, and max msgs per subject > 0',
    (one) =>
      one.discard_new_per_subject &&
      (one.discard !== 'new' || Number(one.max_msgs_per_subject ?? 0) <= 0),
  ),
  invalid('subject delete marker TTL must be at least 1 second', (one) =>
    isTooShort(one.subject_delete_marker_ttl, 1e9),
  ),
  invalid(
    'async persist mode needs file storage, one replica, and no atomic batch publish',
    (one) =>
      one.persist_mode === 'async' &&
      (one.storage === 'memory' || exceeds(one.num_replicas, 1) || one.allow_atomic),
  ),
  [
    ErrorCode.MirrorWithFirstSeq,
    'stream mirrors can not have first sequence configured',
    (one) => one.mirror && one.first_seq,
  ],
  [
    ErrorCode.MirrorWithSubjects,
    'stream mirrors can not contain subjects',
    (one) => one.mirror && one.subjects?.length,
  ],
  [
    ErrorCode.MirrorWithSources,
    'stream mirrors can not also contain other sources',
    (one) => one.mirror && one.sources?.length,
  ],
  invalid(
    'stream mirrors can not use counters, batches, schedules or subject delete markers',
    (one) =>
      one.mirror &&
      (one.allow_msg_counter ||
        one.allow_atomic ||
        one.allow_batched ||
        one.allow_msg_schedules ||
        one.subject_delete_marker_ttl),
  ),
  [
    ErrorCode.SourceWithMsgSchedules,
    'stream source can not also schedule messages',
    (one) => one.sources?.length && one.allow_msg_schedules,
  ],
  invalid('a subject transform or the republish destination is not valid', (one) =>
    listTransforms(one).some(isInvalid),
  ),
  invalid(
    'subjects overlap with jetstream api',
    ({subjects, no_ack}) => !no_ack && subjects?.some((one) => covers('$JS.API.>', one)),
  ),
  invalid('subjects of the stream overlap', ({subjects}) => hasPair(subjects ?? [], overlap)),
  invalid('stream configuration for republish destination forms a cycle', (one) => {
    const {dest} = one.republish ?? {}
    // With a transform, servers read `>` as the destination of the transform.
    if (!dest || (dest === '>' && one.subject_transform)) return false
    return listStoredSubjects(one).some((subject) => overlap(subject, dest))
  }),
]

/** What servers refuse in the configuration of a stream (`checkStreamCfg`). */
export const STREAM_RULES: RulesByVersion<StreamConfig> = {
  always: COMMON_RULES,
  refusesApiSubjects: [
    invalid(
      'subjects that overlap with the jetstream or system api require no-ack to be true',
      ({subjects, no_ack}) => !no_ack && subjects?.some(storesApi),
    ),
  ],
  refusesDuplicateSources: [
    [
      ErrorCode.SourceDuplicateDetected,
      'duplicate source configuration detected',
      ({sources}) => hasPair(sources ?? [], (one, other) => sameValue(one, other)),
    ],
  ],
  refusesScheduleConflicts: [
    invalid(
      'counter stream cannot use message schedules',
      (one) => one.allow_msg_schedules && one.allow_msg_counter,
    ),
    invalid(
      'message scheduling cannot use discard new',
      (one) => one.allow_msg_schedules && one.discard === 'new',
    ),
  ],
}
