import type {NatsConnection} from '@nats-io/nats-core'
import {type Integer, maxInteger} from '#core/base/integers.ts'
import {toId} from '#core/base/key-ids.ts'
import {isSystemUser} from '#core/connection/login/system-user.ts'
import {
  type Permissions,
  type SubjectPermissions,
  userInfo,
} from '#core/connection/login/user-info.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {type AccountInfo, listTiers, type Usage} from '#core/jetstream/api/requirements.ts'
import {isNearLimit} from '#core/jetstream/health/stream.ts'
import {covers} from '#core/message/subject.ts'
import {bytes, duration, formatNumber, goDuration} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import {getPeerAddress, getSecurity} from '#core/wire/internals.ts'

export function accountSections(info: AccountInfo, maxPayload: number): Section[] {
  const {domain, tiers, storage = 0, memory = 0, streams = 0, consumers = 0} = info
  const usageByTier: [string, Usage][] = tiers ? listTiers(info) : [['Default', info]]
  return [
    {title: `JetStream Account Information${domain ? ` for domain ${domain}` : ''}`, rows: []},
    {
      title: 'Account Usage',
      rows: [
        ['Domain', domain || undefined],
        ['Storage', bytes(storage)],
        ['Memory', bytes(memory)],
        ['Streams', formatNumber(streams)],
        ['Consumers', formatNumber(consumers)],
      ],
    },
    {title: 'Account Limits', rows: [['Max Message Payload', bytes(maxPayload)]]},
    ...usageByTier.flatMap(([name, usage]) => tierSections(name, usage)),
  ]
}

const formatLimit = (value: Integer | undefined, show: (value: Integer) => string) =>
  value !== undefined && value > 0 ? show(value) : 'Unlimited'

/** A limit of 0 allows no memory or storage. For the other limits, it means unlimited. */
const formatSpace = (used: Integer = 0, limit: Integer = -1) =>
  `${bytes(used)} of ${limit < 0 ? 'Unlimited' : bytes(limit)}`

function tierSections(name: string, usage: Usage): Section[] {
  const {reserved_memory = 0, reserved_storage = 0} = usage
  const limits = usage.limits ?? {}
  const reserved = (value: Integer) => (value > 0 ? ` (${bytes(value)} reserved)` : '')
  const requirements: Row[] = [
    ['Stream Requires Max Bytes Set', limits.max_bytes_required === true],
    ['Consumer Maximum Ack Pending', formatLimit(limits.max_ack_pending, formatNumber)],
  ]

  const resources: Row[] = [
    ['Memory', `${formatSpace(usage.memory, limits.max_memory)}${reserved(reserved_memory)}`],
    ['Memory Per Stream', formatLimit(limits.memory_max_stream_bytes, bytes)],
    ['Storage', `${formatSpace(usage.storage, limits.max_storage)}${reserved(reserved_storage)}`],
    ['Storage Per Stream', formatLimit(limits.storage_max_stream_bytes, bytes)],
    [
      'Streams',
      `${formatNumber(usage.streams ?? 0)} of ${formatLimit(limits.max_streams, formatNumber)}`,
    ],
    [
      'Consumers',
      formatLimit(limits.max_consumers, (value) => `Maximum ${formatNumber(value)} per stream`),
    ],
  ]

  return [
    {title: `Tier: ${name}`, indent: 2, rows: []},
    {title: 'Configuration Requirements', indent: 6, rows: requirements},
    {title: 'Stream Resource Usage Limits', indent: 6, rows: resources},
  ]
}

/** Limits that are almost reached. `freeBytes` is what can still be stored in memory or on disk. */
export function listNearLimits(info: AccountInfo) {
  const usageByTier: [string, Usage][] = info.tiers ? listTiers(info) : [['', info]]
  return usageByTier.flatMap(([name, usage]) => {
    const limits = usage.limits ?? {}
    const resources = [
      [
        'storage',
        maxInteger(usage.storage ?? 0, usage.reserved_storage ?? 0),
        limits.max_storage,
        bytes,
      ],
      [
        'memory',
        maxInteger(usage.memory ?? 0, usage.reserved_memory ?? 0),
        limits.max_memory,
        bytes,
      ],
      ['streams', usage.streams ?? 0, limits.max_streams, formatNumber],
    ] as const

    return resources.flatMap(([what, used, limit, show]) => {
      if (!limit || !isNearLimit(used, limit)) return []
      const where = name ? ` in tier ${name}` : ''
      const text = `${what}${where}: ${show(used)} of ${show(limit)} are used or reserved`
      const freeBytes = what === 'streams' ? Infinity : Number(limit) - Number(usage[what] ?? 0)
      return [{what, text, freeBytes}]
    })
  })
}

type Identity = Awaited<ReturnType<typeof identify>>

/** Requests the user of the connection. Servers before 2.10 do not report user and account. */
export async function identify(nc: NatsConnection, hasMinimalRequests: boolean) {
  const {user, user_name, account, account_name: name, expires, permissions} = await userInfo(nc)
  const statszSubject = `$SYS.REQ.SERVER.${getServerInfo(nc).server_id}.STATSZ`
  // This request tests for the system account. If the server reports no account, the permissions
  // are not known either, and the request is tried unless --minimal-requests is set.
  const mayAsk = account
    ? mayPublish(permissions?.publish ?? {}, statszSubject)
    : !hasMinimalRequests
  const isSystem = mayAsk ? await isSystemUser(Promise.resolve(nc), 1000, statszSubject) : undefined

  const started = performance.now()
  await nc.flush()
  const rtt = Math.round((performance.now() - started) * 1e6)
  const info = getServerInfo(nc)
  const security = getSecurity(nc)

  return {
    /** For a post-quantum nkey, its ID. */
    user: toId(user ?? ''),
    /** The name of a user who logs in with credentials, if the server reports it. */
    user_name: user_name || undefined,
    account: account ? `${name ?? account} (${account})` : '',
    /** A guess from the name of the account, unless `system_account_measured` is true. */
    system_account: isSystem ?? (account === '$SYS' || name === '$SYS' || name === 'SYS'),
    system_account_measured: isSystem !== undefined,
    /** `unknown` if the server does not report the user. */
    expires: account ? describeExpiry(expires) : 'unknown',
    client_id: info.client_id,
    client_ip: info.client_ip,
    /** In nanoseconds. */
    rtt,
    headers: info.headers === true,
    max_payload: info.max_payload,
    url: `${security ? 'tls' : 'nats'}://${nc.getServer()}`,
    address: getPeerAddress(nc),
    server_id: info.server_id,
    server_version: info.version,
    server_name: info.server_name,
    cluster: info.cluster,
    tls: security !== undefined,
    tls_connection: security,
    permissions: permissions ?? undefined,
  }
}

const describeExpiry = (nanoseconds = 0): string =>
  nanoseconds ? `in ${goDuration(Math.round(nanoseconds / 1e9) * 1000)}` : 'never'

function mayPublish({allow, deny}: SubjectPermissions, subject: string): boolean {
  const matches = (pattern: string) => covers(pattern, subject)
  return (!allow?.length || allow.some(matches)) && !deny?.some(matches)
}

export function identitySections(identity: Identity): Section[] {
  const {tls_connection: security, permissions} = identity
  const encryption: Row[] = security
    ? [
        ['TLS Version', `${security.version} using ${security.cipher}`],
        ['TLS Server', security.server],
        ['TLS Verified', `issuer ${security.issuer}`],
      ]
    : [['TLS Connection', 'no']]

  const rows: Row[] = [
    ['User', identity.user_name ? `${identity.user_name} (${identity.user})` : identity.user],
    ['Account', identity.account],
    ['System Account', identity.system_account_measured ? identity.system_account : 'not measured'],
    ['Expires', identity.expires],
    ['Client ID', identity.client_id],
    ['Client IP', identity.client_ip],
    ['RTT', duration(identity.rtt / 1e6)],
    ['Headers Supported', identity.headers],
    ['Maximum Payload', bytes(identity.max_payload)],
    ['Connected URL', identity.url],
    ['Connected Address', identity.address],
    ['Connected Server ID', identity.server_id],
    ['Connected Server Version', identity.server_version],
    ['Connected Server Name', identity.server_name],
    ['Connected Cluster', identity.cluster],
    ...encryption,
  ]
  return [{rows}, ...(permissions ? permissionSections(permissions) : [])]
}

function permissionSections({publish, subscribe, responses}: Permissions): Section[] {
  const subjects = (
    title: string,
    permissions: SubjectPermissions | null | undefined,
  ): Section => ({
    title,
    indent: 2,
    rows: [
      ['Allow', listed(permissions?.allow)],
      ['Deny', listed(permissions?.deny)],
    ],
  })

  const answers: Section = {
    title: 'Responses',
    indent: 2,
    rows: [
      ['Maximum Messages', responses?.max],
      ['Maximum Time', responses?.ttl ? goDuration(responses.ttl / 1e6) : undefined],
    ],
  }

  const sections = [subjects('Publish', publish), subjects('Subscribe', subscribe), answers]
  const given = sections.filter(({rows}) => rows.some((row) => row?.[1] !== undefined))
  return given.length > 0 ? [{title: 'Connection Permissions', rows: []}, ...given] : []
}

const listed = (subjects: string[] | null | undefined) =>
  subjects?.length ? subjects.toSorted() : undefined
