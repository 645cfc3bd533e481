import type {Integer} from '#core/base/integers.ts'

/*
 * The claims of NATS JWTs, version 2 (https://docs.nats.io/running-a-nats-service/nats_admin/security/jwt). Fields
 * without a type here are kept when a JWT is changed. jwt.ts converts older versions.
 */

/** Seconds since 1970. */
export type Seconds = Integer

export type Claims<T = unknown> = {
  // The ID of the JWT. `iat` is its time of issue; it is valid from `nbf` until `exp`.
  jti?: string
  iat?: Seconds
  exp?: Seconds
  nbf?: Seconds
  /** The intended recipient. */
  aud?: string
  /** Public key of the signer. */
  iss: string
  /** Public key of the operator, account or user. */
  sub: string
  name?: string
  // `issuer_account` is the account whose signing key is in `iss`. `public_key` is a post-quantum
  // identity key. It differs from `sub` if nsc has given an account a new one.
  nats: T & {
    type: Type
    version?: number
    tags?: string[]
    issuer_account?: string
    public_key?: string
  }
}

/** The identity key. An account can get a new one, but keeps its `sub`. */
export const getIdentityKey = ({sub, nats}: Claims): string => nats.public_key ?? sub

export type Type =
  | 'operator'
  | 'account'
  | 'user'
  | 'activation'
  | 'authorization_request'
  | 'authorization_response'

export type OperatorClaims = {
  signing_keys?: string[]
  account_server_url?: string
  operator_service_urls?: string[]
  system_account?: string
  /** Only signing keys may sign accounts, not the identity key. */
  strict_signing_key_usage?: boolean
}

export type AccountClaims = {
  description?: string
  info_url?: string
  imports?: Import[]
  exports?: Export[]
  limits?: AccountLimits
  signing_keys?: (string | Role)[]
  /** Only signing keys may sign users and activation tokens. Servers before 2.15.4 ignore it. */
  strict_signing_key_usage?: boolean
  revocations?: Revocations
  mappings?: Mappings
  cluster_traffic?: string
  /** For users without permissions of their own. */
  default_permissions?: Permissions
  authorization?: Callout
}

/** An auth callout decides about all users of the account except `auth_users`. */
export type Callout = {
  auth_users?: string[]
  /** The other accounts in which it may place clients, or `*`. */
  allowed_accounts?: string[]
  /** The curve key for which requests are encrypted. */
  xkey?: string
}

/** -1 means unlimited. JetStream is disabled if no storage limit is set. */
export type AccountLimits = JetStreamLimits & {
  [limit in 'subs' | 'data' | 'payload' | 'imports' | 'exports' | 'conn' | 'leaf']?: Integer
} & {
  wildcards?: boolean
  disallow_bearer?: boolean
  tiered_limits?: {[tier: string]: JetStreamLimits}
}

export type JetStreamLimits = {
  mem_storage?: Integer
  disk_storage?: Integer
  streams?: Integer
  consumer?: Integer
  max_ack_pending?: Integer
  mem_max_stream_bytes?: Integer
  disk_max_stream_bytes?: Integer
  max_bytes_required?: boolean
}

/**
 * The time until which issued JWTs are revoked, by public key of the user, or `*` for all users.
 */
export type Revocations = {[key: string]: Seconds}

export type Mapping = {subject: string; weight?: number; cluster?: string}
export type Mappings = {[source: string]: Mapping[]}

export type ClaimsKind = 'stream' | 'service'

export type Export = {
  name?: string
  subject: string
  type: ClaimsKind
  /** Whether importers need an activation token. */
  token_req?: boolean
  revocations?: Revocations
  response_type?: string
  /** Which token of the subject, counted from 1, must be the importer's public key. */
  account_token_position?: number
  advertise?: boolean
  description?: string
  info_url?: string
}

export type Import = {
  name?: string
  /** The subject in the exporting account, whose public key is `account`. */
  subject: string
  account: string
  /** The activation token. */
  token?: string
  /** The subject in the importing account, if different. */
  local_subject?: string
  type: ClaimsKind
  /** Whether the service gets connection details, for latency measurements. */
  share?: boolean
  allow_trace?: boolean
}

/** A signing key that determines the permissions and limits of its users. */
export type Role = {
  kind: 'user_scope'
  key: string
  role: string
  description?: string
  template: UserLimits
}

export type Permissions = {
  pub?: Rules
  sub?: Rules
  /** Allows replies to received requests. `ttl` is in nanoseconds. */
  resp?: {max: number; ttl: Integer}
}

export type UserLimits = Permissions & {
  subs?: Integer
  data?: Integer
  payload?: Integer
  bearer_token?: boolean
  allowed_connection_types?: string[]
  /** Networks (CIDR) that the user may connect from. */
  src?: string[]
  /** Times of day, in the time zone `times_location`. */
  times?: {start: string; end: string}[]
  times_location?: string
}

export type Rules = {allow?: string[]; deny?: string[]}

export type ActivationClaims = {subject: string; kind: ClaimsKind}

/** A server asks an auth callout service whether a client may connect. */
export type AuthorizationRequestClaims = {user_nkey?: string}

/** The answer of an auth callout service: the JWT of the user, or an error. */
export type AuthorizationResponseClaims = {jwt?: string; error?: string}
