import type {Integer} from '#core/base/integers.ts'
import type {StreamConfig, StreamInfo, StreamState} from '#core/jetstream/api/streams.ts'
import type {Placement} from '#core/jetstream/cluster/step-down.ts'
import type {Time} from '#topics/events/server-types.ts'
import type {Answer, Page, Pedantic, Success} from './jetstream.ts'

/** @title io.nats.jetstream.api.v1.stream_configuration */
export type StreamConfiguration = StreamConfig

/**
 * For `STREAM.CREATE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_create_request
 */
export type StreamCreateRequest = StreamConfig & Pedantic

/**
 * For `STREAM.UPDATE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_update_request
 */
export type StreamUpdateRequest = StreamConfig & Pedantic

/** Answer to `STREAM.CREATE`. */
export type StreamCreateResponse = Answer<'stream_create'> & StreamInfo & {did_create?: boolean}

/** Answer to `STREAM.UPDATE`. */
export type StreamUpdateResponse = Answer<'stream_update'> & StreamInfo

/** Answer to `STREAM.DELETE`. */
export type StreamDeleteResponse = Answer<'stream_delete'> & Success

/**
 * For `STREAM.INFO.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_info_request
 */
export type StreamInfoRequest = {
  /** List the sequences of deleted messages */
  deleted_details?: boolean
  /** Count the messages of each subject that this matches */
  subjects_filter?: string
  /** Of those subjects, leave out this many */
  offset?: Integer
}

/** Answer to `STREAM.INFO`. */
export type StreamInfoResponse = Answer<'stream_info'> & StreamInfo & Partial<Page>

/**
 * For `STREAM.LIST`.
 * @title io.nats.jetstream.api.v1.stream_list_request
 */
export type StreamListRequest = {
  offset?: Integer
  /** List streams that store messages on this subject */
  subject?: string
}

/** Answer to `STREAM.LIST`. */
export type StreamListResponse = Answer<'stream_list'> &
  Page & {
    streams: StreamInfo[] | null
    /** Streams whose leader did not answer */
    missing?: string[] | null
    /** Why streams are offline */
    offline?: {[stream: string]: string} | null
  }

/**
 * For `STREAM.NAMES`.
 * @title io.nats.jetstream.api.v1.stream_names_request
 */
export type StreamNamesRequest = StreamListRequest

/** Answer to `STREAM.NAMES`. */
export type StreamNamesResponse = Answer<'stream_names'> & Page & {streams: string[] | null}

/**
 * For `STREAM.PURGE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_purge_request
 */
export type StreamPurgeRequest = {
  /** Only messages on this subject */
  filter?: string
  /** Only messages before this sequence */
  seq?: Integer
  /** Keep this many of the newest messages */
  keep?: Integer
}

/** Answer to `STREAM.PURGE`. */
export type StreamPurgeResponse = Answer<'stream_purge'> & Success & {purged: Integer}

/**
 * For `STREAM.MSG.GET.{stream}` and `DIRECT.GET.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_msg_get_request
 */
export type StreamMessageGetRequest = {
  seq?: Integer
  last_by_subj?: string
  next_by_subj?: string
  start_time?: Time
  /** Leave out the headers */
  no_hdr?: boolean
  /** Several messages, from `DIRECT.GET` alone */
  batch?: Integer
  max_bytes?: Integer
  /** The last message of each of these subjects, from `DIRECT.GET` alone */
  multi_last?: string[]
  up_to_seq?: Integer
  up_to_time?: Time
}

/** Answer to `STREAM.MSG.GET`. */
export type StreamMessageGetResponse = Answer<'stream_msg_get'> & {
  message: {
    subject: string
    seq: Integer
    /** Headers as they are on the wire, in base64 */
    hdrs?: string
    /** The body in base64 */
    data?: string
    time: Time
  }
}

/**
 * For `STREAM.MSG.DELETE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_msg_delete_request
 */
export type StreamMessageDeleteRequest = {
  seq: Integer
  /** Do not overwrite the message with random data */
  no_erase?: boolean
}

/** Answer to `STREAM.MSG.DELETE`. */
export type StreamMessageDeleteResponse = Answer<'stream_msg_delete'> & Success

/**
 * For `STREAM.SNAPSHOT.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_snapshot_request
 */
export type StreamSnapshotRequest = {
  /** Where the server sends the backup to */
  deliver_subject: string
  no_consumers?: boolean
  /** In bytes */
  chunk_size?: Integer
  /** Bytes that may be under way */
  window_size?: Integer
  /** Check all messages first */
  jsck?: boolean
}

/** Answer to `STREAM.SNAPSHOT`. */
export type StreamSnapshotResponse = Answer<'stream_snapshot'> & {
  config: StreamConfig
  state: StreamState
}

/**
 * For `STREAM.RESTORE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_restore_request
 */
export type StreamRestoreRequest = {config: StreamConfig; state: StreamState}

/** Answer to `STREAM.RESTORE`. */
export type StreamRestoreResponse = Answer<'stream_restore'> & {
  /** Where the server takes the backup */
  deliver_subject: string
}

/**
 * For `STREAM.LEADER.STEPDOWN.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_leader_stepdown_request
 */
export type StreamLeaderStepDownRequest = {placement?: Placement}

/** Answer to `STREAM.LEADER.STEPDOWN`. */
export type StreamLeaderStepDownResponse = Answer<'stream_leader_stepdown'> & Success

/**
 * For `STREAM.PEER.REMOVE.{stream}`.
 * @title io.nats.jetstream.api.v1.stream_remove_peer_request
 */
export type StreamRemovePeerRequest = {
  /** Name of the server */
  peer: string
}

/** Answer to `STREAM.PEER.REMOVE`. */
export type StreamRemovePeerResponse = Answer<'stream_remove_peer'> & Success
