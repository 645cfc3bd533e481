import type {Interfaces} from '@oclif/core'
import {UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {
  durationFlag,
  Flags,
  type FlagValues,
  mayBeEmpty,
  numberFlag,
  numberLimit,
  sizeLimit,
  textFlag,
} from '#core/flags/flags.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import {tagFlag, withTags} from '../flags.ts'
import type {AccountClaims, AccountLimits, Claims, JetStreamLimits} from '../jwt/claims.ts'

const count = numberLimit(-1)
const size = sizeLimit(-1)

/** The field that each JetStream flag sets. */
const JETSTREAM_FIELDS = {
  'js-disk': 'disk_storage',
  'js-memory': 'mem_storage',
  'js-streams': 'streams',
  'js-consumers': 'consumer',
  'js-max-pending': 'max_ack_pending',
  'js-disk-stream': 'disk_max_stream_bytes',
  'js-memory-stream': 'mem_max_stream_bytes',
  'js-stream-size-required': 'max_bytes_required',
} as const satisfies {[flag: string]: keyof JetStreamLimits}

export const tierFlag = numberFlag('REPLICAS', 'a number of replicas from 1 to 5', (given) =>
  /^R?[1-5]$/i.test(given) ? Number(given.at(-1)) : undefined,
)

export const accountFlags = {
  bearer: Flags.boolean({
    allowNo: true,
    summary: 'Allow bearer users, who authenticate with only their JWT',
  }),
  connections: count({summary: 'Maximum connections'}),
  subscriptions: count({summary: 'Maximum subscriptions of each connection'}),
  payload: size({summary: 'Maximum message size'}),
  leafnodes: count({summary: 'Maximum leafnode connections'}),
  imports: count({summary: 'Maximum imports'}),
  exports: count({summary: 'Maximum exports'}),
  expiry: durationFlag({summary: 'Account lifetime; 0 never expires'}),
  description: textFlag('TEXT', 'Description of the account', mayBeEmpty),
  tags: tagFlag('Tag of the account'),
  jetstream: Flags.boolean({
    allowNo: true,
    summary: 'Enable JetStream, unlimited unless a limit is set',
  }),
  'js-tier': tierFlag({summary: 'Set the --js-… limits for streams with this many replicas'}),
  'js-disk': size({summary: 'Maximum file storage'}),
  'js-memory': size({summary: 'Maximum memory storage'}),
  'js-streams': count({summary: 'Maximum streams', minusOneMeans: 'no limit, as is 0'}),
  'js-consumers': count({
    summary: 'Maximum consumers of a stream',
    minusOneMeans: 'no limit, as is 0',
  }),
  'js-max-pending': count({
    summary: 'Maximum unacknowledged messages of a consumer',
    helpValue: 'MESSAGES',
  }),
  'js-disk-stream': size({summary: 'Maximum size that a file stream may declare with --max-bytes'}),
  'js-memory-stream': size({
    summary: 'Maximum size that a memory stream may declare with --max-bytes',
  }),
  'js-stream-size-required': Flags.boolean({
    allowNo: true,
    summary: 'Require a size limit for streams',
  }),
  'js-cluster-traffic': Flags.string({
    options: ['owner', 'system'],
    summary: 'Account that carries the traffic between replicas',
  }),
}

export const accountContradictions = [
  {
    'no-jetstream': [
      ...Object.keys(JETSTREAM_FIELDS),
      'js-tier',
    ] as (keyof typeof JETSTREAM_FIELDS)[],
  },
]

export const UNLIMITED: AccountLimits = {
  subs: -1,
  data: -1,
  payload: -1,
  imports: -1,
  exports: -1,
  wildcards: true,
  conn: -1,
  leaf: -1,
  disallow_bearer: true,
}
const JETSTREAM_UNLIMITED = {
  mem_storage: -1,
  disk_storage: -1,
  streams: -1,
  consumer: -1,
  max_ack_pending: -1,
}

/** Changes the settings whose flags are given. */
export function applyAccountFlags(
  claims: Claims<AccountClaims>,
  flags: FlagValues<typeof accountFlags>,
): void {
  const {connections: conn, subscriptions: subs, payload, leafnodes: leaf, imports, exports} = flags
  const {bearer, description, expiry, tags, 'js-cluster-traffic': traffic} = flags
  const {nats} = claims
  const limits = {...nats.limits, ...omitUndefined({subs, payload, imports, exports, conn, leaf})}
  if (bearer !== undefined) limits.disallow_bearer = !bearer
  applyJetStreamFlags(limits, flags)

  nats.limits = limits
  if (traffic !== undefined) nats.cluster_traffic = traffic
  if (description !== undefined) nats.description = description || undefined
  if (tags) Object.assign(nats, withTags(nats.tags, tags))

  if (expiry === 0) delete claims.exp
  else if (expiry !== undefined) claims.exp = Math.floor((Date.now() + expiry) / 1000)
}

/** A flag for a JetStream limit also turns JetStream on. */
function applyJetStreamFlags(limits: AccountLimits, flags: FlagValues<typeof accountFlags>): void {
  if (flags.jetstream === false) {
    for (const field of Object.values(JETSTREAM_FIELDS)) delete limits[field]
    delete limits.tiered_limits
    return
  }

  const values = flags as Interfaces.OutputFlags<never>
  const changes = omitUndefined(
    Object.fromEntries(
      Object.entries(JETSTREAM_FIELDS).map(([flag, field]) => [field, values[flag]]),
    ),
  )
  const hasChanges = Object.keys(changes).length > 0

  if (flags['js-tier'] !== undefined) {
    setTier(limits, `R${flags['js-tier']}`, changes)
  } else if (limits.tiered_limits) {
    if (!hasChanges) return
    throw new UsageError(
      'the account has tiered limits (for each number of replicas)',
      'name one with --js-tier, or remove all with --no-jetstream first',
    )
  } else if (flags.jetstream || hasChanges) {
    if (!hasJetStream(limits)) Object.assign(limits, initialJetStreamLimits(limits))
    Object.assign(limits, changes)
  }
}

/**
 * The limits with which JetStream is turned on. An account without storage can already have other
 * JetStream limits. Those are kept, and those that are 0 or missing become unlimited.
 */
function initialJetStreamLimits(limits: JetStreamLimits): JetStreamLimits {
  const set = Object.values(JETSTREAM_FIELDS)
    .filter((field) => limits[field])
    .map((field) => [field, limits[field]])
  return {...JETSTREAM_UNLIMITED, ...Object.fromEntries(set)}
}

/**
 * Changes a tier: the JetStream limits for streams with one number of replicas, such as `R3`.
 * Servers reject an account that has JetStream limits both with and without tiers.
 */
function setTier(limits: AccountLimits, tier: string, changes: JetStreamLimits): void {
  if (limits.mem_storage || limits.disk_storage) {
    throw new UsageError(
      '--js-tier: the account already has JetStream limits without tiers',
      'remove them first with --no-jetstream, and push only after the tiers are set',
    )
  }

  const before = limits.tiered_limits?.[tier] ?? initialJetStreamLimits(limits)
  for (const field of Object.values(JETSTREAM_FIELDS)) delete limits[field]
  limits.tiered_limits = {...limits.tiered_limits, [tier]: {...before, ...changes}}
}

export function removeTier({limits = {}}: AccountClaims, replicas: number): void {
  const {[`R${replicas}`]: removed, ...others} = limits.tiered_limits ?? {}
  if (!removed) throw new UsageError(`--rm-js-tier: the account has no limits for R${replicas}`)
  limits.tiered_limits = Object.keys(others).length > 0 ? others : undefined
}

const omitUndefined = (values: {[field: string]: unknown}) =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined))

/**
 * Refuses too many imports or exports, and exports with wildcards if the account may not have them,
 * as servers do. An account that already exceeds a limit can still be changed, but not exceed it
 * further.
 *
 * @param nats the account after the change; the second argument is the account before it
 */
export function checkImportExportLimits(
  nats: AccountClaims,
  {name, claims: before}: {name: string; claims: Claims<AccountClaims>},
): void {
  for (const kind of ['imports', 'exports'] as const) {
    const excess = ({limits = {}, [kind]: all = []}: AccountClaims) =>
      limits[kind] === -1 ? 0 : all.length - Number(limits[kind] ?? 0)
    if (excess(nats) > Math.max(excess(before.nats), 0)) {
      throw new UsageError(
        `account ${name} would have ${formatNumber(nats[kind]!.length)} ${kind}, but its limit is ${formatNumber(nats.limits?.[kind] ?? 0)}`,
        `remove some, or set a higher limit: ${shellLine`nats auth account edit ${name} --${kind} N`}`,
      )
    }
  }

  const {limits = {}, exports = []} = nats
  const oldSubjects = (before.nats.exports ?? []).map(({subject}) => subject)
  const newWildcard = exports.find(
    ({subject}) => /(^|\.)[*>](\.|$)/.test(subject) && !oldSubjects.includes(subject),
  )
  if (newWildcard && limits.exports !== -1 && !limits.wildcards) {
    throw new UsageError(
      `account ${name} may not export subjects with wildcards, such as ${quote(newWildcard.subject)}`,
    )
  }
}

export const hasJetStream = ({
  mem_storage,
  disk_storage,
  tiered_limits,
}: AccountLimits = {}): boolean =>
  Boolean(mem_storage || disk_storage || Object.keys(tiered_limits ?? {}).length)

/** The limits that a server also applies to existing streams and consumers when it starts. */
const CHECKED_AT_START = [
  'js-stream-size-required',
  'js-max-pending',
  'js-disk-stream',
  'js-memory-stream',
] as const

/** The limits that decide which size a stream may have. */
export const STREAM_SIZE_FIELDS = [
  'max_bytes_required',
  'disk_max_stream_bytes',
  'mem_max_stream_bytes',
] as const

/** The limits for streams with this many replicas; undefined if the account may have none. */
export function findTierLimits(
  limits: AccountLimits,
  replicas: number,
): JetStreamLimits | undefined {
  if (limits.mem_storage || limits.disk_storage) return limits
  return limits.tiered_limits?.[`R${replicas}`]
}

/** Whether one of the fields allows less in some tier. So does a tier that is removed. */
export function isTighter(
  before: AccountLimits,
  after: AccountLimits,
  fields: readonly (keyof JetStreamLimits)[],
): boolean {
  const toLimit = (value: unknown) => (Number(value) > 0 ? Number(value) : Infinity)
  return [1, 2, 3, 4, 5].some((replicas) => {
    const old = findTierLimits(before, replicas)
    const fresh = findTierLimits(after, replicas)
    return old && (!fresh || fields.some((field) => toLimit(fresh[field]) < toLimit(old[field])))
  })
}

/** The warning about what new limits do to existing streams and consumers, if anything. */
export function describeTighterLimits(before: AccountLimits = {}, after: AccountLimits = {}) {
  if (!hasJetStream(before)) return undefined
  if (!hasJetStream(after)) return 'a push without JetStream deletes all its memory streams'

  if (isTighter(before, after, [])) {
    return 'after the next restart of a server, existing streams without a tier are "not found"; edit them before you push'
  }

  const flags = CHECKED_AT_START.filter((flag) =>
    isTighter(before, after, [JETSTREAM_FIELDS[flag]]),
  )
  if (flags.length === 0) return undefined
  return `after the next restart of a server, existing streams and consumers that violate --${flags.join(' or --')} are "not found"; edit them before you push`
}

/** Servers read a missing limit as 0. */
export const shownLimit = (value: Integer = 0, show: (value: Integer) => string = formatNumber) =>
  value === -1 ? 'unlimited' : show(value)

export function limitSections({limits = {}, cluster_traffic}: AccountClaims): Section[] {
  const general: Section = {
    title: 'Limits',
    rows: [
      ['Bearer Tokens Allowed', !limits.disallow_bearer],
      ['Subscriptions', shownLimit(limits.subs)],
      ['Connections', shownLimit(limits.conn)],
      ['Maximum Payload', shownLimit(limits.payload, bytes)],
      ['Leafnodes', shownLimit(limits.leaf)],
      ['Imports', shownLimit(limits.imports)],
      ['Exports', shownLimit(limits.exports)],
    ],
  }
  if (!hasJetStream(limits)) return [general]

  const tiers = Object.entries(limits.tiered_limits ?? {}).map(([tier, own]) => ({
    title: `Account Limits for ${tier}`,
    own,
  }))
  const all = tiers.length > 0 ? tiers : [{title: 'Account Default Limits', own: limits}]

  return [
    general,
    {
      title: 'JetStream Settings',
      indent: 2,
      rows: [['Cluster Traffic', cluster_traffic || 'system']],
    },
    ...all.map(({title, own}) => ({title, indent: 4, rows: jetStreamRows(own)})),
  ]
}

function jetStreamRows(limits: JetStreamLimits): Row[] {
  const {max_ack_pending, disk_max_stream_bytes, mem_max_stream_bytes} = limits
  // For these limits, 0 means unlimited.
  const orUnlimited = (value?: Integer, show?: typeof bytes) => shownLimit(value || -1, show)
  return [
    ['Max Ack Pending', orUnlimited(max_ack_pending)],
    ['Maximum Streams', orUnlimited(limits.streams)],
    ['Max Consumers Per Stream', orUnlimited(limits.consumer)],
    ['Max Stream Size Required', limits.max_bytes_required ?? false],
    ['Max File Storage', shownLimit(limits.disk_storage, bytes)],
    [
      'Max File Storage Stream Size',
      disk_max_stream_bytes ? orUnlimited(disk_max_stream_bytes, bytes) : undefined,
    ],
    ['Max Memory Storage', shownLimit(limits.mem_storage, bytes)],
    [
      'Max Memory Storage Stream Size',
      mem_max_stream_bytes ? orUnlimited(mem_max_stream_bytes, bytes) : undefined,
    ],
  ]
}

/** The flags for permissions, which accounts, users and roles list under one heading. */
export const PERMISSION_GROUP = [
  'allow',
  'pub-allow',
  'pub-deny',
  'sub-allow',
  'sub-deny',
  'allow-pub-response',
  'max-responses',
  'response-ttl',
  'clear-permissions',
]

/** The headings in the help of `auth account add` and `edit`. */
export const accountGroups = {
  JetStream: [
    'jetstream',
    'js-tier',
    'rm-js-tier',
    'js-disk',
    'js-memory',
    'js-streams',
    'js-consumers',
    'js-max-pending',
    'js-disk-stream',
    'js-memory-stream',
    'js-stream-size-required',
    'js-cluster-traffic',
  ],
  Limits: [
    'bearer',
    'connections',
    'subscriptions',
    'payload',
    'leafnodes',
    'imports',
    'exports',
    'expiry',
  ],
  'Default permissions of users': PERMISSION_GROUP,
  'Revoking users': ['revoke', 'at', 'rm-revocation'],
  'Auth callout': ['callout-user', 'callout-account', 'callout-xkey', 'callout'],
}
