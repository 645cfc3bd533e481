import type {Json} from '#core/base/json.ts'
import {isZero, sameValue} from './fields.ts'

/** Fields that a stream or consumer cannot have after a change of another one. */
type Exclusion = {field: string; when: (value: unknown) => boolean; removes: string[]}

const isSet = (value: unknown) => !isZero(value)
const PULL_FIELDS = ['max_waiting', 'max_batch', 'max_expires', 'max_bytes']
export const PUSH_FIELDS = [
  'deliver_subject',
  'deliver_group',
  'rate_limit_bps',
  'idle_heartbeat',
  'flow_control',
]

const EXCLUSIONS: Exclusion[] = [
  {
    field: 'mirror',
    when: isSet,
    removes: ['subjects', 'sources', 'first_seq', 'subject_transform', 'duplicate_window'],
  },
  {field: 'subjects', when: isSet, removes: ['mirror']},
  {field: 'sources', when: isSet, removes: ['mirror']},
  {field: 'discard', when: (policy) => policy !== 'new', removes: ['discard_new_per_subject']},
  {field: 'filter_subject', when: isSet, removes: ['filter_subjects']},
  {field: 'filter_subjects', when: isSet, removes: ['filter_subject']},
  {field: 'deliver_policy', when: () => true, removes: ['opt_start_seq', 'opt_start_time']},
  {
    field: 'ack_policy',
    when: (policy) => policy === 'none',
    removes: ['ack_wait', 'max_ack_pending', 'backoff'],
  },
  {
    field: 'priority_policy',
    when: (policy) => policy !== 'pinned_client',
    removes: ['priority_timeout'],
  },
  {field: 'deliver_subject', when: isSet, removes: PULL_FIELDS},
  {field: 'deliver_subject', when: isZero, removes: PUSH_FIELDS},
]

/** Changes fields of a stream or consumer, and removes those that contradict the changes. */
export function changeFields(before: Json, changes: Json): Json {
  const config = {...before, ...changes}
  for (const {field, when, removes} of EXCLUSIONS) {
    if (!(field in changes) || sameValue(changes[field], before[field]) || !when(changes[field])) {
      continue
    }
    for (const name of removes) if (!(name in changes)) delete config[name]
  }
  return config
}
