// A forgotten `-f prod.yaml` resets all fields that only this file sets. These tables say for each
// field whether its reset can lose or misroute later messages, and so needs --allow-delete. Messages
// that a change deletes at once are announced as a loss, whatever the field is.

import type {Json} from '#core/base/json.ts'
import {KV} from '#core/jetstream/bucket/kind.ts'
import type {Asset} from '../config/defaults.ts'

/** A function gets the configuration after the reset. */
type Risk = boolean | ((config: Json) => boolean)

/** The server cannot change the field back, so it is never reset. */
const FIXED = false

export const STREAM_RESET_RISKS: {[field: string]: Risk} = {
  // Where messages come from, and where they go.
  subjects: true,
  mirror: true,
  sources: true,
  subject_transform: true,
  republish: true,
  // The stream would answer the requests on its subjects.
  no_ack: true,
  // Readers and mirrors would no longer learn that a message has expired.
  subject_delete_marker_ttl: true,

  // Which messages are kept.
  num_replicas: true,
  placement: true,
  retention: true,
  discard: true,
  discard_new_per_subject: true,
  // A longer window drops messages whose ID was used before.
  duplicate_window: true,
  // The default history of a bucket is 1. The other limits are lifted.
  max_msgs_per_subject: ({name}) => String(name).startsWith(KV.prefix),
  max_msgs: false,
  max_bytes: false,
  max_age: false,
  max_msg_size: false,
  max_consumers: false,
  consumer_limits: false,

  // Publishers that need these get an error.
  allow_rollup_hdrs: false,
  allow_atomic: false,
  allow_batched: false,

  description: false,
  metadata: false,
  compression: false,
  allow_direct: false,
  mirror_direct: false,
  first_seq: false,

  name: FIXED,
  storage: FIXED,
  persist_mode: FIXED,
  deny_delete: FIXED,
  deny_purge: FIXED,
  sealed: FIXED,
  allow_msg_ttl: FIXED,
  allow_msg_counter: FIXED,
  allow_msg_schedules: FIXED,
}

/** Quicker redeliveries use up the deliveries of a message that is still being processed. */
const limitsDeliveries = ({max_deliver: limit}: Json) => Number(limit) > 0

export const CONSUMER_RESET_RISKS: {[field: string]: Risk} = {
  // Which client gets which messages.
  filter_subject: true,
  filter_subjects: true,
  deliver_subject: true,
  deliver_group: true,
  priority_policy: true,
  priority_groups: true,

  num_replicas: true,
  ack_wait: limitsDeliveries,
  backoff: limitsDeliveries,
  // With several messages pending, the acknowledgement of one covers an earlier one that has failed.
  max_ack_pending: ({ack_policy: policy}) => policy === 'all',

  description: false,
  metadata: false,
  max_deliver: false,
  sample_freq: false,
  rate_limit_bps: false,
  headers_only: false,
  max_batch: false,
  max_expires: false,
  max_bytes: false,
  inactive_threshold: false,
  pause_until: false,
  priority_timeout: false,

  name: FIXED,
  durable_name: FIXED,
  deliver_policy: FIXED,
  opt_start_seq: FIXED,
  opt_start_time: FIXED,
  ack_policy: FIXED,
  replay_policy: FIXED,
  flow_control: FIXED,
  idle_heartbeat: FIXED,
  max_waiting: FIXED,
  mem_storage: FIXED,
  direct: FIXED,
  sourcing: FIXED,
}

export function isRiskyReset({consumer}: Asset, field: string, after: Json): boolean {
  const risk = (consumer === undefined ? STREAM_RESET_RISKS : CONSUMER_RESET_RISKS)[field] ?? true
  return typeof risk === 'function' ? risk(after) : risk
}
