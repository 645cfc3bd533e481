import type {Integer} from '#core/base/integers.ts'
import type {PeerInfo} from '#core/jetstream/api/cluster.ts'
import type {StreamState} from '#core/jetstream/api/streams.ts'

// Events of servers, JetStream and services in their wire format. The name of each type is the end
// of its `type`.

/** RFC 3339 */
export type Time = string

export type Nanoseconds = Integer

export type EventType<Type extends string> = {
  type: Type
  /** Unique for each event */
  id: string
  timestamp: Time
}

/** Messages and bytes in one direction */
type Traffic = {msgs: Integer; bytes: Integer}

/** A server */
export type Server = {
  name: string
  host: string
  id: string
  /** Absent for a server outside a cluster */
  cluster?: string
  /** The JetStream domain */
  domain?: string
  ver: string
  tags?: string[] | null
  metadata?: {[key: string]: string} | null
  /** Whether JetStream is enabled */
  jetstream?: boolean
  flags?: Integer
  /** Sequence of the event on its server */
  seq: Integer
  time: Time
}

/** A client of a server, without fields that the receiving account may not see */
export type Client = {
  start?: Time
  host?: string
  /** Number of the connection on its server */
  id?: Integer
  /** The account */
  acc?: string
  /** Account of the service that the client uses from another account */
  svc?: string
  user?: string
  name?: string
  lang?: string
  /** Version of the client library */
  ver?: string
  rtt?: Nanoseconds
  server?: string
  cluster?: string
  /** Other clusters that its server reaches through gateways */
  alts?: string[]
  stop?: Time
  jwt?: string
  /** Public key of the account that signed the JWT */
  issuer_key?: string
  /** Name of the account, where `acc` is a key */
  name_tag?: string
  tags?: string[]
  /** `Client` or `Leafnode` */
  kind?: string
  /** `nats`, `mqtt` or `websocket` */
  client_type?: string
  client_id?: string
  /** Public key that it logged in with */
  nkey?: string
}

type ServerAdvisory<Name extends string> = EventType<`io.nats.server.advisory.v1.${Name}`> & {
  server: Server
}

/** A client or a leaf node has connected. */
export type ClientConnect = ServerAdvisory<'client_connect'> & {client: Client}

/** A client or a leaf node has disconnected, or was rejected. */
export type ClientDisconnect = ServerAdvisory<'client_disconnect'> & {
  client: Client
  /** By the client */
  sent: Traffic
  received: Traffic
  reason: string
}

/** Usage of a server by an account, sent periodically and when connections change. */
export type AccountConnections = ServerAdvisory<'account_connections'> & {
  /** The account */
  acc: string
  /** Its name, where `acc` is a key */
  name?: string
  /** Connected clients */
  conns: Integer
  /** Connected leaf nodes */
  leafnodes: Integer
  /** Both */
  total_conns: Integer
  num_subscriptions?: Integer
  sent: Traffic
  received: Traffic
  slow_consumers: Integer
}

type Certificate = {subject?: string; issuer?: string; fingerprint?: string; raw?: string}

/** A certificate was rejected after an OCSP check. */
export type OcspPeerReject = ServerAdvisory<'ocsp_peer_reject'> & {
  /** Of the connection: `Client`, `Leafnode` … */
  kind: string
  peer: Certificate
  reason: string
}

/** A certificate in a chain is revoked, or its status is unknown. */
export type OcspPeerLinkInvalid = ServerAdvisory<'ocsp_peer_link_invalid'> & {
  link: Certificate
  peer: Certificate
  reason: string
}

/** The latency of a request to a service, measured by the account that exports it. */
export type ServiceLatency = EventType<'io.nats.server.metric.v1.service_latency'> & {
  /** 200, or an error: 400, 408, 503 or 504 */
  status: number
  description?: string
  requestor?: Client
  responder?: Client
  /** Headers that triggered the measurement */
  header?: {[name: string]: string[]}
  start: Time
  /** Time in the service */
  service: Nanoseconds
  /** Time in NATS */
  system: Nanoseconds
  total: Nanoseconds
}

/** An instance of a service (ADR-32). */
type Instance<Name extends string> = {
  type: `io.nats.micro.v1.${Name}`
  name: string
  /** Unique for each instance */
  id: string
  version: string
  metadata: {[key: string]: string} | null
}
type Endpoint = {name: string; subject: string; queue_group?: string}

/** The response of an instance to a ping. */
export type PingResponse = Instance<'ping_response'>

/** The endpoints of an instance. */
export type InfoResponse = Instance<'info_response'> & {
  description: string
  endpoints: (Endpoint & {metadata?: {[key: string]: string} | null})[] | null
}

type EndpointStats = Endpoint & {
  num_requests: Integer
  num_errors: Integer
  last_error?: string
  processing_time: Nanoseconds
  average_processing_time: Nanoseconds
  /** Additional data of the service */
  data?: unknown
}

/** Statistics of an instance since its start. */
export type StatsResponse = Instance<'stats_response'> & {
  started: Time
  endpoints: EndpointStats[] | null
}

type Advisory<Name extends string> = EventType<`io.nats.jetstream.advisory.v1.${Name}`> & {
  domain?: string
}
type OfStream<Name extends string> = Advisory<Name> & {
  stream: string
  /** Only in the system account */
  account?: string
}
type OfConsumer<Name extends string> = OfStream<Name> & {consumer: string}
type Delivery = {consumer_seq: Integer; stream_seq: Integer; deliveries: Integer}
type Replicas = {replicas: PeerInfo[] | null}

/** A request to the JetStream API. */
export type ApiAudit = Advisory<'api_audit'> & {
  /** Name of the server that answered */
  server: string
  client?: Client
  subject: string
  request?: string
  response: string
}

/** A server dropped JetStream API requests because too many were waiting. */
export type ApiLimitReached = Advisory<'api_limit_reached'> & {server: string; dropped: Integer}

/** A stream was created, changed or deleted. */
export type StreamAction = OfStream<'stream_action'> & {
  action: 'create' | 'modify' | 'delete'
  template?: string
}

/** A consumer was created or deleted. */
export type ConsumerAction = OfConsumer<'consumer_action'> & {action: 'create' | 'delete'}

/** A consumer was paused or resumed. */
export type ConsumerPause = OfConsumer<'consumer_pause'> & {paused: boolean; pause_until?: Time}

/** A priority group was pinned to a client, which receives all its messages. */
export type ConsumerGroupPinned = OfConsumer<'consumer_group_pinned'> & {
  group: string
  pinned_id: string
}

/** A priority group is no longer pinned to a client. */
export type ConsumerGroupUnpinned = OfConsumer<'consumer_group_unpinned'> & {
  group: string
  /** `admin` after a request, `timeout` if the client was inactive */
  reason: string
}

/** A message reached the maximum number of deliveries without being acknowledged. */
export type MaxDeliver = OfConsumer<'max_deliver'> & {stream_seq: Integer; deliveries: Integer}

/** A client rejected a message, which is redelivered. */
export type Nak = OfConsumer<'nak'> & Delivery

/** A client terminated a message, which is not redelivered. */
export type Terminated = OfConsumer<'terminated'> & Delivery & {reason?: string}

/** A sampled acknowledgement of a message. */
export type ConsumerAck = EventType<'io.nats.jetstream.metric.v1.consumer_ack'> &
  Delivery & {
    stream: string
    consumer: string
    /** From delivery to acknowledgement */
    ack_time: Nanoseconds
    domain?: string
  }

/** A backup of a stream has started. */
export type SnapshotCreate = OfStream<'snapshot_create'> & {state: StreamState; client?: Client}

/** A backup of a stream has ended. */
export type SnapshotComplete = OfStream<'snapshot_complete'> & {
  start: Time
  end: Time
  client?: Client
}

/** A stream is being restored. */
export type RestoreCreate = OfStream<'restore_create'> & {client?: Client}

/** A stream was restored. */
export type RestoreComplete = OfStream<'restore_complete'> & {
  start: Time
  end: Time
  bytes: Integer
  client?: Client
}

/** A batch of messages was abandoned; none of them is stored. */
export type StreamBatchAbandoned = OfStream<'stream_batch_abandoned'> & {
  /** ID of the batch */
  batch: string
  /** `timeout`, `large` or `incomplete` */
  reason: string
}

/** The cluster has a new leader of its meta group. */
export type DomainLeaderElected = Advisory<'domain_leader_elected'> &
  Replicas & {
    /** ID of the peer, as in the replicas */
    leader: string
    cluster: string
  }

/** A stream has a new leader. */
export type StreamLeaderElected = OfStream<'stream_leader_elected'> & Replicas & {leader: string}

/** A consumer has a new leader. */
export type ConsumerLeaderElected = OfConsumer<'consumer_leader_elected'> &
  Replicas & {leader: string}

/** Most replicas of a stream are offline: no messages can be stored. */
export type StreamQuorumLost = OfStream<'stream_quorum_lost'> & Replicas

/** Most replicas of a consumer are offline: no messages are delivered. */
export type ConsumerQuorumLost = OfConsumer<'consumer_quorum_lost'> & Replicas

/** A server disabled JetStream because its disk is full. */
export type ServerOutOfSpace = Advisory<'server_out_of_space'> & {
  server: string
  server_id: string
  stream?: string
  cluster: string
}

/** A server was removed from the meta group. */
export type ServerRemoved = Advisory<'server_removed'> & {
  server: string
  server_id: string
  cluster: string
}

/**
 * An administrator changed the quorum of a meta group that had lost too many servers to elect a
 * leader.
 */
export type MetaRescue = Advisory<'meta_rescue'> & {
  /** Name of the server that carried out the request */
  server: string
  server_id: string
  /** Servers needed to elect a leader, before the request */
  prev_quorum: Integer
  /** Servers needed now */
  new_quorum: Integer
  cluster: string
}
