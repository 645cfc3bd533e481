import {isIP} from 'node:net'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {
  countFlag,
  durationNsFlag,
  emptyMeansNotGiven,
  Flags,
  type FlagValues,
  numberLimit,
  repeatable,
  sizeLimit,
} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {nanoDuration} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import type {Permissions, Role, Rules, UserLimits} from '../jwt/claims.ts'
import {PERMISSION_GROUP, shownLimit} from './limits.ts'

/** The types of connections: their names on the command line, and those that servers use. */
const CONNECTIONS: Record<string, string> = {
  nats: 'STANDARD',
  ws: 'WEBSOCKET',
  leaf: 'LEAFNODE',
  wsleaf: 'LEAFNODE_WS',
  mqtt: 'MQTT',
  wsmqtt: 'MQTT_WS',
}

const several = {multiple: true, multipleNonGreedy: true} as const

export const permissionFlags = {
  'pub-allow': repeatable('SUBJECT', 'Subjects the user may publish to, separated by commas'),
  'pub-deny': repeatable('SUBJECT', 'Subjects the user may not publish to'),
  'sub-allow': repeatable(
    'SUBJECT',
    'Subjects the user may subscribe to, each optionally with a queue group',
  ),
  'sub-deny': repeatable('SUBJECT', 'Subjects the user may not subscribe to'),
  'allow-pub-response': Flags.boolean({
    allowNo: true,
    summary: 'Allow replies to received requests; other subjects then need --pub-allow',
  }),
  'max-responses': countFlag({summary: 'Allow this many replies to each request (default 1)'}),
  'response-ttl': durationNsFlag({summary: 'Allow replies for this long (default 2m)'}),
}

/** Splits a list of subjects at the commas outside of functions such as `{{tag(a,b)}}`. */
export const splitSubjects = (list: string): string[] =>
  list.split(/,(?![^{]*\}\})/).map((subject) => subject.trim())

/**
 * Splits the values of the subject flags at commas. `applyPermissionFlags` does not, because its
 * subjects may contain text from a client, who could add subjects with a comma.
 */
export function splitPermissionFlags<F extends FlagValues<typeof permissionFlags>>(flags: F): F {
  const lists = ['pub-allow', 'pub-deny', 'sub-allow', 'sub-deny'] as const
  const split = lists.map((name) => [name, flags[name]?.flatMap(splitSubjects)])
  return {...flags, ...Object.fromEntries(split)}
}

export const clearPermissions = Flags.boolean({
  summary: 'Remove all allowed and denied subjects, and the permission to reply',
})

export const NO_PERMISSIONS: Permissions = {pub: {}, sub: {}, resp: undefined}

export const userFlags = {
  allow: repeatable(
    'TASK',
    'Task of the user, such as read-kv:CONFIG; `nats auth permissions --help` lists them',
  ),
  ...permissionFlags,
  subscriptions: numberLimit(-1)({summary: 'Maximum subscriptions of each connection'}),
  payload: sizeLimit(-1)({summary: 'Maximum message size'}),
  data: numberLimit(-1)({summary: 'Maximum total bytes sent by the user (ignored by servers)'}),
  bearer: Flags.boolean({
    allowNo: true,
    summary: 'Create a bearer user, who authenticates with only the JWT',
  }),
  connection: Flags.string({
    ...several,
    options: Object.keys(CONNECTIONS),
    summary: 'Allowed connection type (default all, repeatable)',
  }),
  address: repeatable('CIDR', 'Allowed client network, such as 10.0.0.0/8'),
  hours: Flags.custom<{start: string; end: string}>({
    ...several,
    helpValue: 'START-END',
    parse: async (text) => parseHours(text),
    summary: 'Allowed time of day, such as 08:00-17:30 (repeatable)',
  })(),
  locale: Flags.custom<string>({
    ...emptyMeansNotGiven,
    helpValue: 'ZONE',
    summary: 'Time zone of --hours, such as Europe/Berlin',
    parse: async (text) => text && findTimeZone(text),
  })(),
}
export type UserFlags = FlagValues<typeof userFlags>

function parseHours(text: string): {start: string; end: string} {
  const time = '((?:[01]\\d|2[0-3]):[0-5]\\d(?::[0-5]\\d)?)'
  const [, start, end] = new RegExp(`^${time}-${time}$`).exec(text) ?? []
  if (!start || !end) {
    throw new UsageError(`--hours: ${quote(text)} is not a time range`, 'use the form 08:00-17:30')
  }
  const withSeconds = (at: string) => (at.length === 5 ? `${at}:00` : at)
  return {start: withSeconds(start), end: withSeconds(end)}
}

export const NO_LIMITS: UserLimits = {subs: -1, data: -1, payload: -1}

/** Whether a flag for a permission or limit is given. */
export const hasLimitFlags = (flags: UserFlags): boolean =>
  Object.keys(userFlags).some((name) => flags[name as keyof UserFlags] !== undefined)

/**
 * Changes the limits whose flags are given. `expandTasks` must have turned --allow into the others.
 *
 * @param isRole whether subjects may contain functions such as `{{name()}}`
 */
export function applyUserFlags(limits: UserLimits, flags: UserFlags, isRole = false): void {
  const {subscriptions, payload, data, bearer, connection, address, hours, locale} = flags
  applyPermissionFlags(limits, splitPermissionFlags(flags), isRole)
  if (subscriptions !== undefined) limits.subs = subscriptions
  if (payload !== undefined) limits.payload = payload
  if (data !== undefined) limits.data = data
  if (bearer !== undefined) limits.bearer_token = bearer || undefined
  if (connection) limits.allowed_connection_types = connection.map((name) => CONNECTIONS[name]!)
  if (address) limits.src = address.map(checkNetwork)
  if (hours) limits.times = hours
  if (locale !== undefined) limits.times_location = locale
}

export function applyPermissionFlags(
  permissions: Permissions,
  flags: FlagValues<typeof permissionFlags>,
  isRole = false,
): void {
  const pub = {allow: flags['pub-allow'], deny: flags['pub-deny']}
  const sub = {allow: flags['sub-allow'], deny: flags['sub-deny']}
  permissions.pub = changeRules(permissions.pub, pub, '--pub', isRole)
  permissions.sub = changeRules(permissions.sub, sub, '--sub', isRole)

  const {'allow-pub-response': mayReply, 'max-responses': max, 'response-ttl': ttl} = flags
  const {resp} = permissions
  if (mayReply === false) {
    delete permissions.resp
  } else if (mayReply || max !== undefined || ttl !== undefined) {
    permissions.resp = {max: max || resp?.max || 1, ttl: ttl ?? resp?.ttl ?? 0}
  }
}

/** Replaces the lists that are given. `prefix` is `--pub` or `--sub`, for errors. */
function changeRules(before: Rules = {}, given: Rules, prefix: string, isRole: boolean): Rules {
  const after = {...before}
  for (const kind of ['allow', 'deny'] as const) {
    const list = given[kind]
    const flag = `${prefix}-${kind}`
    if (!list) continue

    const withQueueGroup = list.filter((subject) => checkPermission(subject, flag, isRole))
    // Servers would read the queue group as a part of the subject.
    if (withQueueGroup[0] !== undefined && list.some(hasTemplate)) {
      throw new UsageError(
        `${flag}: ${quote(withQueueGroup[0])} has a queue group, which cannot be combined with functions`,
      )
    }

    after[kind] = list
  }
  return after
}

/**
 * Checks an allowed or denied subject.
 *
 * @returns whether it has a queue group
 */
function checkPermission(subject: string, flag: string, isRole: boolean): boolean {
  const [name = '', queue, ...more] = withoutTemplates(subject, flag, isRole).split(' ')
  checkSubject(name, flag, {wildcards: true})
  if (more.length > 0 || (queue !== undefined && flag.startsWith('--pub'))) {
    throw new UsageError(
      `${flag} ${quote(subject)} is not one subject`,
      'repeat the flag for each subject',
    )
  }

  if (queue !== undefined) checkSubject(queue, `${flag}: the queue group`, {wildcards: true})
  return queue !== undefined
}

/*
 * Subjects of roles may contain functions, which servers replace for each user
 * (https://docs.nats.io/using-nats/nats-tools/nsc/signing_keys#template-functions).
 */
const TEMPLATE_FUNCTION = /^(?:(?:account-)?(?:name|subject)\(\)|(?:account-)?tag\([^()\s]+\))$/
const hasTemplate = (subject: string): boolean => subject.includes('{{')

/** Replaces each function with a plain token, and throws for an invalid one. */
export function withoutTemplates(subject: string, flag: string, isRole: boolean): string {
  if (!isRole && hasTemplate(subject)) {
    throw new UsageError(
      `${flag}: template functions can only be used in roles: ${quote(subject)}`,
      'create a role with this flag: nats auth account keys add',
    )
  }

  const fail = (text: string) =>
    new UsageError(
      `${flag}: ${quote(text)} is not a valid template function`,
      'use {{name()}}, {{subject()}}, {{tag(NAME)}}, {{account-name()}}, {{account-subject()}} or {{account-tag(NAME)}}',
    )

  const plain = subject.replace(/\{\{\s*(.*?)\s*\}\}/g, (call, name) => {
    if (TEMPLATE_FUNCTION.test(name)) return 'x'
    throw fail(call)
  })
  if (hasTemplate(plain)) throw fail(subject)
  return plain
}

/**
 * Checks that a user and its account have the tags that the role's denied subjects use:
 * `{{tag(team)}}` needs a tag `team:…`. Otherwise servers reject the user.
 */
export function checkRoleTags(
  {role, template}: Role,
  tags: string[] = [],
  accountTags: string[] = [],
): void {
  for (const subject of [...(template.pub?.deny ?? []), ...(template.sub?.deny ?? [])]) {
    for (const [, account, name = ''] of subject.matchAll(
      /\{\{\s*(account-)?tag\(([^()]+)\)\s*\}\}/g,
    )) {
      const prefix = `${name.toLowerCase()}:`
      if ((account ? accountTags : tags).some((tag) => tag.startsWith(prefix))) continue
      throw new UsageError(
        `the role ${role} has the deny rule ${quote(subject)}, which requires the ${account ? 'account' : 'user'} to have a tag ${prefix}…`,
        `add it: --tags ${prefix}VALUE`,
      )
    }
  }
}

/** Returns the text if it is a network in CIDR form, without an IPv6 zone such as `%eth0`. */
function checkNetwork(text: string): string {
  const [address = '', bits = '', ...more] = text.split('/')
  // `isIP` returns 0 for an invalid address, which then has no valid prefix length.
  const maxBits = {0: -1, 4: 32, 6: 128}[isIP(address)]!
  if (
    more.length === 0 &&
    !address.includes('%') &&
    /^\d{1,3}$/.test(bits) &&
    Number(bits) <= maxBits
  ) {
    return text
  }

  throw new UsageError(
    `--address: ${quote(text)} is not a network`,
    'add the prefix length, as in 10.0.0.0/8 or 192.0.2.7/32',
  )
}

/**
 * The name of a zone in the IANA database, in its exact case. Servers know no others, while `Intl`
 * also takes `PST` and `+01:00`.
 */
async function findTimeZone(text: string): Promise<string> {
  const {default: tzdata} = await import('tzdata', {with: {type: 'json'}})
  const name = Object.keys(tzdata.zones).find((zone) => zone.toLowerCase() === text.toLowerCase())
  if (name) return name
  throw new UsageError(
    `--locale: ${quote(text)} is not a time zone`,
    'use a name such as Europe/Berlin',
  )
}

/** @param source says where the permissions come from, unless they are the user's own */
export function permissionSections(limits: UserLimits, source?: string): Section[] {
  const {times = [], times_location: zone, src, allowed_connection_types: types} = limits

  const hours = times.map(({start, end}) => `${start} to ${end}${zone ? ` (${zone})` : ''}`)
  return [
    {
      title: 'Limits',
      rows: [
        ['Max Payload', shownLimit(limits.payload)],
        ['Max Data', shownLimit(limits.data)],
        ['Max Subscriptions', shownLimit(limits.subs)],
        ['Connection Types', types?.join(', ') || undefined],
        ['Addresses', src?.length ? src : undefined],
        ['Hours', hours.length > 0 ? hours : undefined],
      ],
    },
    ...subjectSections('Permissions', limits, source),
  ]
}

export function subjectSections(
  title: string,
  {pub = {}, sub = {}, resp}: Permissions,
  source?: string,
): Section[] {
  const rows = ({allow = [], deny = []}: Rules, otherwise = 'all subjects'): Row[] => [
    ['Allow', allow.length > 0 ? allow : otherwise],
    ['Deny', deny.length > 0 ? deny : undefined],
  ]
  const replies: Row[] = [
    ['Most', String(resp?.max)],
    ['Within', resp?.ttl ? nanoDuration(resp.ttl) : undefined],
  ]

  return [
    {title, rows: source ? [['Source', source]] : []},
    {title: 'Publish', indent: 2, rows: rows(pub, resp && 'only replies')},
    {title: 'Subscribe', indent: 2, rows: rows(sub)},
    ...(resp ? [{title: 'Responses', indent: 2, rows: replies}] : []),
  ]
}

export const restricts = ({allow = [], deny = []}: Rules = {}): boolean =>
  allow.length + deny.length > 0

export const hasPermissions = ({pub, sub, resp}: Permissions = {}): boolean =>
  restricts(pub) || restricts(sub) || resp !== undefined

/** The headings in the help of users and roles. */
export const userGroups = {
  Permissions: PERMISSION_GROUP,
  Limits: ['subscriptions', 'payload', 'data'],
  Connecting: ['credential', 'bearer', 'connection', 'address', 'hours', 'locale'],
}
