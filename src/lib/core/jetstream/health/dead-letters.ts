import {covers, overlap} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import type {StreamConfig, StreamInfo} from '../api/streams.ts'

/** The start of the subjects of all advisories about consumers. */
export const CONSUMER_ADVISORIES = '$JS.EVENT.ADVISORY.CONSUMER'
export const LIMIT_REACHED = `${CONSUMER_ADVISORIES}.MAX_DELIVERIES`
const TERMINATED = `${CONSUMER_ADVISORIES}.MSG_TERMINATED`

/**
 * The subjects on which servers report that a consumer gave up on a message: it reached
 * `max_deliver`, or a client terminated it. A stream that stores these reports has the dead
 * letters, whatever its name.
 */
export const DEAD_LETTER_SUBJECTS = [`${LIMIT_REACHED}.>`, `${TERMINATED}.>`]

/** The stream that `dead-letters setup` creates. */
export const DEFAULT_STORE = 'DEAD_LETTERS'

/** Reports have about 300 bytes, and more with long names or a reason. */
const REPORT_BYTES = 512

/** The subjects of dead letters that none of the streams stores completely. */
export function findMissingSubjects(streams: StreamInfo[]): string[] {
  const stored = streams.flatMap(({config}) => config.subjects ?? [])
  return DEAD_LETTER_SUBJECTS.filter((all) => !stored.some((subject) => covers(subject, all)))
}

/**
 * Why a stream does not keep dead letters although it has their subjects:
 * `it has interest retention`.
 */
export function findStoreDefect({config, state}: StreamInfo): string | undefined {
  const {retention, sealed, subject_transform: transform, max_msg_size: maxSize = -1} = config
  if (retention === 'interest') return 'it has interest retention'
  if (retention === 'workqueue' && state.consumer_count > 0) {
    return 'it is a work queue with consumers'
  }
  if (sealed) return 'it is sealed'
  if (maxSize > 0 && maxSize < REPORT_BYTES) {
    return `it refuses messages above ${counted(maxSize, 'byte')}`
  }
  if (!transform?.dest || transform.dest === (transform.src || '>')) return undefined

  const isTransformed = DEAD_LETTER_SUBJECTS.some((all) => overlap(transform.src || '>', all))
  return isTransformed ? 'it transforms their subjects' : undefined
}

/** Whether a stream stores nothing but dead letters. */
export const hasOnlyDeadLetters = ({subjects}: Pick<StreamConfig, 'subjects'>): boolean =>
  Array.isArray(subjects) &&
  subjects.length > 0 &&
  subjects.every((subject) => DEAD_LETTER_SUBJECTS.some((all) => covers(all, subject)))
