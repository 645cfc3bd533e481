import type {Integer} from '#core/base/integers.ts'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import type {StreamInfo, StreamState} from '#core/jetstream/api/streams.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'

/*
 * The JSON of servers, by the names of their monitoring pages; `nats help --json` and docs/commands/ show it to users.
 * Durations are nanoseconds if they are numbers, times are in RFC 3339.
 */

/** The response of one server. */
export type ServerAnswer<Data> = {server: ServerInfo; data: Data}

// These are short for fields of one type: `Texts<'ip' | 'name'>` is `{ip: string; name: string}`.
type Numbers<Names extends string> = Record<Names, Integer>
type Texts<Names extends string> = Record<Names, string>
type Switches<Names extends string> = Record<Names, boolean>
type ByName<Value> = {[name: string]: Value}

type Sender = Texts<'server_id' | 'now'>
type Page = Sender & Numbers<'total' | 'offset' | 'limit'>
type Counters = Numbers<'in_msgs' | 'out_msgs' | 'in_bytes' | 'out_bytes'>
type Traffic = Record<'sent' | 'received', Numbers<'msgs' | 'bytes'>>

type Subscription = Texts<'subject' | 'sid'> &
  Numbers<'msgs' | 'cid'> &
  Partial<Texts<'account' | 'account_tag' | 'qgroup'> & Numbers<'max'>>
type Subscriptions = {
  subscriptions: Integer
  subscriptions_list?: string[]
  subscriptions_list_detail?: Subscription[]
}

export type Connection = Counters &
  Subscriptions &
  Numbers<'cid' | 'port' | 'pending_bytes'> &
  Texts<'ip' | 'start' | 'last_activity' | 'uptime' | 'idle'> &
  Partial<
    Texts<
      'kind' | 'type' | 'stop' | 'reason' | 'rtt' | 'name' | 'lang' | 'version' | 'mqtt_client'
    > &
      Texts<
        | 'tls_version'
        | 'tls_cipher_suite'
        | 'authorized_user'
        | 'account'
        | 'jwt'
        | 'issuer_key'
        | 'name_tag'
      > & {
        stalls: Integer
        tls_peer_certs: Partial<Texts<'subject' | 'spki_sha256' | 'cert_sha256'>>[]
        tls_first: boolean
        tags: string[]
        proxy: {key: string}
      }
  >

export type Connz = Page & {num_connections: number; connections: Connection[]}

type SublistStats = Numbers<
  'num_subscriptions' | 'num_cache' | 'num_inserts' | 'num_removes' | 'num_matches'
> &
  Numbers<'cache_hit_rate' | 'max_fanout' | 'avg_fanout'>

export type Subsz = Page & SublistStats & {subscriptions_list?: Subscription[]}

type Export = Texts<'subject' | 'type'> & Partial<Texts<'description' | 'info_url'>>
type Latency = {sampling: number; results: string}
type ExportDetails = Partial<
  Numbers<'account_token_position' | 'response_threshold'> &
    Switches<'token_req' | 'advertise' | 'allow_trace'> & {
      response_type: string
      service_latency: Latency
      revocations: ByName<Integer>
      approved_accounts: string[]
      revoked_act: ByName<string>
    }
>
type Import = Export &
  Switches<'share' | 'tracking' | 'invalid'> & {account: string} & Partial<
    Texts<'local_subject' | 'to' | 'token'> & {
      allow_trace: boolean
      tracking_header: ByName<string[]>
      latency: Latency
    }
  >

export type Account = {account_name: string} & Switches<
  'expired' | 'complete' | 'jetstream_enabled'
> &
  Numbers<'leafnode_connections' | 'client_connections' | 'subscriptions'> &
  Partial<
    Texts<'update_time' | 'jwt' | 'issuer_key' | 'name_tag'> & {
      is_system: boolean
      mappings: ByName<{subject: string; weight: number; cluster?: string}[]>
      exports: (Export & ExportDetails)[]
      imports: Import[]
      tags: string[]
      revoked_user: ByName<string>
      sublist_stats: SublistStats
      responses: ByName<Export>
    }
  >

export type Accountz = Sender & {
  system_account?: string
  accounts?: string[]
  account_detail?: Account
}

// An account in the report of a gateway: how its interest in subjects is tracked.
type Interest = Texts<'name' | 'interest_mode'> &
  Partial<Numbers<'no_interest_count' | 'interest_only_threshold' | 'num_subs' | 'num_queue_subs'>>
type Gateway = {configured: boolean; connection?: Connection; accounts?: Interest[]}

export type Gatewayz = Sender &
  Partial<Texts<'name' | 'host'> & {port: number}> & {
    outbound_gateways: ByName<Gateway>
    inbound_gateways: ByName<Gateway[]>
  }

export type Healthz = {
  status: string
  status_code?: number
  error?: string
  errors?: ({type: string} & Partial<Texts<'account' | 'stream' | 'consumer' | 'error'>>)[]
}

export type Ipqueuesz = ByName<{pending: Integer; in_progress?: Integer}>

type Usage = Numbers<
  'memory' | 'storage' | 'reserved_memory' | 'reserved_storage' | 'accounts' | 'ha_assets'
> & {
  api: Numbers<'total' | 'errors'> & Partial<Numbers<'level' | 'inflight'>>
}
type JetStreamConfig = Numbers<'max_memory' | 'max_storage'> &
  Partial<
    Texts<'store_dir' | 'domain' | 'unique_tag'> &
      Switches<'sync_always' | 'compress_ok' | 'strict'> & {sync_interval: Integer}
  >
type JetStreamLimits = Partial<
  Numbers<
    | 'max_request_batch'
    | 'max_ack_pending'
    | 'max_ha_assets'
    | 'max_duplicate_window'
    | 'default_max_consumers'
  > &
    Numbers<
      | 'max_batch_inflight_per_stream'
      | 'max_batch_inflight_total'
      | 'max_batch_size'
      | 'max_batch_timeout'
    >
>
type MetaPeer = Texts<'name' | 'peer'> & {
  current: boolean
  offline?: boolean
  active: Integer
  lag?: Integer
}
type MetaGroup = Numbers<'cluster_size' | 'pending'> &
  Partial<
    Texts<'name' | 'leader' | 'peer'> &
      Numbers<'quorum_needed' | 'pending_requests' | 'pending_infos'> & {
        replicas: MetaPeer[]
        snapshot: Numbers<'pending_entries' | 'pending_size'> & {
          last_time?: string
          last_duration?: Integer
        }
      }
  >

type StreamDetail = Partial<StreamInfo> & {
  name: string
  consumer_detail?: ConsumerInfo[]
  direct_consumer_detail?: ConsumerInfo[]
  stream_raft_group?: string
  consumer_raft_groups?: {name: string; raft_group?: string}[]
}

export type Jsz = Usage &
  Sender &
  Numbers<'streams' | 'consumers' | 'messages' | 'bytes' | 'total'> & {
    streams_leader?: number
    consumers_leader?: number
    disabled?: boolean
    config?: JetStreamConfig
    limits?: JetStreamLimits
    meta_cluster?: MetaGroup
    account_details?: (Usage & Texts<'name' | 'id'> & {stream_detail?: StreamDetail[]})[]
  }

type Leaf = Counters &
  Texts<'name' | 'account' | 'ip'> &
  Numbers<'port' | 'subscriptions'> & {is_spoke: boolean} & Partial<
    Texts<'rtt' | 'compression'> & {
      id: Integer
      is_isolated: boolean
      subscriptions_list: string[]
      proxy: {key: string}
    }
  >

export type Leafz = Sender & {leafnodes: number; leafs: Leaf[]}

type RaftPeer = {name: string; known: boolean; last_replicated_index?: Integer; last_seen?: string}
type RaftGroup = Texts<'id' | 'state' | 'traffic_account'> &
  Numbers<'size' | 'quorum_needed' | 'committed' | 'applied' | 'term' | 'pterm' | 'pindex'> &
  Numbers<'ipq_proposal_len' | 'ipq_entry_len' | 'ipq_resp_len' | 'ipq_apply_len'> &
  Switches<'ever_had_leader' | 'system_account'> &
  Partial<
    Texts<'leader' | 'leader_since' | 'voted_for' | 'wal_error'> &
      Switches<'observer' | 'paused' | 'catching_up'>
  > & {wal: StreamState; peers: ByName<RaftPeer>}

/** Raft groups by account and name. */
export type Raftz = ByName<ByName<RaftGroup>>

type Permissions = Partial<Record<'import' | 'export', {allow?: string[]; deny?: string[]}>>

type Route = Counters &
  Subscriptions &
  Permissions &
  Numbers<'rid' | 'port' | 'pending_size'> &
  Texts<'remote_id' | 'remote_name' | 'ip' | 'start' | 'last_activity' | 'uptime' | 'idle'> &
  Switches<'did_solicit' | 'is_configured'> &
  Partial<Texts<'rtt' | 'account' | 'compression'>>

export type Routez = Sender &
  Permissions & {server_name: string; num_routes: number; routes: Route[]}

type ByKind = Numbers<'clients' | 'routes' | 'gateways' | 'leafs'>

export type Statsz = Traffic &
  Numbers<
    | 'mem'
    | 'cores'
    | 'cpu'
    | 'connections'
    | 'total_connections'
    | 'active_accounts'
    | 'subscriptions'
  > &
  Numbers<'slow_consumers'> & {start: string} & Partial<
    Numbers<
      'gomaxprocs' | 'gomemlimit' | 'stalled_clients' | 'stale_connections' | 'active_servers'
    > &
      Record<'sent_to_clients' | 'received_from_clients', Traffic['sent']> &
      Record<'slow_consumer_stats' | 'stale_connection_stats', ByKind> & {
        routes: (Traffic & {rid: Integer; name?: string; pending: number})[]
        gateways: (Traffic & {gwid: Integer; name: string; inbound_connections: number})[]
        jetstream: {
          config?: JetStreamConfig
          stats?: Usage
          meta?: MetaGroup
          limits?: JetStreamLimits
        }
      }
  >
