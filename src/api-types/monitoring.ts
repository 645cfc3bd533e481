import type {Integer} from '#core/base/integers.ts'
import type {Nanoseconds, Time} from '#topics/events/server-types.ts'

type Login = {
  auth_timeout?: number
  tls_timeout?: number
  tls_required?: boolean
  tls_verify?: boolean
}
type ByKind = {clients?: Integer; routes?: Integer; gateways?: Integer; leafs?: Integer}

/**
 * Settings and figures of a server: its monitoring page /varz, and the `data` of an answer to
 * `$SYS.REQ.SERVER.PING.VARZ`.
 * @title io.nats.server.monitor.v1.varz
 */
export type Varz = {
  server_id: string
  server_name: string
  version: string
  proto: Integer
  git_commit?: string
  /** Version of Go that it was built with */
  go: string
  host: string
  port: Integer
  ip?: string
  auth_required?: boolean
  tls_required?: boolean
  tls_verify?: boolean
  tls_ocsp_peer_verify?: boolean
  /** URLs that the server announces to clients */
  connect_urls?: string[]
  ws_connect_urls?: string[]
  max_connections: Integer
  max_subscriptions?: Integer
  ping_interval: Nanoseconds
  ping_max: Integer
  http_host: string
  http_port: Integer
  http_base_path: string
  https_port: Integer
  /** In seconds */
  auth_timeout: number
  max_control_line: Integer
  /** Longest CONNECT line, in bytes; since server 2.15.4 */
  max_connect_line?: Integer
  /** Algorithms of the keys that the server accepts; since server 2.15.4 */
  key_algorithms?: string[]
  /** Largest message, in bytes */
  max_payload: Integer
  /** Bytes that may wait for a client before it is a slow consumer */
  max_pending: Integer
  cluster?: Login & {
    name?: string
    addr?: string
    cluster_port?: Integer
    urls?: string[]
    pool_size?: Integer
  }
  gateway?: Login & {
    name?: string
    host?: string
    port?: Integer
    advertise?: string
    connect_retries?: Integer
    gateways?: {name?: string; tls_timeout?: number; urls?: string[]}[]
    reject_unknown?: boolean
  }
  leaf?: Login & {
    host?: string
    port?: Integer
    remotes?: {
      local_account?: string
      tls_timeout?: number
      urls?: string[]
      deny?: {exports?: string[]; imports?: string[]} | null
    }[]
    tls_ocsp_peer_verify?: boolean
  }
  mqtt?: Login & {
    host?: string
    port?: Integer
    no_auth_user?: string
    tls_map?: boolean
    tls_pinned_certs?: string[]
    js_domain?: string
    ack_wait?: Nanoseconds
    max_ack_pending?: Integer
    tls_ocsp_peer_verify?: boolean
  }
  websocket?: Login & {
    host?: string
    port?: Integer
    advertise?: string
    no_auth_user?: string
    jwt_cookie?: string
    handshake_timeout?: Nanoseconds
    no_tls?: boolean
    tls_map?: boolean
    tls_pinned_certs?: string[]
    same_origin?: boolean
    allowed_origins?: string[]
    compression?: boolean
    tls_ocsp_peer_verify?: boolean
  }
  jetstream?: {
    config?: {
      max_memory: Integer
      max_storage: Integer
      store_dir?: string
      sync_interval?: Nanoseconds
      sync_always?: boolean
      domain?: string
      compress_ok?: boolean
      unique_tag?: string
      strict?: boolean
    } | null
    stats?: {
      memory: Integer
      storage: Integer
      reserved_memory: Integer
      reserved_storage: Integer
      accounts: Integer
      ha_assets: Integer
      api: {level?: Integer; total: Integer; errors: Integer; inflight?: Integer}
    } | null
    meta?: {
      name?: string
      leader?: string
      peer?: string
      replicas?: {
        name: string
        current: boolean
        offline?: boolean
        active: Nanoseconds
        lag?: Integer
        peer: string
      }[]
      cluster_size: Integer
      quorum_needed?: Integer
      pending?: Integer
      pending_requests?: Integer
      pending_infos?: Integer
      snapshot?: {
        pending_entries?: Integer
        pending_size?: Integer
        last_time?: Time
        last_duration?: Nanoseconds
      } | null
    } | null
    limits?: {[name: string]: unknown} | null
  }
  /** In seconds */
  tls_timeout: number
  write_deadline: Nanoseconds
  start: Time
  now: Time
  /** As in 3d4h5m6s */
  uptime: string
  /** Bytes of memory */
  mem: Integer
  cores: Integer
  gomaxprocs: Integer
  /** In percent of one core */
  cpu: number
  connections: Integer
  total_connections: Integer
  routes: Integer
  remotes: Integer
  leafnodes: Integer
  in_msgs: Integer
  in_bytes: Integer
  in_client_msgs?: Integer
  in_client_bytes?: Integer
  out_msgs: Integer
  out_bytes: Integer
  out_client_msgs?: Integer
  out_client_bytes?: Integer
  slow_consumers: Integer
  slow_consumer_stats?: ByKind | null
  stalled_clients?: Integer
  stale_connections?: Integer
  stale_connection_stats?: ByKind | null
  subscriptions: Integer
  /** Requests for each monitoring page */
  http_req_stats?: {[page: string]: Integer} | null
  config_load_time: Time
  config_digest?: string
  tags?: string[] | null
  metadata?: {[key: string]: string} | null
  system_account?: string
  pinned_account_fails?: Integer
  feature_flags?: {[name: string]: boolean} | null
  disk_io_wait_stats?: {
    waiters: Integer
    waits: Integer
    wait_time: Nanoseconds
    max_wait_time: Nanoseconds
  } | null
}
