// This file has the table of the fields of a stream, their defaults, and the rules by which one
// field changes another.

import {UsageError} from '#core/base/errors.ts'
import {type Integer, MAX_INT64, minInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import type {StreamConfig} from '../api/streams.ts'
import {changeFields} from './exclusions.ts'
import {type Field, type Fields, isZero} from './fields.ts'

/** The default duplicate window of servers, in nanoseconds. */
export const DUPLICATE_WINDOW = 120_000_000_000

/** The default duplicate window, unless the server has a lower limit or omits it for sources. */
export function defaultDuplicateWindow({mirror, max_age: age}: Json): Integer {
  if (mirror) return 0
  return age ? minInteger(age as Integer, DUPLICATE_WINDOW) : DUPLICATE_WINDOW
}

/**
 * Whether a stream with sources gets its first subjects, and has no duplicate window yet.
 *
 * @param before undefined for a new stream
 */
export const getsFirstSubjects = (config: Json, before: Json = {}): boolean =>
  !isZero(config.sources) &&
  !isZero(config.subjects) &&
  isZero(before.subjects) &&
  isZero(before.duplicate_window)

/**
 * Whether this program should set the default duplicate window itself. Since 2.14, servers give a
 * stream with sources none, so duplicates on its own subjects would go undetected. A stream with
 * several sources gets none: it would drop messages if two sources use the same IDs. A new bucket
 * always gets it, because client libraries create it with one, and store its entries without IDs.
 */
export const needsDefaultWindow = (config: StreamConfig, before?: StreamConfig): boolean =>
  getsFirstSubjects(config, before) &&
  (config.sources?.length === 1 || (!before && config.name.startsWith('KV_')))

/**
 * The duplicate window that the server chooses if the configuration has none. For a stream with
 * sources it is 0 since 2.14, so that duplicates are not detected.
 */
const windowChosenByServer = (config: Json) =>
  isZero(config.sources) ? defaultDuplicateWindow(config) : 0

const countLimitField = (flag: string): Field => ({
  kind: {least: -1, most: MAX_INT64},
  flag,
  unset: -1,
})
const sizeLimitField = (flag: string, most: Integer = MAX_INT64): Field => ({
  kind: {least: -1, most, unit: 'bytes'},
  flag,
  unset: -1,
})
const booleanField = (name: string, since?: string): Field => ({kind: 'flag', flag: name, since})
const TEXT: Field = {kind: 'text'}

export const SOURCE_FIELDS: Fields = {
  name: {kind: 'name', required: true},
  opt_start_seq: {kind: {least: 0}},
  opt_start_time: {kind: 'time'},
  filter_subject: TEXT,
  subject_transforms: {kind: {each: {src: TEXT, dest: TEXT}}, since: '2.10.0'},
  external: {kind: {fields: {api: TEXT, deliver: TEXT}}},
  consumer: {kind: {fields: {name: {kind: 'name'}, deliver_subject: TEXT}}, since: '2.14.0'},
}

/** All fields that servers up to 2.15 have (ADR-31 and others), in the order of `stream info`. */
export const STREAM_FIELDS = {
  name: {kind: 'name', required: true, about: 'Name of the stream: it cannot be changed'},
  description: {kind: 'text', flag: 'description', about: 'Description of the stream'},
  subjects: {
    kind: 'texts',
    flag: 'subjects',
    about: 'Subjects that the stream stores',
    unset: ({name, mirror, sources}: Json) => (mirror || !isZero(sources) ? [] : [name]),
  },
  num_replicas: {kind: {least: 0, most: 5}, flag: 'replicas', unset: 1},
  storage: {kind: {oneOf: ['file', 'memory']}, flag: 'storage', unset: 'file'},
  compression: {kind: {oneOf: ['none', 's2']}, flag: 'compression', since: '2.10.0', unset: 'none'},
  persist_mode: {
    kind: {oneOf: ['default', 'async']},
    flag: 'persist-mode',
    since: '2.12.0',
    unset: 'default',
  },
  placement: {
    kind: {
      fields: {
        cluster: {kind: 'text', flag: 'cluster'},
        tags: {kind: 'texts', flag: 'tag'},
        preferred: TEXT,
      },
    },
    about: 'The cluster, and the tags of the servers, that keep the stream',
  },
  retention: {
    kind: {oneOf: ['limits', 'interest', 'workqueue']},
    flag: 'retention',
    unset: 'limits',
  },
  discard: {kind: {oneOf: ['old', 'new']}, flag: 'discard', unset: 'old'},
  discard_new_per_subject: {
    ...booleanField('discard-per-subject'),
    about: 'With the discard policy new: refuse new messages at max_msgs_per_subject as well',
  },
  max_msgs: countLimitField('max-msgs'),
  max_msgs_per_subject: countLimitField('max-msgs-per-subject'),
  max_bytes: sizeLimitField('max-bytes'),
  max_age: {kind: 'duration', flag: 'max-age'},
  max_msg_size: sizeLimitField('max-msg-size', 2 ** 31 - 1),
  max_consumers: countLimitField('max-consumers'),
  duplicate_window: {kind: 'duration', flag: 'dupe-window', unset: windowChosenByServer},
  consumer_limits: {
    kind: {
      fields: {
        inactive_threshold: {kind: 'duration', flag: 'limit-consumer-inactive', since: '2.10.0'},
        max_ack_pending: {kind: {least: -1}, flag: 'limit-consumer-max-pending', since: '2.10.0'},
      },
    },
    about: 'Limits on what consumers of the stream can ask for',
  },
  first_seq: {kind: {least: 0}, flag: 'first-sequence', since: '2.10.0', unset: 1},
  no_ack: {kind: 'flag', about: 'Do not acknowledge the messages that are published to the stream'},
  allow_direct: booleanField('allow-direct'),
  mirror_direct: booleanField('allow-mirror-direct'),
  allow_rollup_hdrs: booleanField('allow-rollup'),
  deny_delete: booleanField('deny-delete'),
  deny_purge: booleanField('deny-purge'),
  sealed: {kind: 'flag', about: 'Refuse every further change, for good'},
  allow_msg_ttl: booleanField('allow-msg-ttl', '2.11.0'),
  subject_delete_marker_ttl: {kind: 'duration', flag: 'subject-del-markers-ttl', since: '2.11.0'},
  allow_atomic: booleanField('allow-batch', '2.12.0'),
  allow_batched: booleanField('allow-fast', '2.14.0'),
  allow_msg_counter: booleanField('allow-counter', '2.12.0'),
  allow_msg_schedules: booleanField('allow-schedules', '2.12.0'),
  mirror: {
    kind: {fields: {...SOURCE_FIELDS, filter_subject: {kind: 'text', since: '2.10.0'}}},
    flag: 'mirror',
    about: 'The stream that this one mirrors',
  },
  sources: {
    kind: {each: SOURCE_FIELDS},
    flag: 'source',
    about: 'The streams that messages are sourced from',
  },
  subject_transform: {
    kind: {
      fields: {
        src: {kind: 'text', flag: 'transform-source', since: '2.10.0'},
        dest: {kind: 'text', flag: 'transform-destination', since: '2.10.0'},
      },
    },
    about: 'Store messages on another subject than they were published to',
  },
  republish: {
    kind: {
      fields: {
        src: {kind: 'text', flag: 'republish-source', unset: '>'},
        dest: {kind: 'text', flag: 'republish-destination'},
        headers_only: {kind: 'flag', flag: 'republish-headers'},
      },
    },
    about: 'Publish each stored message again on another subject',
  },
  metadata: {kind: 'notes', flag: 'metadata', since: '2.10.0', about: 'Metadata: texts by name'},
} satisfies Fields

/** The default configuration of a new stream, as the reference client sends it. */
export function defaultStreamConfig(name: string): StreamConfig {
  return {
    name,
    // Listed here for their position in the JSON.
    description: undefined,
    subjects: undefined,
    retention: 'limits',
    max_consumers: -1,
    max_msgs_per_subject: -1,
    max_msgs: -1,
    max_bytes: -1,
    max_age: 0,
    max_msg_size: -1,
    storage: 'file',
    discard: 'old',
    num_replicas: 1,
    sealed: false,
    deny_delete: false,
    deny_purge: false,
    allow_rollup_hdrs: false,
    allow_direct: true,
    mirror_direct: false,
    consumer_limits: {},
  }
}

/**
 * Changes fields of a stream, and those that depend on them. The duplicate window cannot exceed the
 * maximum age (error 10052).
 *
 * @param changes a field whose value is undefined gets the default of the server
 */
export function changeStream(before: StreamConfig, changes: Json): StreamConfig {
  const config = changeFields(before, changes) as StreamConfig
  const {duplicate_window: window, max_age: age} = config
  // The window only follows a new maximum age. Sealing removes that age, which does not count.
  const hasNewAge = age !== before.max_age && !config.sealed
  if (!hasNewAge || !window || 'duplicate_window' in changes) return config

  // A window equal to the previous age was probably limited by it. With sources, the default of the
  // server is no window.
  const wasCappedByAge = window === before.max_age && isZero(config.sources)
  if (wasCappedByAge) return {...config, duplicate_window: undefined}
  return {...config, duplicate_window: age ? minInteger(window, age) : window}
}

/**
 * Sets the fields that servers derive from others, so that a comparison finds only what an update
 * can change.
 *
 * @param before undefined for a new stream
 */
export function deriveStream(config: StreamConfig, before: StreamConfig | undefined): StreamConfig {
  const derived: StreamConfig = {...config}
  if (config.subject_delete_marker_ttl) derived.allow_msg_ttl = true
  if (config.subject_delete_marker_ttl || config.allow_msg_schedules) {
    derived.allow_rollup_hdrs = true
  }

  if (config.sealed) {
    derived.max_age = 0
    derived.discard = 'new'
    derived.deny_delete = true
    derived.deny_purge = true
    derived.allow_rollup_hdrs = false
  }

  // Servers copy mirror_direct from the allow_direct of the mirrored stream, unless that is in
  // another account or domain.
  if (before?.mirror && config.mirror && !config.mirror.external) {
    derived.mirror_direct = before.mirror_direct
  }

  // A stream with sources keeps a default window, but only if `config` lacks the key: a
  // `duplicate_window` of undefined asks for the server's choice.
  const {duplicate_window: oldWindow = 0} = before ?? {}
  if (!('duplicate_window' in config) && mayBeDefaultWindowWithSources(oldWindow, config)) {
    derived.duplicate_window = oldWindow
  }
  return derived
}

/**
 * Whether a stream with sources probably has its window as a default, from this program or a server
 * before 2.14. With subjects, a shorter window can be the default too, because this program
 * shortens it to the limit of the server.
 */
function mayBeDefaultWindowWithSources(window: Integer, config: StreamConfig): boolean {
  const defaultWindow = defaultDuplicateWindow(config)
  const mayBeShortened = window < defaultWindow && !isZero(config.subjects)
  return window > 0 && !isZero(config.sources) && (window === defaultWindow || mayBeShortened)
}

/**
 * @throws UsageError if a subject transform or republishing was changed and lacks its source or
 *   destination
 */
export function checkTransforms(config: StreamConfig, before: StreamConfig): void {
  for (const [field, flag] of [
    ['subject_transform', 'transform'],
    ['republish', 'republish'],
  ] as const) {
    const transform = config[field]
    const isChanged = transform && transform !== before[field]
    if (isChanged && (transform.src === undefined || !transform.dest)) {
      throw new UsageError(`--${flag}-source and --${flag}-destination must be used together`)
    }
  }
}
