import type {Integer} from '#core/base/integers.ts'
import type {ConsumerConfig, ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import type {Placement} from '#core/jetstream/cluster/step-down.ts'
import type {PubAck} from '#core/jetstream/publish/outcome.ts'
import type {Nanoseconds, Time} from '#topics/events/server-types.ts'

/*
 * Requests and answers of the JetStream API. A request has no `type`, so that its title names its schema. An
 * answer has an `error` in place of the rest when the server refuses, which the schemas of all answers allow.
 */

export type Answer<Name extends string> = {type: `io.nats.jetstream.api.v1.${Name}_response`}

/** Why the server refuses a request. */
export type ApiFailure = {
  error: {
    /** As those of HTTP: 400, 404, 503 … */
    code: number
    /** Number of the error: see `nats errors lookup` */
    err_code?: number
    description?: string
  }
}

export type Success = {success?: boolean}

/** A part of a list; `total` is the length of all of it. */
export type Page = {total: Integer; offset: Integer; limit: Integer}

export type Pedantic = {
  /** Refuse settings that the server would correct */
  pedantic?: boolean
}

/**
 * For `META.LEADER.STEPDOWN`.
 * @title io.nats.jetstream.api.v1.meta_leader_stepdown_request
 */
export type MetaLeaderStepDownRequest = {placement?: Placement}

/** Answer to `META.LEADER.STEPDOWN`. */
export type MetaLeaderStepDownResponse = Answer<'meta_leader_stepdown'> & Success

/**
 * For `SERVER.REMOVE`.
 * @title io.nats.jetstream.api.v1.meta_server_remove_request
 */
export type MetaServerRemoveRequest = {
  /** Name of the server */
  peer?: string
  /** Its ID, where its name is not unique */
  peer_id?: string
}

/** Answer to `SERVER.REMOVE`. */
export type MetaServerRemoveResponse = Answer<'meta_server_remove'> & Success

/** Answer to `INFO`. */
export type AccountInfoResponse = Answer<'account_info'> & AccountInfo

/** Answer to `ACCOUNT.PURGE`. */
export type AccountPurgeResponse = Answer<'account_purge'> & {initiated?: boolean}

/**
 * The acknowledgement of a stored message.
 * @title io.nats.jetstream.api.v1.pub_ack_response
 */
export type PubAckResponse = PubAck & {
  /** The counter's value, of a stream of counters */
  val?: string
}

/**
 * A message of no type that is known here.
 * @title io.nats.unknown_message
 */
export type UnknownMessage = {[field: string]: unknown}

/** @title io.nats.jetstream.api.v1.consumer_configuration */
export type ConsumerConfiguration = ConsumerConfig

/**
 * For `CONSUMER.CREATE.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_create_request
 */
export type ConsumerCreateRequest = {
  stream_name: string
  config: ConsumerConfig
  /** Create it or change it, and refuse the other; without it either is done */
  action?: '' | 'create' | 'update'
} & Pedantic

/** Answer to `CONSUMER.CREATE`. */
export type ConsumerCreateResponse = Answer<'consumer_create'> & ConsumerInfo

/** Answer to `CONSUMER.DELETE`. */
export type ConsumerDeleteResponse = Answer<'consumer_delete'> & Success

/**
 * For `CONSUMER.INFO.{stream}.{consumer}`, which has an empty body.
 * @title io.nats.jetstream.api.v1.consumer_info_request
 */
export type ConsumerInfoRequest = object

/** Answer to `CONSUMER.INFO`. */
export type ConsumerInfoResponse = Answer<'consumer_info'> & ConsumerInfo

/**
 * For `CONSUMER.LIST.{stream}`.
 * @title io.nats.jetstream.api.v1.consumer_list_request
 */
export type ConsumerListRequest = {offset?: Integer}

/** Answer to `CONSUMER.LIST`. */
export type ConsumerListResponse = Answer<'consumer_list'> &
  Page & {
    consumers: ConsumerInfo[] | null
    /** Consumers whose leader did not answer */
    missing?: string[] | null
    /** Why consumers are offline */
    offline?: {[consumer: string]: string} | null
  }

/**
 * For `CONSUMER.NAMES.{stream}`.
 * @title io.nats.jetstream.api.v1.consumer_names_request
 */
export type ConsumerNamesRequest = ConsumerListRequest

/** Answer to `CONSUMER.NAMES`. */
export type ConsumerNamesResponse = Answer<'consumer_names'> & Page & {consumers: string[] | null}

/**
 * For `CONSUMER.MSG.NEXT.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_getnext_request
 */
export type ConsumerGetNextRequest = {
  /** Most messages */
  batch?: Integer
  max_bytes?: Integer
  /** How long the request waits for messages */
  expires?: Nanoseconds
  idle_heartbeat?: Nanoseconds
  /** Do not wait for messages */
  no_wait?: boolean
  /** The priority group */
  group?: string
  /** Deliver only when the consumer has this many pending messages */
  min_pending?: Integer
  min_ack_pending?: Integer
  /** ID of the pinned client */
  id?: string
  /** Place among the clients of the group; 0 comes first */
  priority?: Integer
}

/**
 * For `CONSUMER.PAUSE.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_pause_request
 */
export type ConsumerPauseRequest = {
  /** Go on at once without it */
  pause_until?: Time
}

/** Answer to `CONSUMER.PAUSE`. */
export type ConsumerPauseResponse = Answer<'consumer_pause'> & {
  paused: boolean
  pause_until?: Time
  pause_remaining?: Nanoseconds
}

/**
 * For `CONSUMER.RESET.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_reset_request
 */
export type ConsumerResetRequest = {
  /** Deliver from this sequence; without it from the last acknowledged one */
  seq?: Integer
}

/** Answer to `CONSUMER.RESET`. */
export type ConsumerResetResponse = Answer<'consumer_reset'> & ConsumerInfo & {reset_seq?: Integer}

/**
 * For `CONSUMER.UNPIN.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_unpin_request
 */
export type ConsumerUnpinRequest = {group: string}

/** Answer to `CONSUMER.UNPIN`. */
export type ConsumerUnpinResponse = Answer<'consumer_unpin'> & object

/**
 * For `CONSUMER.LEADER.STEPDOWN.{stream}.{consumer}`.
 * @title io.nats.jetstream.api.v1.consumer_leader_stepdown_request
 */
export type ConsumerLeaderStepDownRequest = {placement?: Placement}

/** Answer to `CONSUMER.LEADER.STEPDOWN`. */
export type ConsumerLeaderStepDownResponse = Answer<'consumer_leader_stepdown'> & Success
