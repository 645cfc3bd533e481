// For each rule of dry runs: what servers refuse, and a small change with which they accept it.

export type Example = {
  refused: object
  correction: object
  /** The test servers to which it applies, if not all. */
  servers?: string[]
  /** For a consumer: the settings of its stream, and a consumer that this has already. */
  stream?: object
  neighbour?: object
}

const example = (refused: object, correction: object, more: Partial<Example> = {}): Example => ({
  refused,
  correction,
  ...more,
})

const MS = 1e6
const OLDEST = {servers: ['2.9']}
const NEWER = {servers: ['2.10', 'newest']}
const NEWEST = {servers: ['newest']}
const MIRROR = {mirror: {name: 'O'}, subjects: undefined}
const SOURCES = {sources: [{name: 'O'}]}
const SCHEDULES = {allow_msg_schedules: true, allow_rollup_hdrs: true}

/** Settings of the stream S with the subjects `s.*`. */
export const STREAM_EXAMPLES = [
  example({max_age: 99 * MS}, {max_age: 100 * MS}),
  example({max_age: 200 * MS, duplicate_window: 201 * MS}, {max_age: 201 * MS}),
  example({duplicate_window: 99 * MS}, {duplicate_window: 100 * MS}),
  example({deny_purge: true, allow_rollup_hdrs: true}, {deny_purge: false}),
  example({allow_msg_counter: true, discard: 'new'}, {discard: 'old'}, NEWEST),
  example({allow_msg_counter: true, allow_msg_ttl: true}, {allow_msg_ttl: false}, NEWEST),
  example({allow_msg_counter: true, retention: 'interest'}, {retention: 'limits'}, NEWEST),
  example({allow_msg_counter: true, ...SCHEDULES}, {allow_msg_counter: false}, NEWEST),
  example({discard_new_per_subject: true, discard: 'new'}, {max_msgs_per_subject: 1}),
  example({discard_new_per_subject: true, max_msgs_per_subject: 1}, {discard: 'new'}),
  example({subject_delete_marker_ttl: 999 * MS}, {subject_delete_marker_ttl: 1000 * MS}, NEWEST),
  example({persist_mode: 'async', storage: 'memory'}, {storage: 'file'}, NEWEST),
  example(
    {persist_mode: 'async', storage: 'file', allow_atomic: true},
    {allow_atomic: false},
    NEWEST,
  ),
  example({...MIRROR, first_seq: 5}, {first_seq: 0}, NEWER),
  example({...MIRROR, subjects: ['s']}, {subjects: []}),
  example({...MIRROR, ...SOURCES}, {sources: []}),
  example({...MIRROR, subject_delete_marker_ttl: 1000 * MS}, {mirror: undefined}, NEWEST),
  example({...SOURCES, ...SCHEDULES}, {sources: []}, NEWEST),
  example({republish: {src: 's.*', dest: 't.$2'}}, {republish: {src: 's.*', dest: 't.$1'}}),
  example({subjects: ['$JS.API.x']}, {subjects: ['$JS.EVENT.x']}),
  example({subjects: ['$SYS.x']}, {no_ack: true}, NEWER),
  example({subjects: ['s.a', 's.a']}, {subjects: ['s.a', 's.b']}),
  example({subjects: ['s.*', 's.a']}, {subjects: ['s.*', 's.a.b']}),
  example({republish: {src: 's.a', dest: 's.b'}}, {republish: {src: 's.a', dest: 't.b'}}),
  example({sources: [{name: 'O'}, {name: 'O'}]}, {sources: [{name: 'O'}, {name: 'P'}]}, NEWER),
  example({...SCHEDULES, discard: 'new'}, {discard: 'old'}, NEWEST),
]

const PUSH = {deliver_subject: 'out'}
const QUEUE = {stream: {retention: 'workqueue'}}
const OVERFLOW = {priority_policy: 'overflow', priority_groups: ['a']}
const LIMITED = {
  ...NEWER,
  stream: {consumer_limits: {max_ack_pending: 5, inactive_threshold: 60_000 * MS}},
}

/** Settings of the consumer C with explicit acknowledgements. */
export const CONSUMER_EXAMPLES = [
  example({num_replicas: 2}, {num_replicas: 1}, {servers: ['cluster']}),
  example({backoff: [MS, MS], max_deliver: 1}, {max_deliver: 2}, NEWER),
  example({backoff: [MS, MS], max_deliver: 2}, {max_deliver: 3}, OLDEST),
  example({deliver_subject: 'out.*'}, PUSH),
  example({deliver_subject: 's.a'}, {deliver_subject: 's.a.b'}),
  example({...PUSH, max_waiting: 5}, {deliver_subject: undefined}),
  example({...PUSH, max_ack_pending: 5, ack_policy: 'none'}, {ack_policy: 'all'}),
  example({...PUSH, idle_heartbeat: 99 * MS}, {idle_heartbeat: 100 * MS}),
  example({idle_heartbeat: 100 * MS}, PUSH),
  example({...PUSH, flow_control: true}, {idle_heartbeat: 100 * MS}),
  example({max_ack_pending: 6}, {max_ack_pending: 5}, LIMITED),
  example({inactive_threshold: 60_001 * MS}, {inactive_threshold: 60_000 * MS}, LIMITED),
  example({filter_subject: 's.a', filter_subjects: ['s.b']}, {filter_subject: ''}, NEWER),
  example({filter_subjects: ['s.*', 's.a']}, {filter_subjects: ['s.b', 's.a']}, NEWER),
  example({filter_subject: 't.a'}, {filter_subject: 's.a'}, OLDEST),
  example({deliver_policy: 'by_start_sequence'}, {opt_start_seq: 1}),
  example({opt_start_time: '2020-01-01T00:00:00Z'}, {deliver_policy: 'by_start_time'}),
  example({deliver_policy: 'last_per_subject'}, {filter_subject: 's.*'}),
  example({deliver_policy: 'last_per_subject'}, {filter_subjects: ['s.a', 's.b']}, NEWER),
  example({name: 'D'}, {name: 'C'}),
  example({priority_policy: 'overflow'}, OVERFLOW, NEWEST),
  example({priority_policy: 'pinned_client'}, {priority_policy: 'none'}, NEWEST),
  example({...OVERFLOW, priority_groups: ['a.b']}, {priority_groups: ['a-b']}, NEWEST),
  example({...OVERFLOW, ...PUSH}, {deliver_subject: undefined}, NEWEST),
  example({...PUSH, ack_policy: 'all'}, {ack_policy: 'explicit'}, QUEUE),
  example({deliver_policy: 'new'}, {deliver_policy: 'all'}, QUEUE),
  example(
    {filter_subject: 's.a'},
    {filter_subject: 's.b'},
    {...QUEUE, neighbour: {filter_subject: 's.a'}},
  ),
  example(
    {num_replicas: 1},
    {num_replicas: 3},
    {servers: ['cluster'], stream: {retention: 'interest', num_replicas: 3}},
  ),
]
